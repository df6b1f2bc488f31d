package io.wgfabric.peer.internal.proxy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** How the HTTP proxy tells a client that its request has failed. */
interface HttpErrorReporter {
    HttpErrorReporter RESPONSE = (client, status, message) -> {
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, encode(message + "\n"));
        response.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/plain; charset=utf-8");
        HttpUtil.setContentLength(response, response.content().readableBytes());
        HttpUtil.setKeepAlive(response, false);
        MessageCodec.writeOne(client, new HttpResponseEncoder(), response);
    };

    /**
     * Makes {@code HttpClient} throw an {@code IOException} that quotes the message. An application would take a response
     * for the server's, and a reset would lose the reason.
     */
    HttpErrorReporter INVALID_STATUS_LINE = (client, status, message) -> client.write(encode(message + "\r\n\r\n"));

    void report(Connection client, HttpResponseStatus status, String message) throws IOException;

    private static ByteBuf encode(String message) {
        return Unpooled.wrappedBuffer(("fabric: " + message).getBytes(StandardCharsets.UTF_8));
    }
}
