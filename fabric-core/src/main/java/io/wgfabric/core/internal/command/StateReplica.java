package io.wgfabric.core.internal.command;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.UnavailableException;
import io.wgfabric.api.internal.state.FabricStateView;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** The replicated state of a cluster, which accepts commands and serves reads. Thread-safe. */
public interface StateReplica extends AutoCloseable {

    /**
     * Submits one of the manager's own commands without blocking, and without asking the application's authorizer. A
     * request uses a {@code Call} instead. Every manager applies commands in the same order.
     *
     * <p>The stage completes with the outcome once the command is durable on a quorum and visible in {@link #view()}. A
     * rejection is a normal result, not an exception. The stage fails with {@link UnavailableException} if the cluster
     * cannot commit the command; retry with the same request ID, and the command takes effect at most once.
     */
    CompletionStage<CommandOutcome> submit(Actor actor, RequestId request, Command command);

    /** Returns the local copy of the state, which may be stale; see {@link FabricStateView#revision}. */
    FabricStateView view();

    /** Returns an up-to-date copy of the state, which includes every command acknowledged before this call. */
    CompletionStage<FabricStateView> freshView();

    /**
     * Registers a listener for changes of the replicated state. It receives the latest view after each change. Rapid
     * changes may be coalesced into one call, and calls never overlap. The listener must not block, because that delays
     * other listeners.
     */
    Subscription watch(Consumer<FabricStateView> listener);

    @Override
    void close();

    /** The registration of a state change listener. Closing it cancels the registration and is idempotent. */
    interface Subscription extends AutoCloseable {
        @Override
        void close();
    }
}
