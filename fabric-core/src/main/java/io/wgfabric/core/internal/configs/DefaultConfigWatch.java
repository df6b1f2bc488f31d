package io.wgfabric.core.internal.configs;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.ConfigWatch;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.lang.System.Logger.Level;
import java.lang.System.Logger;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Delivers a node's configuration after each change. Deliveries never overlap. */
final class DefaultConfigWatch implements ConfigWatch {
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
    private final Consumer<DefaultConfigWatch> onEnd;
    private final AtomicReference<State> state = new AtomicReference<>(State.BUSY);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Accessed only by passes, which never overlap. */
    private @Nullable Delivery last;

    DefaultConfigWatch(
            NodeId node,
            Consumer<? super NodeConfig> listener,
            Supplier<NodeConfigFactory> factories,
            Executor executor,
            Consumer<DefaultConfigWatch> onEnd) {
        this.node = node;
        this.listener = listener;
        this.factories = factories;
        this.executor = executor;
        this.onEnd = onEnd;
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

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
