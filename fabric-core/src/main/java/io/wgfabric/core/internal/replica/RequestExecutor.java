package io.wgfabric.core.internal.replica;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.UnavailableException;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.command.Command;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs reads and writes for the services. A read is linearizable. Thread-safe. */
public final class RequestExecutor {
    private final FabricStateReplica fabric;
    private final CompletableFuture<String> stopReason;

    public RequestExecutor(FabricStateReplica fabric) {
        this.fabric = fabric;
        stopReason = fabric.stopped().toCompletableFuture();
    }

    /** Applies a query to the state on a worker thread, after a quorum has confirmed that the state is current. */
    public <T> CompletionStage<T> read(Function<FabricStateView, T> query) {
        return execute(() -> fabric.freshView().thenApplyAsync(query, fabric.workers()));
    }

    /** Submits a command. If it is accepted, computes the result on a worker thread from a state that includes it. */
    public <T> CompletionStage<T> write(
            Actor actor, RequestId request, Supplier<Command> command, Function<FabricStateView, T> result) {
        Objects.requireNonNull(actor, "actor");
        Objects.requireNonNull(request, "request");
        return execute(() -> fabric.submit(actor, request, command.get())
                .thenApplyAsync(
                        outcome -> {
                            outcome.orThrow();
                            return result.apply(fabric.view());
                        },
                        fabric.workers()));
    }

    /** Starts an operation unless the replica has stopped. The returned stage fails with the unwrapped cause. */
    public <T> CompletionStage<T> execute(Supplier<CompletionStage<T>> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            requireRunning();
            var unused = operation.get().whenComplete((value, failure) -> {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(unwrap(failure));
                }
            });
        } catch (CommandRejectedException | UnavailableException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    /** Throws {@link UnavailableException} if the replica is closed or has halted. */
    public void requireRunning() {
        if (stopReason.isDone()) {
            throw new UnavailableException(stopReason.join(), false, null);
        }
    }

    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException
                ? Objects.requireNonNullElse(failure.getCause(), failure)
                : failure;
    }

    public static CommandRejectedException rejection(ProblemType reason, String message) {
        return new CommandRejectedException(new CommandRejection(reason, message));
    }
}
