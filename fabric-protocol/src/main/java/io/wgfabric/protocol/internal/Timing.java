package io.wgfabric.protocol.internal;

import java.time.Duration;

/** The intervals and deadlines that agents and managers share. */
public final class Timing {
    /** How often a node sends a heartbeat, unless it is idle. */
    public static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);

    /**
     * How often a manager probes the watch stream of a node that skips heartbeats. If that manager fails before it has
     * shared a result, the node must reach another one within {@link #OFFLINE_AFTER} of the previous probe. That time
     * has to cover two intervals, the margin of the node's read timeout, a reconnect and a round of gossip.
     */
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(5);

    /**
     * The probe interval of a node without an active tunnel. A result reaches all managers within
     * {@link #SUSPECT_AFTER} of the previous one. Two intervals exceed {@link #OFFLINE_AFTER}, so the loss of a manager
     * extends the deadline by one.
     */
    public static final Duration IDLE_PROBE_INTERVAL = Duration.ofSeconds(8);

    /**
     * The heartbeat interval of an idle node, whose manager probes its watch stream instead. A second manager gets a
     * copy at the same interval.
     */
    public static final Duration IDLE_HEARTBEAT_INTERVAL = HEARTBEAT_INTERVAL.multipliedBy(20);

    /** The longest heartbeat interval of a node that has tunnels to report, or whose manager is older. */
    public static final Duration REPORT_INTERVAL = HEARTBEAT_INTERVAL.multipliedBy(5);

    /**
     * The heartbeat interval of a node that needs fast failover. This applies to a router or gateway with a standby.
     */
    public static final Duration FAILOVER_HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

    /** The time without a heartbeat after which a node is suspected of being offline. */
    public static final Duration SUSPECT_AFTER = Duration.ofSeconds(11);

    /** The time without a heartbeat after which a node is offline, unless the loss of a manager extends it. */
    public static final Duration OFFLINE_AFTER = Duration.ofSeconds(14);

    private Timing() {}
}
