package io.wgfabric.peer.internal.proxy;

import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client of the HTTP proxy. Its requests may go to different hosts. This thread keeps reading the client while
 * another forwards the response, so that bodies stream in both directions and a canceled request reaches the server.
 */
final class HttpProxyHandler {
    private final ProxySession session;
    private final Connection client;
    private final SocketProvider overlay;
    private final HttpErrorReporter errors;
    private final boolean trustsHostHeader;
    private @Nullable HttpProxyExchange previous;
    private CountDownLatch responded = new CountDownLatch(0);

    private HttpProxyHandler(
            ProxySession session, SocketProvider overlay, HttpErrorReporter errors, boolean trustsHostHeader) {
        this.session = session;
        this.overlay = overlay;
        this.errors = errors;
        this.trustsHostHeader = trustsHostHeader;
        client = session.client();
    }

    /** Requires absolute URLs, or a web page could reach the overlay through DNS rebinding. */
    static ProxySession.Handler forAnyClient(SocketProvider overlay) {
        return session -> new HttpProxyHandler(session, overlay, HttpErrorReporter.RESPONSE, false).serve();
    }

    /** {@code HttpClient} sends a WebSocket handshake with only a path if it has a pooled connection to the proxy. */
    static ProxySession.Handler forThisProcess(SocketProvider overlay) {
        return session -> new HttpProxyHandler(session, overlay, HttpErrorReporter.INVALID_STATUS_LINE, true).serve();
    }

    private void serve() throws IOException {
        try (var requests = new MessageCodec(client, new HttpRequestDecoder(HttpProxyExchange.DECODER_CONFIG))) {
            boolean isOpen = client.input().isReadable();
            while (isOpen) {
                isOpen = serveRequest(requests);
            }
        }
    }

    /** Returns whether another request follows. */
    private boolean serveRequest(MessageCodec requests) throws IOException {
        HttpRequest request;
        HttpTarget target;
        Connection server;
        HttpResponseStatus failure = HttpResponseStatus.BAD_REQUEST;
        try {
            client.socket().setSoTimeout(ProxyLimits.REQUEST_TIMEOUT_MILLIS);
            request = requests.readHead(HttpRequest.class);
            target = HttpTarget.of(request, trustsHostHeader);
            failure = HttpResponseStatus.BAD_GATEWAY;
            server = previous != null && !request.method().equals(HttpMethod.CONNECT) && previous.isReusableFor(target)
                    ? previous.server()
                    : session.connect(overlay, target.address());
        } catch (IOException e) {
            errors.report(client, failure, String.valueOf(e.getMessage()));
            client.shutdownAndDrain();
            return false;
        }
        client.socket().setSoTimeout(0);
        if (request.method().equals(HttpMethod.CONNECT)) {
            MessageCodec.writeOne(
                    client,
                    new HttpResponseEncoder(),
                    new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
            session.relay(server);
            return false;
        }
        var exchange = new HttpProxyExchange(request, target, server);
        previous = exchange;
        responded = session.fork(() -> exchange.forwardResponse(client, errors));
        exchange.forwardRequest(requests);
        if (exchange.requestsUpgrade()) {
            session.await(responded);
        }
        if (exchange.isUpgraded()) {
            session.relay(server);
            return false;
        }
        return awaitNextRequest(requests, exchange);
    }

    private boolean awaitNextRequest(MessageCodec requests, HttpProxyExchange exchange) throws IOException {
        while (!requests.hasMessage() && !client.awaitInput(ProxyLimits.IDLE_TIMEOUT.toMillis())) {
            if (responded.getCount() == 0 && session.isIdle()) {
                return false;
            }
        }
        boolean hasRequest = requests.hasMessage() || client.input().isReadable();
        if (!hasRequest) {
            SocketTask.runQuietly(exchange.server().socket()::shutdownOutput);
        }
        session.await(responded);
        if (client.socket().isOutputShutdown()) {
            client.drain(ProxyLimits.REQUEST_TIMEOUT_MILLIS);
            return false;
        }
        return hasRequest;
    }
}
