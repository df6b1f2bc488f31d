package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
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

/** Reads requests and writes answers in the same way for all routes. */
final class Answers {
    /** The time that a read waits for a majority to confirm it; then it returns what is known here. */
    private static final long FRESH_MILLIS = 2_000;

    private static final int MAX_LIMIT = 1_000;

    /** The header that is {@code true} on every answer that no majority confirmed, whatever its body is. */
    private static final String STALE = "Fabric-Stale";

    /** The state that was read, and whether something newer may have been decided. */
    record Read(FabricView view, boolean stale) {
        @Nullable Boolean staleMark() {
            return stale ? Boolean.TRUE : null;
        }
    }

    private final ReplicatedFabric fabric;

    Answers(ReplicatedFabric fabric) {
        this.fabric = fabric;
    }

    /** Returns the caller's name for this request, so that a repeat is harmless. */
    static RequestId requestId(Exchange exchange) {
        String key = exchange.header("Idempotency-Key");
        try {
            return new RequestId(key == null ? UUID.randomUUID().toString() : key);
        } catch (IllegalArgumentException e) {
            throw invalid("Idempotency-Key: " + e.getMessage());
        }
    }

    static <T> T body(Exchange exchange, Class<T> type) {
        byte[] bytes = exchange.request().body();
        if (bytes.length == 0) {
            throw invalid("this request needs a JSON body");
        }
        T value;
        try {
            value = Json.mapper().readValue(bytes, type);
        } catch (JacksonException e) {
            throw invalid(BadJson.describe(e));
        }
        if (value == null) {
            throw invalid("this request needs a JSON body, and null is none");
        }
        return value;
    }

    /** Reads an optional body; without one it returns {@code none}. */
    static <T> T body(Exchange exchange, Class<T> type, T none) {
        return exchange.request().body().length == 0 ? none : body(exchange, type);
    }

    static ProblemException invalid(String detail) {
        return new ProblemException(400, Reason.INVALID, detail);
    }

    static void json(Exchange exchange, int status, Object value) {
        whole(exchange.status(status), "application/json", Json.mapper().writeValueAsBytes(value));
    }

    /**
     * Answers with bytes, which are kept until the client has read them.
     *
     * @throws ProblemException if clients leave too much unread already
     */
    static void whole(Exchange exchange, String type, byte[] bytes) {
        if (!exchange.request().connection().tryReserve(bytes.length)) {
            throw new ProblemException(
                    503, ProblemType.OVERLOADED, "too many answers wait to be read; read them, then ask");
        }
        exchange.body(type, bytes);
    }

    /** Answers when the stage completes, without holding a thread until then. */
    <T> void later(Exchange exchange, CompletionStage<T> stage, int status, Function<? super T, ?> body) {
        exchange.after(moved(stage).thenAccept(value -> json(exchange, status, body.apply(value))));
    }

    /**
     * Answers with bytes when the stage completes. They may be many and take long to send, so this is only for callers who are trusted.
     *
     * @param done runs in any case once there is an answer
     */
    <T> void laterBytes(Exchange exchange, CompletionStage<T> stage, Function<T, byte[]> body, Runnable done) {
        exchange.request().connection().disableTimeout();
        exchange.after(moved(stage)
                .thenAccept(value -> exchange.body("application/octet-stream", body.apply(value)))
                .whenComplete((answered, failure) -> done.run()));
    }

    /** Answers with what was read, and marks it if it may be out of date. */
    void laterRead(Exchange exchange, CompletionStage<Read> stage, Function<Read, ?> body) {
        later(exchange, stage, 200, read -> {
            markStale(exchange, read.stale());
            return body.apply(read);
        });
    }

    static void markStale(Exchange exchange, boolean stale) {
        if (stale) {
            exchange.header(STALE, "true");
        }
    }

    /** Returns whether no leader is known, so that the state here may be out of date. */
    boolean isLeaderless() {
        return fabric.log().status().leader() == null;
    }

    /** Answers 204 when the stage completes. */
    void laterEmpty(Exchange exchange, CompletionStage<?> stage) {
        exchange.after(moved(stage).thenAccept(value -> exchange.status(204)));
    }

    private <T> CompletableFuture<T> moved(CompletionStage<T> stage) {
        CompletableFuture<T> here = new CompletableFuture<>();
        stage.whenCompleteAsync(
                (value, failure) -> {
                    if (failure == null) {
                        here.complete(value);
                    } else {
                        here.completeExceptionally(failure);
                    }
                },
                fabric.workers());
        return here;
    }

    /** Returns the newest state, confirmed by a majority, or what is known here if none confirms it in time. */
    CompletionStage<Read> newest() {
        return fabric.freshView()
                .toCompletableFuture()
                .copy()
                .orTimeout(FRESH_MILLIS, TimeUnit.MILLISECONDS)
                .handle((view, failure) -> failure == null ? new Read(view, false) : new Read(fabric.view(), true));
    }

    /**
     * Returns the state for an answer to this caller. A peer gets what is known here, so that it is answered without a
     * leader too.
     */
    CompletionStage<Read> newestFor(Exchange exchange) {
        boolean peer = exchange.caller() instanceof Caller.Member member
                && !member.node().isManager();
        return peer ? CompletableFuture.completedFuture(new Read(fabric.view(), isLeaderless())) : newest();
    }

    /** Returns the part of a list that {@code ?limit=} and {@code ?after=} ask for. */
    static <S, T> Page<T> page(
            Exchange exchange, Read read, Stream<S> all, Function<S, String> key, Function<S, T> row) {
        return page(exchange, MAX_LIMIT, read, all, key, row);
    }

    /** Returns a part of a list whose items are large: at most {@code most} of them, even without a {@code ?limit=}. */
    static <S, T> Page<T> page(
            Exchange exchange, int most, Read read, Stream<S> all, Function<S, String> key, Function<S, T> row) {
        int limit = number(exchange, "limit", most, 1, most);
        String after = exchange.queryParam("after");
        List<S> found = all.filter(item -> after == null || key.apply(item).compareTo(after) > 0)
                .limit(limit + 1L)
                .toList();
        List<T> items = new ArrayList<>();
        for (S item : found.subList(0, Math.min(limit, found.size()))) {
            items.add(row.apply(item));
        }
        String next = found.size() > limit ? key.apply(found.get(limit - 1)) : null;
        return new Page<>(items, next, read.view().revision(), read.staleMark());
    }

    static int number(Exchange exchange, String name, int otherwise, int min, int max) {
        return (int) number(exchange, name, (long) otherwise, min, max);
    }

    static long number(Exchange exchange, String name, long otherwise, long min, long max) {
        String text = exchange.queryParam(name);
        if (text == null) {
            return otherwise;
        }
        try {
            long value = Long.parseLong(text);
            if (value >= min && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid("?" + name + "= takes a number");
        }
        throw invalid("?" + name + "= takes a number from " + min + " to " + max);
    }

    static boolean flag(Exchange exchange, String name) {
        String text = exchange.queryParam(name);
        if (text == null || text.equals("false")) {
            return false;
        }
        if (text.equals("true") || text.isEmpty()) {
            return true;
        }
        throw invalid("?" + name + "= takes true or false");
    }
}
