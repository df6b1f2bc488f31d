package io.wgfabric.agent.internal.paths;

import java.util.function.IntSupplier;

/**
 * Counts a node's connections, and decides from that how they are monitored. Checks cost something for each active
 * connection. A sample of WireGuard's counters costs something for each peer, but only in a second with traffic. The node is
 * <em>busy</em> while samples are cheaper.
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

    // The costs of sampling, in checks per second: of polling the interface, and of reading the counters of all peers.
    private static final int POLL_COST = 4;
    private static final int READ_COST = 2;
    private static final int PEERS_PER_READ_COST = 20;
    /** The number of polls from which the share of seconds with traffic is estimated. */
    private static final int HISTORY_LENGTH = 8;

    private final IntSupplier peerCount;
    private final Runnable onChange;
    private int activeCount;
    private int connectingCount;
    /** Bit N is set if there was traffic N polls ago. */
    private int history;

    private volatile Monitoring monitoring = Monitoring.CHECKS;

    enum Monitoring {
        /** Each connection checks its path. */
        CHECKS,
        /** The same, and the interface is polled to learn when samples become cheaper. */
        CHECKS_AND_POLLS,
        /** The node is busy: each poll that finds traffic samples the counters of all peers. */
        SAMPLES
    }

    /** @param onChange runs when {@link #monitoring} has changed */
    ConnectionLoad(IntSupplier peerCount, Runnable onChange) {
        this.peerCount = peerCount;
        this.onChange = onChange;
    }

    /** Returns how the connections are monitored now. Thread-safe. */
    Monitoring monitoring() {
        return monitoring;
    }

    void recordPhaseChange(PathPhase before, PathPhase after) {
        activeCount += (after == PathPhase.IDLE ? 0 : 1) - (before == PathPhase.IDLE ? 0 : 1);
        connectingCount += (after == PathPhase.CONNECTING ? 1 : 0) - (before == PathPhase.CONNECTING ? 1 : 0);
        selectMonitoring();
    }

    /** Records whether the interface has carried traffic since the previous poll. */
    void recordPoll(boolean hasTraffic) {
        history = ((history << 1) | (hasTraffic ? 1 : 0)) & ((1 << HISTORY_LENGTH) - 1);
        selectMonitoring();
    }

    private void selectMonitoring() {
        int readCost = READ_COST + peerCount.getAsInt() / PEERS_PER_READ_COST;
        int samplingCost = POLL_COST + readCost * Integer.bitCount(history) / HISTORY_LENGTH;
        Monitoring before = monitoring;
        if (activeCount < POLL_COST) {
            monitoring = Monitoring.CHECKS;
        } else {
            monitoring = activeCount < samplingCost ? Monitoring.CHECKS_AND_POLLS : Monitoring.SAMPLES;
        }
        if (monitoring != before) {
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
