package io.wgfabric.peer.internal.proxy;

import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Forwards one HTTP request and, on another thread, its response. */
final class HttpProxyExchange {
    static final HttpDecoderConfig DECODER_CONFIG = new HttpDecoderConfig()
            .setMaxInitialLineLength(ProxyLimits.MAX_HEADER_BYTES)
            .setMaxHeaderSize(ProxyLimits.MAX_HEADER_BYTES)
            .setMaxChunkSize(ProxyLimits.LARGE_BUFFER_BYTES);

    /** RFC 9110, sections 7.6.1 and 11.7. */
    private static final List<String> HOP_BY_HOP = List.of(
            "connection",
            "keep-alive",
            "proxy-authenticate",
            "proxy-authorization",
            "proxy-connection",
            "te",
            "upgrade");

    /** A body keeps its framing. Without these headers, it would pass for the next message. */
    private static final Set<String> FRAMING = Set.of("content-length", "transfer-encoding");

    private final HttpRequest request;
    private final HttpTarget target;
    private final Connection server;
    private final boolean clientKeepsAlive;
    private final boolean requestsUpgrade;
    private volatile boolean upgraded;
    private boolean sendFailed;

    HttpProxyExchange(HttpRequest request, HttpTarget target, Connection server) {
        this.request = request;
        this.target = target;
        this.server = server;
        HttpHeaders headers = request.headers();
        clientKeepsAlive = HttpUtil.isKeepAlive(request);
        // After an upgrade to HTTP/2, requests for other hosts would reach this server.
        requestsUpgrade = headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
                && !headers.containsValue(HttpHeaderNames.UPGRADE, "h2c", true);
        replaceHopByHopHeaders(request, clientKeepsAlive, requestsUpgrade);
        request.setUri(target.path());
        headers.set("Host", target.authority());
    }

    private static void replaceHopByHopHeaders(HttpMessage message, boolean keepAlive, boolean upgrade) {
        HttpHeaders headers = message.headers();
        List<String> protocols = headers.getAll(HttpHeaderNames.UPGRADE);
        headers.getAll(HttpHeaderNames.CONNECTION).stream()
                .flatMap(names -> Stream.of(names.split(",", -1)))
                .map(name -> name.strip().toLowerCase(Locale.ROOT))
                .filter(name -> !FRAMING.contains(name))
                .forEach(headers::remove);
        HOP_BY_HOP.forEach(headers::remove);
        if (upgrade) {
            headers.set("Connection", "Upgrade").set("Upgrade", protocols);
        } else {
            HttpUtil.setKeepAlive(message, keepAlive);
        }
    }

    Connection server() {
        return server;
    }

    boolean requestsUpgrade() {
        return requestsUpgrade;
    }

    boolean isUpgraded() {
        return upgraded;
    }

    /** Returns whether this completed exchange's connection leads to a target, and the server has not closed it since. */
    boolean isReusableFor(HttpTarget next) {
        try {
            return !sendFailed && next.address().equals(target.address()) && !server.awaitInput(1);
        } catch (IOException e) {
            return false;
        }
    }

    void forwardRequest(MessageCodec decoder) throws IOException {
        try (var encoder = new MessageCodec(server, new HttpRequestEncoder())) {
            send(encoder, request);
            HttpContent content;
            do {
                content = decoder.readContent();
                send(encoder, content);
            } while (!(content instanceof LastHttpContent));
        }
    }

    /** A server may respond and close without reading the body. The client must still get that response. */
    private void send(MessageCodec encoder, Object part) {
        try {
            encoder.write(part);
        } catch (IOException e) {
            sendFailed = true;
        }
    }

    /** Ends the output to the client if the connection cannot carry another response. */
    void forwardResponse(Connection client, HttpErrorReporter errors) throws IOException {
        var parser = new ResponseDecoder();
        try (var decoder = new MessageCodec(server, parser);
                var encoder = new MessageCodec(client, new HttpResponseEncoder())) {
            HttpResponse response;
            try {
                response = forwardInterimResponses(decoder, encoder);
            } catch (IOException e) {
                errors.report(
                        client,
                        HttpResponseStatus.BAD_GATEWAY,
                        "no valid response from " + target.authority() + ": " + e.getMessage());
                client.socket().shutdownOutput();
                server.close();
                return;
            }
            upgraded = response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS);
            boolean isFramed = parser.isContentAlwaysEmpty(response)
                    || HttpUtil.isContentLengthSet(response)
                    || HttpUtil.isTransferEncodingChunked(response);
            boolean keepAlive = clientKeepsAlive && isFramed && HttpUtil.isKeepAlive(response);
            replaceHopByHopHeaders(response, keepAlive, upgraded);
            encoder.write(response);
            if (upgraded) {
                return;
            }
            if (isFramed) {
                forwardBody(decoder, encoder);
            } else {
                server.transferTo(client);
            }
            if (!keepAlive) {
                if (isFramed) {
                    client.socket().shutdownOutput();
                }
                server.finish();
            }
        }
    }

    /** Forwards responses such as 100 Continue, and returns the head of the final one. */
    private HttpResponse forwardInterimResponses(MessageCodec decoder, MessageCodec encoder) throws IOException {
        while (true) {
            HttpResponse response = decoder.readHead(HttpResponse.class);
            boolean switches = response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS);
            if (switches && !requestsUpgrade) {
                throw new IOException("it switched protocols without a request");
            }
            if (switches || response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
                return response;
            }
            replaceHopByHopHeaders(response, true, false);
            encoder.write(response);
            forwardBody(decoder, encoder);
        }
    }

    private static void forwardBody(MessageCodec decoder, MessageCodec encoder) throws IOException {
        HttpContent content;
        do {
            content = decoder.readContent();
            encoder.write(content);
        } while (!(content instanceof LastHttpContent));
    }

    private final class ResponseDecoder extends HttpResponseDecoder {
        ResponseDecoder() {
            super(DECODER_CONFIG);
        }

        @Override
        protected boolean isContentAlwaysEmpty(HttpMessage response) {
            return request.method().equals(HttpMethod.HEAD) || super.isContentAlwaysEmpty(response);
        }
    }
}
