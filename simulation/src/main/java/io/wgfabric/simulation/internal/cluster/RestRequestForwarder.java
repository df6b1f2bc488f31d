package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.simulation.internal.cluster.RestClient.Completion;
import io.wgfabric.simulation.internal.cluster.RestClient.Request;
import io.wgfabric.simulation.internal.cluster.RestClient.Response;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A proxy for {@link RestClient} requests that runs inside the test network. It is needed because the test process has
 * no route to the managers. Reads one {@link Request} per line from standard input and writes one {@link Response} per
 * line in completion order. Exits at end of input.
 */
final class RestRequestForwarder {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    private final String credential;
    private final SSLContext tls;
    private final PrintStream out;
    private final Map<String, HttpClient> clients = new ConcurrentHashMap<>();

    private RestRequestForwarder(JsonNode operatorFile, PrintStream out) {
        credential = operatorFile.required("credential").asString();
        this.out = out;
        tls = TlsContexts.context(new ClusterTrustManager(
                Certificates.decode(
                        Bytes.of(operatorFile.required("caCertificate").binaryValue())),
                new ClusterId(operatorFile.required("cluster").asString()),
                identity -> identity.role() == NodeRole.MGMT,
                InstantSource.system()));
    }

    /** Runs the proxy with the operator credential file that is given as the only argument. */
    public static void main(String[] args) throws IOException {
        PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
        RestRequestForwarder proxy = new RestRequestForwarder(Json.mapper().readTree(Path.of(args[0])), out);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            proxy.send(Json.mapper().readValue(line, Request.class));
        }
        // The caller is gone, so abandon any requests in flight.
        Runtime.getRuntime().halt(0);
    }

    /** Returns the HTTP client for a manager. Each manager has its own client so that connections are never shared. */
    private HttpClient client(String manager) {
        return clients.computeIfAbsent(
                manager,
                name -> HttpClient.newBuilder()
                        .sslContext(tls)
                        .sslParameters(ClusterClientHello.parameters(tls))
                        .version(HttpClient.Version.HTTP_2)
                        .connectTimeout(CONNECT_TIMEOUT)
                        // The tasks never block, so running them inline is cheaper than waking another thread.
                        .executor(Runnable::run)
                        .build());
    }

    private void send(Request request) {
        URI uri = URI.create("https://" + request.manager() + request.path());
        String body = request.body();
        HttpRequest.Builder builder = HttpRequest.newBuilder(uri)
                .timeout(Duration.ofMillis(request.timeoutMillis()))
                .header("Idempotency-Key", request.key())
                .header("Content-Type", "application/json")
                .method(request.method(), body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
        if (request.operator()) {
            builder.header("Authorization", "Bearer " + credential);
        }
        var unused = client(request.manager())
                .sendAsync(builder.build(), BodyHandlers.ofString())
                .whenComplete((httpResponse, failure) -> writeResponse(request, httpResponse, failure));
    }

    private void writeResponse(
            Request request, @Nullable HttpResponse<String> httpResponse, @Nullable Throwable failure) {
        Response response = httpResponse != null
                ? new Response(request.id(), Completion.ANSWERED, httpResponse.statusCode(), httpResponse.body())
                : new Response(request.id(), classify(failure), 0, String.valueOf(failure));
        String line = Json.mapper().writeValueAsString(response);
        synchronized (out) {
            out.println(line);
            out.flush();
        }
    }

    private static Completion classify(@Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException
                ? Completion.NOT_CONNECTED
                : Completion.NO_ANSWER;
    }
}
