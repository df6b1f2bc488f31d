package io.wgfabric.manager.server;

import io.wgfabric.agent.LogBackoff;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.FeatureLevels;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Waits until a manager's replica can be used. */
final class Restoration {
    private static final long PAUSE_MILLIS = 20;
    private static final Duration RENEWAL = Duration.ofSeconds(3);

    /** The longest wait for the others' clocks: a manager that tells no time must not keep this one from serving. */
    private static final Duration CLOCKS = Duration.ofSeconds(5);

    private Restoration() {}

    /**
     * Waits until a majority has confirmed the state here as the newest, and this manager is in it. An older state
     * would treat nodes that have joined since as removed, perhaps this manager too. Then it waits a little for the
     * others' clocks: until they are compared no command moves the time, and a token that has expired meanwhile would
     * admit.
     *
     * @param others the managers that it waits for
     * @param membership asked while it waits
     * @param renewal runs every few seconds while it waits: a certificate that a wrong clock issued keeps this manager
     *     out until the clock is right and the next one is there
     * @throws IOException if the replica stops, or this manager is no member any more
     */
    static void await(
            ReplicatedFabric fabric,
            NodeId self,
            OtherManagers others,
            MembershipQuestion membership,
            Runnable renewal,
            Consumer<String> progress)
            throws IOException {
        until(
                fabric,
                new Confirmation(fabric),
                membership,
                renewal,
                () -> others.missing(fabric.log().status()),
                progress);
        if (!isMember(fabric, self)) {
            throw new IOException("this manager is no member of the cluster any more;"
                    + " remove its data folder and join again with a new token");
        }
        long since = System.nanoTime();
        while (!knowsTheTime(fabric) && System.nanoTime() - since < CLOCKS.toNanos()) {
            Pause.millis(PAUSE_MILLIS);
        }
    }

    /** Returns whether the agreed time is known, or cannot be: managers of older levels tell no time. */
    private static boolean knowsTheTime(ReplicatedFabric fabric) {
        return fabric.view().cluster().orElseThrow().level() < FeatureLevels.CLUSTER_TIME
                || fabric.clock().clusterTime().isPresent();
    }

    /** Waits until this manager has a vote. */
    static void awaitVote(ReplicatedFabric fabric, NodeId self, Consumer<String> progress) throws IOException {
        until(
                fabric,
                () -> fabric.log().status().voters().contains(self.text()),
                null,
                () -> {},
                () -> "the state is here, waiting for a vote",
                progress);
    }

    private static boolean isMember(ReplicatedFabric fabric, NodeId self) {
        FabricView view = fabric.view();
        return view.cluster().isPresent() && view.node(self).isPresent();
    }

    /** Asks for the newest state again and again until it arrives. */
    private static final class Confirmation implements BooleanSupplier {
        private final ReplicatedFabric fabric;
        private CompletableFuture<FabricView> asked;

        Confirmation(ReplicatedFabric fabric) {
            this.fabric = fabric;
            asked = fabric.freshView().toCompletableFuture();
        }

        @Override
        public boolean getAsBoolean() {
            if (asked.isCompletedExceptionally()) {
                asked = fabric.freshView().toCompletableFuture();
            }
            return asked.isDone()
                    && !asked.isCompletedExceptionally()
                    && fabric.view().cluster().isPresent();
        }
    }

    private static void until(
            ReplicatedFabric fabric,
            BooleanSupplier condition,
            @Nullable MembershipQuestion membership,
            Runnable renewal,
            Supplier<String> what,
            Consumer<String> progress)
            throws IOException {
        LogBackoff reminder = new LogBackoff(System.nanoTime());
        long renewed = System.nanoTime();
        while (!condition.getAsBoolean()) {
            Throwable cause = fabric.haltCause();
            if (cause != null || fabric.log().status().role() == LogStatus.Role.HALTED) {
                throw new IOException(
                        "this replica has stopped: " + (cause == null ? "its log is closed" : cause.getMessage()),
                        cause);
            }
            if (membership != null) {
                membership.check();
            }
            if (System.nanoTime() - renewed >= RENEWAL.toNanos()) {
                renewal.run();
                renewed = System.nanoTime();
            }
            if (reminder.isDue(System.nanoTime())) {
                progress.accept(what.get());
            }
            Pause.millis(PAUSE_MILLIS);
        }
    }
}
