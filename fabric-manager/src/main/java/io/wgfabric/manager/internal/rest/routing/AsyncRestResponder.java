package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends REST responses asynchronously. No thread blocks while the replicated state is read or changed. */
public final class AsyncRestResponder {
    /** How long a read waits for quorum confirmation before it falls back to the local state. */
    private static final long QUORUM_READ_TIMEOUT_MILLIS = 2_000;

    /** The result of reading the cluster state. It is stale if no quorum has confirmed that it is the latest. */
    public record ReadResult(FabricStateView view, boolean stale) {
        public @Nullable Boolean staleFlag() {
            return stale ? Boolean.TRUE : null;
        }

        /** Returns the state for a caller that waits for a change, which a stale state may lack. */
        public FabricStateView confirmedView() {
            if (stale) {
                throw ProblemDetailsException.unavailable("no quorum has confirmed this manager's state; retry");
            }
            return view;
        }
    }

    private final FabricStateReplica fabric;

    public AsyncRestResponder(FabricStateReplica fabric) {
        this.fabric = fabric;
    }

    public CompletionStage<CommandOutcome> submit(RestExchange exchange, Command command) {
        return fabric.submit(exchange.actor(), exchange.requestId(), command);
    }

    /** Submits a command and, if it is accepted, responds with a body built from the resulting state. */
    public void respondToCommand(
            RestExchange exchange, Command command, int status, Function<FabricStateView, ?> body) {
        respondAsync(exchange, submit(exchange, command), status, outcome -> {
            outcome.orThrow();
            return body.apply(fabric.view());
        });
    }

    public void respondAsync(RestExchange exchange, CompletionStage<?> stage) {
        respondAsync(exchange, stage, 200, body -> body);
    }

    public <T> void respondAsync(
            RestExchange exchange, CompletionStage<T> stage, int status, Function<? super T, ?> body) {
        respondInline(exchange, onWorkerThread(stage), status, body);
    }

    /** Responds on the thread that completes the stage, which keeps anonymous requests out of the worker queue. */
    public <T> void respondInline(
            RestExchange exchange, CompletionStage<T> stage, int status, Function<? super T, ?> body) {
        exchange.completeAfter(stage.thenAccept(value -> exchange.sendJson(status, body.apply(value))));
    }

    /** Responds with a binary body. No size or time limit applies, so use this only for trusted callers. */
    public <T> void respondWithBytes(
            RestExchange exchange, CompletionStage<T> stage, Function<T, byte[]> body, Runnable onComplete) {
        exchange.request().connection().disableTimeout();
        exchange.completeAfter(onWorkerThread(stage)
                .thenAccept(value -> exchange.body("application/octet-stream", body.apply(value)))
                .whenComplete((ignored, failure) -> onComplete.run()));
    }

    public void respondToRead(RestExchange exchange, Function<ReadResult, ?> body) {
        respondToRead(exchange, readLatest(), body);
    }

    public void respondToRead(RestExchange exchange, CompletionStage<ReadResult> stage, Function<ReadResult, ?> body) {
        respondAsync(exchange, stage, 200, read -> {
            exchange.markStale(read.stale());
            return body.apply(read);
        });
    }

    public boolean isLeaderless() {
        return fabric.log().status().leader() == null;
    }

    public void respondNoContent(RestExchange exchange, CompletionStage<?> stage) {
        exchange.completeAfter(onWorkerThread(stage).thenAccept(value -> exchange.status(204)));
    }

    private <T> CompletableFuture<T> onWorkerThread(CompletionStage<T> stage) {
        // A request that was rejected at once, such as a join with a forged token, does not enter the queue.
        CompletableFuture<T> future = stage.toCompletableFuture();
        return future.isCompletedExceptionally()
                ? future
                : future.whenCompleteAsync((value, failure) -> {}, fabric.workers());
    }

    /** Reads the latest cluster state, confirmed by a quorum. On timeout, returns the local state, marked as stale. */
    public CompletionStage<ReadResult> readLatest() {
        return fabric.freshView()
                .toCompletableFuture()
                .copy()
                .orTimeout(QUORUM_READ_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handle((view, failure) -> failure == null && fabric.haltCause() == null
                        ? new ReadResult(view, false)
                        : new ReadResult(fabric.view(), true));
    }

    /**
     * Reads the cluster state at a consistency level that depends on the REST caller. A peer gets the local copy. Other
     * callers get the latest state from the leader.
     */
    public CompletionStage<ReadResult> readForCaller(RestExchange exchange) {
        return exchange.caller().isPeer()
                ? CompletableFuture.completedFuture(new ReadResult(fabric.view(), isLeaderless()))
                : readLatest();
    }
}
