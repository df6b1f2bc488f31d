package io.wgfabric.manager.rest.routing;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.wire.Page;
import io.wgfabric.core.wire.ProblemType;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/** Request parsing and response helpers shared by all REST endpoints. */
public final class RestEndpointHelper {
    /** How long a read waits for quorum confirmation before it falls back to the local state. */
    private static final long QUORUM_READ_TIMEOUT_MILLIS = 2_000;

    private static final int MAX_LIMIT = 1_000;

    /**
     * The HTTP header that marks a response as possibly stale because no quorum has confirmed it. It is set to
     * {@code true}, regardless of the body.
     */
    private static final String STALE_HEADER = "Fabric-Stale";

    /** The cluster state that a read returned, and whether it may be stale. */
    public record ReadResult(FabricView view, boolean stale) {
        public @Nullable Boolean staleFlag() {
            return stale ? Boolean.TRUE : null;
        }
    }

    private final ReplicatedFabric fabric;

    public RestEndpointHelper(ReplicatedFabric fabric) {
        this.fabric = fabric;
    }

    /** Returns the request's idempotency key, or a random ID if it has none. */
    public static RequestId requestId(RestExchange exchange) {
        String key = exchange.header("Idempotency-Key");
        try {
            return new RequestId(key == null ? UUID.randomUUID().toString() : key);
        } catch (IllegalArgumentException e) {
            throw invalid("invalid Idempotency-Key: " + e.getMessage());
        }
    }

    public static <T> T parseBody(RestExchange exchange, Class<T> type) {
        byte[] bytes = exchange.request().body();
        if (bytes.length == 0) {
            throw invalid("request must have a JSON body");
        }
        T value;
        try {
            value = Json.mapper().readValue(bytes, type);
        } catch (JacksonException e) {
            throw invalid(JsonErrorFormatter.describe(e));
        }
        if (value == null) {
            throw invalid("request body must not be null");
        }
        return value;
    }

    /** Parses an optional body, returning the default value if it is empty. */
    static <T> T parseBody(RestExchange exchange, Class<T> type, T defaultValue) {
        return exchange.request().body().length == 0 ? defaultValue : parseBody(exchange, type);
    }

    public static ProblemDetailsException invalid(String detail) {
        return new ProblemDetailsException(400, Reason.INVALID, detail);
    }

    public static void sendJson(RestExchange exchange, int status, Object value) {
        sendBytes(exchange.status(status), "application/json", Json.mapper().writeValueAsBytes(value));
    }

    /**
     * Responds with a body that is buffered until the client has read it.
     *
     * @throws ProblemDetailsException if too much unread response data is already buffered
     */
    public static void sendBytes(RestExchange exchange, String type, byte[] bytes) {
        if (!exchange.request().connection().tryReserve(bytes.length)) {
            throw new ProblemDetailsException(
                    503,
                    ProblemType.OVERLOADED,
                    "too many unread responses are buffered for this client;"
                            + " read the earlier responses, then retry");
        }
        exchange.body(type, bytes);
    }

    /** Responds when the stage completes, without blocking a thread. */
    public <T> void respondAsync(
            RestExchange exchange, CompletionStage<T> stage, int status, Function<? super T, ?> body) {
        exchange.completeAfter(
                onWorkerThread(stage).thenAccept(value -> sendJson(exchange, status, body.apply(value))));
    }

    /**
     * Responds with a binary body when the stage completes. Size and time limits do not apply, so use this only for
     * trusted callers.
     *
     * @param onComplete runs once the response is ready, on success or failure
     */
    public <T> void respondWithBytes(
            RestExchange exchange, CompletionStage<T> stage, Function<T, byte[]> body, Runnable onComplete) {
        exchange.request().connection().disableTimeout();
        exchange.completeAfter(onWorkerThread(stage)
                .thenAccept(value -> exchange.body("application/octet-stream", body.apply(value)))
                .whenComplete((ignored, failure) -> onComplete.run()));
    }

    /** Responds with the result of a read, setting the stale header if necessary. */
    public void respondToRead(RestExchange exchange, CompletionStage<ReadResult> stage, Function<ReadResult, ?> body) {
        respondAsync(exchange, stage, 200, read -> {
            markStale(exchange, read.stale());
            return body.apply(read);
        });
    }

    public static void markStale(RestExchange exchange, boolean stale) {
        if (stale) {
            exchange.header(STALE_HEADER, "true");
        }
    }

    /** Returns whether no leader is known, in which case the local state may be stale. */
    public boolean isLeaderless() {
        return fabric.log().status().leader() == null;
    }

    /** Responds with 204 when the stage completes. */
    public void respondNoContent(RestExchange exchange, CompletionStage<?> stage) {
        exchange.completeAfter(onWorkerThread(stage).thenAccept(value -> exchange.status(204)));
    }

    private <T> CompletableFuture<T> onWorkerThread(CompletionStage<T> stage) {
        CompletableFuture<T> result = new CompletableFuture<>();
        stage.whenCompleteAsync(
                (value, failure) -> {
                    if (failure == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(failure);
                    }
                },
                fabric.workers());
        return result;
    }

    /** Returns the latest state as confirmed by a quorum, or the local state, marked stale, if that times out. */
    public CompletionStage<ReadResult> readLatest() {
        return fabric.freshView()
                .toCompletableFuture()
                .copy()
                .orTimeout(QUORUM_READ_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handle((view, failure) ->
                        failure == null ? new ReadResult(view, false) : new ReadResult(fabric.view(), true));
    }

    /**
     * Reads the cluster state, with quorum confirmation unless the caller is a non-manager node. Peers get the local
     * state, so they are served even without a leader.
     */
    public CompletionStage<ReadResult> readForCaller(RestExchange exchange) {
        boolean peer = exchange.caller() instanceof ApiCaller.Member member
                && !member.node().isManager();
        return peer ? CompletableFuture.completedFuture(new ReadResult(fabric.view(), isLeaderless())) : readLatest();
    }

    /** Returns the page of a list selected by {@code ?limit=} and {@code ?after=}. */
    public static <S, T> Page<T> page(
            RestExchange exchange, ReadResult read, Stream<S> source, Function<S, String> key, Function<S, T> row) {
        return page(exchange, MAX_LIMIT, read, source, key, row);
    }

    /** Returns a page of a list of large items, with a custom maximum and default for {@code ?limit=}. */
    public static <S, T> Page<T> page(
            RestExchange exchange,
            int maxLimit,
            ReadResult read,
            Stream<S> source,
            Function<S, String> key,
            Function<S, T> row) {
        int limit = numberParam(exchange, "limit", maxLimit, 1, maxLimit);
        String after = exchange.queryParam("after");
        List<S> candidates = source.filter(
                        item -> after == null || key.apply(item).compareTo(after) > 0)
                .limit(limit + 1L)
                .toList();
        List<T> items = new ArrayList<>();
        for (S item : candidates.subList(0, Math.min(limit, candidates.size()))) {
            items.add(row.apply(item));
        }
        String next = candidates.size() > limit ? key.apply(candidates.get(limit - 1)) : null;
        return new Page<>(items, next, read.view().revision(), read.staleFlag());
    }

    public static int numberParam(RestExchange exchange, String name, int defaultValue, int min, int max) {
        return (int) numberParam(exchange, name, (long) defaultValue, min, max);
    }

    public static long numberParam(RestExchange exchange, String name, long defaultValue, long min, long max) {
        String text = exchange.queryParam(name);
        if (text == null) {
            return defaultValue;
        }
        try {
            long value = Long.parseLong(text);
            if (value >= min && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid("query parameter '" + name + "' must be an integer");
        }
        throw invalid("query parameter '" + name + "' must be between " + min + " and " + max);
    }

    public static boolean booleanParam(RestExchange exchange, String name) {
        String text = exchange.queryParam(name);
        if (text == null || text.equals("false")) {
            return false;
        }
        if (text.equals("true") || text.isEmpty()) {
            return true;
        }
        throw invalid("query parameter '" + name + "' must be true or false");
    }
}
