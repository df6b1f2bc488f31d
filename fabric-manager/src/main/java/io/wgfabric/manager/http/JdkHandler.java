package io.wgfabric.manager.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.OutputStream;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** Serves a {@link Handler} in the JDK's own server, the module {@code jdk.httpserver}. Thread-safe. */
public final class JdkHandler implements HttpHandler {
    private final Handler handler;

    public JdkHandler(Handler handler) {
        this.handler = handler;
    }

    /** Returns the settings of TLS that an {@link HttpsServer} needs: version 1.3, and clients may show a certificate. */
    public static HttpsConfigurator tls(SSLContext context) {
        return new HttpsConfigurator(context) {
            @Override
            public void configure(HttpsParameters connection) {
                SSLParameters parameters = context.getDefaultSSLParameters();
                parameters.setProtocols(new String[] {"TLSv1.3"});
                parameters.setWantClientAuth(true);
                connection.setSSLParameters(parameters);
            }
        };
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        Request request = new Request(
                exchange.getRequestMethod(),
                exchange.getRequestURI().getRawPath(),
                exchange.getRequestURI().getRawQuery(),
                exchange.getRequestHeaders()::getFirst,
                exchange.getRequestBody().readNBytes(Handler.MAX_BODY + 1),
                exchange.getRemoteAddress().getAddress().getHostAddress(),
                certificates(exchange),
                Request.Connection.ANY);
        handler.handle(request).thenAccept(response -> BlockingOutput.send(response, new Line(exchange)));
    }

    private static X509Certificate @Nullable [] certificates(HttpExchange exchange) {
        try {
            return exchange instanceof HttpsExchange secure
                            && secure.getSSLSession().getPeerCertificates() instanceof X509Certificate[] chain
                    ? chain
                    : null;
        } catch (SSLPeerUnverifiedException e) {
            return null;
        }
    }

    private record Line(HttpExchange exchange) implements BlockingOutput.Line {
        @Override
        public OutputStream open(Response response, int length) throws IOException {
            response.headers().forEach(exchange.getResponseHeaders()::set);
            boolean empty = length == 0 || exchange.getRequestMethod().equals("HEAD");
            // This server takes -1 for no body, and 0 for one in chunks.
            exchange.sendResponseHeaders(response.status(), empty ? -1 : Math.max(0, length));
            return empty ? OutputStream.nullOutputStream() : exchange.getResponseBody();
        }

        @Override
        public void close() {
            exchange.close();
        }
    }
}
