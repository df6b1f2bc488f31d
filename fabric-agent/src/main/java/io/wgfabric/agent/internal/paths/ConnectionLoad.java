package io.wgfabric.agent.internal.paths;

import java.util.function.IntSupplier;

/**
 * Counts a node's connections, and decides from that how they are monitored. Checks cost something for each active
 * connection, and a sample of WireGuard's counters costs something for each peer. The node is <em>busy</em> while it
 * has so many active connections that samples are cheaper.
 *
 * <p>Performs no I/O. Confined to the event loop unless a method states otherwise.
 */
final class ConnectionLoad {
    /** Stretches the check interval on a node with many active connections, to bound its packet rate. */
    private static final long CHECK_INTERVAL_MILLIS_PER_CONNECTION = 50;

    /**
     * Delays the retries of connections that are set up at the same time. Their responses queue up, and retries would make
     * that queue longer.
     */
    private static final long BACKLOG_MILLIS_PER_CONNECTION = 100;

    private static final long MAX_BACKLOG_MILLIS = 2_000;

    /** The active connections from which a node is busy. With fewer, checks cost little, and find a failure sooner. */
    private static final int MIN_BUSY_CONNECTIONS = 4;

    /** Raises that number on a node with very many peers, because WireGuard returns the counters of all of them. */
    private static final int PEERS_PER_BUSY_CONNECTION = 50;

    private final IntSupplier peerCount;
    private final Runnable onChange;
    private int activeCount;
    private int connectingCount;
    private volatile boolean isBusy;

    /** @param onChange runs when {@link #isBusy} has changed */
    ConnectionLoad(IntSupplier peerCount, Runnable onChange) {
        this.peerCount = peerCount;
        this.onChange = onChange;
    }

    /** Returns whether samples of WireGuard's counters replace the checks of paths with traffic. Thread-safe. */
    boolean isBusy() {
        return isBusy;
    }

    void recordPhaseChange(PathPhase before, PathPhase after) {
        activeCount += (after == PathPhase.IDLE ? 0 : 1) - (before == PathPhase.IDLE ? 0 : 1);
        connectingCount += (after == PathPhase.CONNECTING ? 1 : 0) - (before == PathPhase.CONNECTING ? 1 : 0);
        boolean wasBusy = isBusy;
        isBusy = activeCount >= Math.max(MIN_BUSY_CONNECTIONS, peerCount.getAsInt() / PEERS_PER_BUSY_CONNECTION);
        if (isBusy != wasBusy) {
            onChange.run();
        }
    }

    long checkIntervalMillis() {
        long scaled = activeCount * CHECK_INTERVAL_MILLIS_PER_CONNECTION;
        return Math.min(
                Math.max(scaled, PeerConnection.MIN_CHECK_INTERVAL_MILLIS), PeerConnection.MAX_CHECK_INTERVAL_MILLIS);
    }

    /** See {@link PeerConnection.Environment#backlogMillis}. */
    long backlogMillis() {
        return Math.min(Math.max(0, connectingCount - 1) * BACKLOG_MILLIS_PER_CONNECTION, MAX_BACKLOG_MILLIS);
    }
}
