package io.wgfabric.manager.internal.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;

/** A man-in-the-middle proxy that holds a manager's TLS key and can alter that manager's responses to an agent. */
public final class CompromisedManagerProxy implements AutoCloseable {
    private static final Set<String> FORWARDED_HEADERS = Set.of("content-type", "idempotency-key");

    /** Intercepts each line of a netmap update stream before the proxy sends it to the agent. */
    public interface StreamInterceptor {
        StreamInterceptor NONE = (line, out) -> send(line, out);

        /** Writes a line to the agent, possibly altered, or drops it. Throwing an exception aborts the stream. */
        void forward(String line, OutputStream out) throws IOException;

        static void send(String line, OutputStream out) throws IOException {
            out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            out.flush();
        }
    }

    private final HttpsServer server;
    private final ExecutorService executor = Executors.newCachedThreadPool();
    private final int upstreamPort;
    private final List<String> upstreamLines = new ArrayList<>();
    private volatile HttpClient upstreamClient;
    private volatile StreamInterceptor interceptor = StreamInterceptor.NONE;

    public CompromisedManagerProxy(LocalNodeStore manager, int port, int upstreamPort) throws IOException {
        this.upstreamPort = upstreamPort;
        upstreamClient = HttpClient.newBuilder().sslContext(tls(manager)).build();
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 50);
        server.setHttpsConfigurator(new HttpsConfigurator(tls(manager)));
        server.createContext("/", this::handle);
        server.setExecutor(executor);
        server.start();
    }

    private static SSLContext tls(LocalNodeStore node) throws IOException {
        ClusterTrustManager trust = new ClusterTrustManager(
                node.identityStore()::trustedCas,
                node.identity().cluster(),
                identity -> identity.role() == NodeRole.MGMT,
                InstantSource.system());
        return TlsContexts.context(
                new ReloadableKeyManager(
                        node.identityStore().tlsKey(),
                        node.identityStore().certificate(),
                        node.identityStore().trustBundle()),
                trust);
    }

    public void impersonate(LocalNodeStore node) throws IOException {
        upstreamClient = HttpClient.newBuilder().sslContext(tls(node)).build();
    }

    public void setInterceptor(StreamInterceptor newInterceptor) {
        interceptor = newInterceptor;
    }

    /** Returns the netmap updates that the real manager has sent, one line each. */
    public List<String> upstreamLines() {
        synchronized (upstreamLines) {
            return List.copyOf(upstreamLines);
        }
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + upstreamPort + exchange.getRequestURI()));
            exchange.getRequestHeaders().forEach((name, values) -> {
                if (FORWARDED_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                    request.header(name, values.get(0));
                }
            });
            request.method(
                    exchange.getRequestMethod(),
                    BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
            HttpResponse<InputStream> response = upstreamClient.send(request.build(), BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                boolean empty = response.statusCode() == 204;
                exchange.sendResponseHeaders(response.statusCode(), empty ? -1 : 0);
                if (exchange.getRequestURI().getPath().equals("/v1/watch") && response.statusCode() == 200) {
                    forward(body, exchange.getResponseBody());
                } else if (!empty) {
                    body.transferTo(exchange.getResponseBody());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void forward(InputStream from, OutputStream to) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(from, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("{\"netmap\"") || line.startsWith("{\"signature\"")) {
                synchronized (upstreamLines) {
                    upstreamLines.add(line);
                }
                interceptor.forward(line, to);
            } else {
                StreamInterceptor.send(line, to);
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
        executor.shutdownNow();
    }
}
