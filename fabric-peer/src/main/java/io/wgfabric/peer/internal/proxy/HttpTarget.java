package io.wgfabric.peer.internal.proxy;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The target of a request to a proxy (RFC 9112, section 3.2).
 *
 * @param authority the value of the Host header
 * @param path the path and the query, exactly as received
 */
record HttpTarget(InetSocketAddress address, String authority, String path) {
    /** Clients send characters that {@code URI} rejects, such as braces in a query. */
    private static final Pattern URL = Pattern.compile(
            "(?i)http://(?<authority>(?:\\[(?<v6>[0-9a-f:.]+)]|(?<host>[\\w.-]+))(?::(?<port>\\d{1,5}))?)(?<path>[/?][!-~]*)?");

    /** @param trustsHostHeader whether a request may name its target only in the Host header */
    static HttpTarget of(HttpRequest request, boolean trustsHostHeader) throws IOException {
        boolean isTunnel = request.method().equals(HttpMethod.CONNECT);
        String prefix = isTunnel ? "http://" : "";
        if (trustsHostHeader && request.uri().startsWith("/")) {
            prefix = "http://" + request.headers().get(HttpHeaderNames.HOST, "");
        }
        Matcher url = URL.matcher(prefix + request.uri());
        int port = url.matches()
                ? Integer.parseInt(Objects.requireNonNullElse(url.group("port"), isTunnel ? "0" : "80"))
                : 0;
        if (port < 1 || port > 65_535) {
            throw new IOException("this is a proxy; request an absolute http URL, or CONNECT to HOST:PORT");
        }
        String path = Objects.requireNonNullElse(url.group("path"), "");
        return new HttpTarget(
                InetSocketAddress.createUnresolved(
                        Objects.requireNonNullElse(url.group("v6"), url.group("host")), port),
                url.group("authority"),
                path.startsWith("/") ? path : "/" + path);
    }
}
