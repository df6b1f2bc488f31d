package io.wgfabric.core;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A subscription to one node's configuration, created by {@link ConfigProvider#watch}. Thread-safe. */
public final class ConfigWatch implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(ConfigWatch.class.getName());

    private enum State {
        /** No pass is queued or running. */
        IDLE,
        /** A pass is pending or running, and the cluster state has not changed since it was scheduled. */
        BUSY,
        /** A pass is pending or running, and another must follow it. */
        OUTDATED
    }

    private record Delivery(Netmap netmap, String signerId) {}

    private final NodeId node;
    private final Consumer<? super NodeConfig> listener;
    private final Supplier<NodeConfigFactory> factories;
    private final Executor executor;
    private final Consumer<ConfigWatch> onEnd;
    private final AtomicReference<State> state = new AtomicReference<>(State.BUSY);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Accessed only by passes, which never overlap. */
    private @Nullable Delivery last;

    ConfigWatch(
            NodeId node,
            Consumer<? super NodeConfig> listener,
            Supplier<NodeConfigFactory> factories,
            Executor executor,
            Consumer<ConfigWatch> onEnd) {
        this.node = node;
        this.listener = listener;
        this.factories = factories;
        this.executor = executor;
        this.onEnd = onEnd;
    }

    /**
     * Returns a stage that completes when the watch ends. It completes normally after {@link #close}. Otherwise it fails
     * with one of these:
     *
     * <ul>
     *   <li>{@link CommandRejectedException} if the node has no configuration, or loses it by removal or quarantine;
     *   <li>{@link UnavailableException} if the first read finds no quorum, the fabric is closed, or its replica halts or conflicts with another one;
     *   <li>the exception that the listener threw.
     * </ul>
     */
    public CompletionStage<Void> ended() {
        return ended;
    }

    /** Ends the watch without waiting for a call to the listener that is already under way. Idempotent. */
    @Override
    public void close() {
        onEnd.accept(this);
        ended.complete(null);
    }

    void fail(Throwable failure) {
        onEnd.accept(this);
        ended.completeExceptionally(RequestExecutor.unwrap(failure));
    }

    /** Runs the first pass once the replica is known to be current. */
    void startAfter(CompletionStage<?> barrier) {
        var unused = barrier.thenRunAsync(this::deliverChange, executor).whenComplete(this::afterPass);
    }

    void onStateChange() {
        if (state.getAndUpdate(current -> current == State.IDLE ? State.BUSY : State.OUTDATED) == State.IDLE) {
            schedulePass();
        }
    }

    private void schedulePass() {
        var unused = CompletableFuture.runAsync(this::deliverChange, executor).whenComplete(this::afterPass);
    }

    private void afterPass(@Nullable Void ignored, @Nullable Throwable failure) {
        if (failure != null) {
            fail(failure);
        } else if (ended.isDone()) {
            // The application may have cancelled the stage instead of closing the watch.
            close();
        } else if (state.updateAndGet(current -> current == State.OUTDATED ? State.BUSY : State.IDLE) == State.BUSY) {
            schedulePass();
        }
    }

    private void deliverChange() {
        NodeConfigFactory factory = factories.get();
        Netmap netmap = factory.netmap(node);
        if (last != null
                && last.signerId().equals(factory.signerId())
                && last.netmap().contentEquals(netmap)) {
            return;
        }
        last = new Delivery(netmap, factory.signerId());
        NodeConfig config = factory.sign(node, netmap);
        if (ended.isDone()) {
            return;
        }
        try {
            listener.accept(config);
        } catch (RuntimeException e) {
            LOGGER.log(Level.WARNING, "Ending the configuration watch of node " + node + ": its listener failed", e);
            throw e;
        }
    }
}
