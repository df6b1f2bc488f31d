package io.wgfabric.protocol.internal.wire;

import java.time.Duration;

/**
 * What a manager grants a node in response to each heartbeat. The node is offline once its lease has run out. Only
 * managers compute leases, so a new release can change them without an upgrade of the agents.
 *
 * @param renewEvery the interval at which the node sends heartbeats, from 500 ms to 20 minutes
 * @param ttl how long the lease lasts after a heartbeat; longer than {@code renewEvery}
 * @param spread the period over which nodes spread what they would otherwise all do at once, such as reconnecting or
 *     confirming a change; at most {@code renewEvery}
 */
public record Lease(Duration renewEvery, Duration ttl, Duration spread) {
    /** How long the agent of a small cluster waits for a manager before it tries another. */
    public static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

    /** The longest time until a manager shares a heartbeat with the other managers. */
    public static final Duration GOSSIP_INTERVAL = Duration.ofSeconds(1);

    /** Keeps a manager from making its agents flood the other managers. */
    private static final Duration MIN_RENEWAL = Duration.ofMillis(500);

    private static final Duration MAX_RENEWAL = Duration.ofMinutes(20);
    private static final Duration BASE_RENEWAL = Duration.ofSeconds(10);

    /** Limits a cluster of any size to 100 renewals per second. */
    private static final Duration SPREAD_PER_NODE = Duration.ofMillis(10);

    /**
     * The lease of a node whose traffic fails over: a gateway, a subnet router with a standby, or a service replica.
     */
    public static final Lease SHORT = renewedEvery(Duration.ofSeconds(1), Duration.ZERO);

    /** The lease that an agent assumes until a manager has granted one. */
    public static final Lease INITIAL = forCluster(0);

    /** @throws IllegalArgumentException if a value is out of bounds */
    public Lease {
        if (renewEvery.compareTo(MIN_RENEWAL) < 0 || renewEvery.compareTo(MAX_RENEWAL) > 0) {
            throw new IllegalArgumentException("a lease must be renewed every " + MIN_RENEWAL.toMillis() + " ms to "
                    + MAX_RENEWAL.toMinutes() + " minutes");
        }
        if (ttl.compareTo(renewEvery) <= 0 || ttl.compareTo(MAX_RENEWAL.multipliedBy(3)) > 0) {
            throw new IllegalArgumentException("a lease must outlast its renewal interval, and last at most an hour");
        }
        if (spread.isNegative() || spread.compareTo(renewEvery) > 0) {
            throw new IllegalArgumentException("the spread of a lease must be between zero and its renewal interval");
        }
    }

    /** Returns the lease of an ordinary node in a cluster of the given size. */
    public static Lease forCluster(int nodes) {
        Duration spread = SPREAD_PER_NODE.multipliedBy(nodes);
        return renewedEvery(BASE_RENEWAL.plus(spread), spread);
    }

    /** The lease outlasts one lost heartbeat, and the time that the next one needs to reach all managers. */
    private static Lease renewedEvery(Duration interval, Duration spread) {
        return new Lease(
                interval, interval.multipliedBy(2).plus(RESPONSE_TIMEOUT).plus(GOSSIP_INTERVAL), spread);
    }

    /** Returns whether the node renews so often that it cannot wait for one manager, or for a backoff. */
    public boolean isShort() {
        return renewEvery.compareTo(RESPONSE_TIMEOUT) < 0;
    }

    /** Returns the silence after which a renewal is overdue, so that the node is suspect. */
    public Duration overdueAfter() {
        return ttl.minus(renewEvery);
    }

    /**
     * Returns how much longer than usual an agent waits for a manager. A manager with many nodes has longer bursts of
     * work, and agents that left it during one would overload the others.
     */
    public Duration slack() {
        return spread.dividedBy(4);
    }
}
