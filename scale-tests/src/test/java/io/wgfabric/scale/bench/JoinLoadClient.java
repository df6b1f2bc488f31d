package io.wgfabric.scale.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcClient;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import io.wgfabric.scale.bench.member.BenchmarkWriteClient;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * A load test client that joins new peers to the cluster. Each benchmark write is one join; its value is ignored.
 * Thread-safe.
 */
final class JoinLoadClient implements BenchmarkWriteClient {
    private static final int HTTP_OK = 200;

    private final JoinRequestGenerator generator;
    private final Function<JoinRequest, CompletableFuture<?>> transport;
    private final Runnable onClose;

    private JoinLoadClient(
            JoinRequestGenerator generator, Function<JoinRequest, CompletableFuture<?>> transport, Runnable onClose) {
        this.generator = generator;
        this.transport = transport;
        this.onClose = onClose;
    }

    private static SSLContext pinnedSslContext(String token) {
        JoinToken parsedToken = JoinToken.parseUnverified(token);
        return TlsContexts.context(
                new PinnedTrustManager(parsedToken.cluster(), parsedToken.pin(), InstantSource.system()));
    }

    /** Returns a client that sends all joins over one HTTP/2 connection to a manager. */
    static JoinLoadClient withPersistentConnection(String address, String token) {
        HttpClient client = HttpClient.newBuilder()
                .sslContext(pinnedSslContext(token))
                .version(HttpClient.Version.HTTP_2)
                .connectTimeout(Duration.ofSeconds(5))
                .build();
        URI uri = URI.create("https://" + address + "/v1/join");
        Function<JoinRequest, CompletableFuture<?>> transport = join -> {
            String requestId = join.requestId().text();
            HttpRequest request = HttpRequest.newBuilder(uri)
                    .header("Content-Type", "application/json")
                    .header("Idempotency-Key", requestId)
                    .POST(HttpRequest.BodyPublishers.ofByteArray(toJson(join)))
                    .build();
            return client.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray())
                    .thenAccept(response -> {
                        if (response.statusCode() != HTTP_OK) {
                            throw new IllegalStateException("join failed with HTTP status " + response.statusCode());
                        }
                    });
        };
        return new JoinLoadClient(new JoinRequestGenerator(token), transport, () -> {});
    }

    /** Returns a client that opens a new connection for each join, without TLS session resumption. */
    static JoinLoadClient withConnectionPerJoin(String address, String token) {
        InetSocketAddress manager = BenchmarkMemberConfig.parseAddress(address);
        ExecutorService workers = Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "join-load");
            thread.setDaemon(true);
            return thread;
        });
        return new JoinLoadClient(
                new JoinRequestGenerator(token),
                request -> CompletableFuture.runAsync(() -> post(manager, pinnedSslContext(token), request), workers),
                workers::shutdownNow);
    }

    private static void post(InetSocketAddress manager, SSLContext sslContext, JoinRequest request) {
        byte[] body = toJson(request);
        try (SSLSocket socket =
                (SSLSocket) sslContext.getSocketFactory().createSocket(manager.getAddress(), manager.getPort())) {
            String headers = "POST /v1/join HTTP/1.1\r\nHost: " + BenchmarkMemberConfig.formatAddress(manager)
                    + "\r\nContent-Type: application/json\r\nConnection: close\r\nIdempotency-Key: "
                    + request.requestId().text() + "\r\nContent-Length: " + body.length + "\r\n\r\n";
            OutputStream out = socket.getOutputStream();
            out.write(headers.getBytes(US_ASCII));
            out.write(body);
            out.flush();
            String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
            if (!response.startsWith("HTTP/1.1 200 ")) {
                throw new IllegalStateException(response.lines().findFirst().orElse("empty HTTP response"));
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a client that benchmarks joins through the manager's Java API. Requests use RPC instead of HTTPS. */
    static JoinLoadClient withEmbeddedApi(InetSocketAddress address) throws IOException {
        BenchmarkRpcClient rpcClient = new BenchmarkRpcClient(address);
        String status = rpcClient.call(BenchmarkRpcServer.STATUS, "", Duration.ofSeconds(5));
        String token = status.substring(status.lastIndexOf(' ') + 1);
        return new JoinLoadClient(
                new JoinRequestGenerator(token), request -> rpcClient.put(toJson(request)), rpcClient::close);
    }

    private static byte[] toJson(JoinRequest request) {
        return Json.mapper().writeValueAsBytes(request);
    }

    @Override
    public CompletableFuture<?> put(byte[] value) {
        return transport.apply(generator.next());
    }

    @Override
    public void close() {
        onClose.run();
    }
}
