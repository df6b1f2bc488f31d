package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Sends blocking REST requests to the managers from a machine on the test network. Thread-safe. */
public final class RestClient {
    private static final Duration TIMEOUT = Duration.ofMillis(2_500);

    /** The extra time added to each request timeout. It lets {@link RestRequestForwarder} report the result. */
    private static final long GRACE_MILLIS = 5_000;

    /** A REST request that {@link RestRequestForwarder} sends to one manager. {@code key} is the idempotency key. */
    record Request(
            long id,
            String manager,
            String method,
            String path,
            String key,
            @Nullable String body,
            boolean operator,
            long timeoutMillis) {}

    public enum Completion {
        /** A response was received. */
        ANSWERED,
        /** The connection failed, so the request definitely had no effect. */
        NOT_CONNECTED,
        /** No response was received, so the request may or may not have taken effect. */
        NO_ANSWER
    }

    /** The result of a REST request. The status is 0 if no response was received. */
    public record Response(long id, Completion end, int status, String body) {}

    private final LocalTestHost machine;
    private final Supplier<List<NodeDriver>> managers;
    private final PrintStream out;
    private final AtomicLong requestIds = new AtomicLong();
    private final Map<Long, CompletableFuture<Response>> pending = new ConcurrentHashMap<>();

    RestClient(LocalTestHost machine, Path credentialFile, Supplier<List<NodeDriver>> managers) {
        this.machine = machine;
        this.managers = managers;
        if (machine instanceof NamespaceTestHost host) {
            LinkFaultInjector.shortenTcpTimeout(host);
        }
        Process proxy =
                machine.spawnPiped(JavaCommandLineBuilder.forMainClass(RestRequestForwarder.class, credentialFile));
        out = new PrintStream(proxy.getOutputStream(), true, StandardCharsets.UTF_8);
        Thread.ofPlatform().daemon().name("rest-replies").start(() -> readResponses(proxy));
    }

    private void readResponses(Process proxy) {
        try (BufferedReader in = proxy.inputReader(StandardCharsets.UTF_8)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                Response response = Json.mapper().readValue(line, Response.class);
                Optional.ofNullable(pending.get(response.id())).ifPresent(future -> future.complete(response));
            }
        } catch (IOException e) {
            // The proxy has exited. The next request reports the error.
        }
    }

    /** Sends one JSON request to one manager, without retries. All requests except joins use the admin credential. */
    public Response send(NodeDriver manager, String method, String path, String idempotencyKey, @Nullable Object body) {
        return send(manager, method, path, idempotencyKey, body, TIMEOUT);
    }

    private Response send(
            NodeDriver manager,
            String method,
            String path,
            String idempotencyKey,
            @Nullable Object body,
            Duration timeout) {
        long id = requestIds.incrementAndGet();
        String json = body == null ? null : Json.mapper().writeValueAsString(body);
        CompletableFuture<Response> future = new CompletableFuture<>();
        pending.put(id, future);
        boolean asOperator = !path.equals("/v1/join");
        Request request = new Request(
                id, manager.apiAddress(), method, path, idempotencyKey, json, asOperator, timeout.toMillis());
        out.println(Json.mapper().writeValueAsString(request));
        if (out.checkError()) {
            throw new TestClusterException("REST proxy on " + machine + " has exited");
        }
        Response timeoutResponse = new Response(id, Completion.NO_ANSWER, 0, "timed out waiting for the REST proxy");
        long waitMillis = timeout.toMillis() + GRACE_MILLIS;
        Response response = future.completeOnTimeout(timeoutResponse, waitMillis, TimeUnit.MILLISECONDS)
                .join();
        pending.remove(id);
        return response;
    }

    /** Returns the body of a GET response from one manager. Empty unless the status is 200. */
    public Optional<JsonNode> get(NodeDriver manager, String path) {
        return get(manager, path, TIMEOUT);
    }

    /** Like {@link #get(NodeDriver, String)}, for a request that takes the manager longer than usual. */
    public Optional<JsonNode> get(NodeDriver manager, String path, Duration timeout) {
        return Optional.of(manager)
                .filter(node -> node.local().isActive())
                .map(node -> send(node, "GET", path, "-", null, timeout))
                .filter(response -> response.status() == 200)
                .map(response -> parseJson(response.body()));
    }

    /**
     * Sends a GET to each manager in turn until one succeeds. Returns that response, or a {@code MissingNode} if all
     * fail.
     */
    public JsonNode get(String path) {
        return managers.get().stream()
                .flatMap(manager -> get(manager, path).stream())
                .findFirst()
                .orElse(Json.mapper().missingNode());
    }

    /** Retries a request on each manager in turn until it gets a definite response. Throws if that is a rejection. */
    public JsonNode sendWithRetry(String method, String path, @Nullable Object body) {
        String idempotencyKey = UUID.randomUUID().toString();
        // A 404 may come from a stale read, and a 409 for a quorum at risk is temporary.
        Set<Integer> retryableStatuses = method.equals("GET") ? Set.of(404, 429) : Set.of(409, 429);
        Response finalResponse = Await.value(
                "a definite response to " + method + " " + path,
                () -> managers.get().stream()
                        .filter(NodeDriver::isRunning)
                        .map(manager -> send(manager, method, path, idempotencyKey, body))
                        .filter(response -> response.end() == Completion.ANSWERED
                                && response.status() < 500
                                && !retryableStatuses.contains(response.status()))
                        .findFirst());
        if (finalResponse.status() >= 300) {
            throw new TestClusterException(method + " " + path + " was rejected: " + finalResponse.body());
        }
        return parseJson(finalResponse.body());
    }

    public static JsonNode parseJson(String json) {
        try {
            return Json.mapper().readTree(json);
        } catch (JacksonException e) {
            throw new TestClusterException("invalid JSON: " + json, e);
        }
    }
}
