package io.wgfabric.protocol.internal;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The intervals at which nodes show that they are alive, and the deadlines that depend on them. A manager sends its
 * timing as the first line of each watch stream, and the agent follows it. The constructor checks that the values fit
 * together, and thereby bounds what a manager can ask of an agent.
 *
 * @param failoverHeartbeatInterval the heartbeat interval of a gateway, of a subnet router that has a standby, and of a
 *     replica of a service
 * @param heartbeatInterval the heartbeat interval of any other node, unless its manager probes it
 * @param activeHeartbeatInterval the longest heartbeat interval of a probed node that has tunnels to report
 * @param idleHeartbeatInterval the longest heartbeat interval of a probed node without an active tunnel. A second
 *     manager gets a copy at the same interval
 * @param keepaliveInterval the longest pause in the watch stream of a node that is not probed
 * @param activeProbeInterval how often a manager probes the watch stream of a node with an active tunnel
 * @param idleProbeInterval how often it probes that of a node without one
 * @param failoverAfter the silence after which a node that uses the failover heartbeat interval is offline
 * @param suspectAfter the silence after which any other node is suspect
 * @param offlineAfter the silence after which it is offline; see also {@link #maxOfflineAfter}
 * @param hubBypassAfter the silence after which a hub's spokes switch to other hubs. Its interface may keep forwarding,
 *     but learns no new keys. This is longer than a restart, which drops no packets
 * @param rotationSkipAfter the silence after which a key rotation stops waiting for a node. The tunnels of an offline
 *     node may still work, and drop packets once the old key is removed
 */
public record Timing(
        Duration failoverHeartbeatInterval,
        Duration heartbeatInterval,
        Duration activeHeartbeatInterval,
        Duration idleHeartbeatInterval,
        Duration keepaliveInterval,
        Duration activeProbeInterval,
        Duration idleProbeInterval,
        Duration failoverAfter,
        Duration suspectAfter,
        Duration offlineAfter,
        Duration hubBypassAfter,
        Duration rotationSkipAfter) {

    /** How long an agent waits for a manager before it tries another. */
    public static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

    /** The longest time for which an agent backs off, unless its cluster has a longer {@link #reconnectSpread}. */
    public static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(30);

    /** How late a probe may be before the agent moves its watch stream to another manager. */
    public static final Duration PROBE_MARGIN = Duration.ofMillis(1_500);

    /** The longest time until a manager shares a sign of life with the other managers. */
    public static final Duration GOSSIP_INTERVAL = Duration.ofSeconds(1);

    /** The longest time for which a manager defers a netmap update to an idle node. */
    public static final Duration MAX_UPDATE_DELAY = Duration.ofSeconds(10);

    /**
     * The cluster size from which a new netmap is reported at least one heartbeat later. Every node reports the same
     * change, and the managers should deliver it to all of them first.
     */
    public static final int DELAY_REPORTS_FROM = 50;

    /** The number of nodes from which idle ones are probed less often, and all report less often to a second manager. */
    public static final int LARGE_CLUSTER = 500;

    /** The period in which each idle node of a large cluster takes its turn to report to a second manager. */
    public static final Duration SPARSE_COPY_CYCLE = Duration.ofHours(1);

    private static final Duration MAX_RECONNECT_SPREAD = Duration.ofSeconds(80);
    private static final int SPARSE_FACTOR = 3;
    private static final int NODES_PER_SECOND_OF_SLACK = 250;
    private static final int MAX_SLACK_SECONDS = 8;

    /** Keeps a manager from making its agents flood the other managers. */
    private static final Duration MIN_INTERVAL = Duration.ofMillis(500);

    /** Bounds the intervals that depend on this deadline, so that a manager cannot hold an agent on a silent stream. */
    private static final Duration MAX_OFFLINE_AFTER = Duration.ofSeconds(30);

    /** Keeps a manager from hiding an agent from its second manager for long. */
    private static final Duration MAX_DURATION = Duration.ofMinutes(2);

    /** The timing of this build's managers, and of an agent that has not reached a manager yet. */
    public static final Timing DEFAULT = new Timing(
            /* failoverHeartbeatInterval= */ Duration.ofSeconds(1),
            /* heartbeatInterval= */ Duration.ofSeconds(5),
            /* activeHeartbeatInterval= */ Duration.ofSeconds(25),
            /* idleHeartbeatInterval= */ Duration.ofSeconds(100),
            /* keepaliveInterval= */ Duration.ofSeconds(2),
            /* activeProbeInterval= */ Duration.ofSeconds(5),
            /* idleProbeInterval= */ Duration.ofSeconds(8),
            /* failoverAfter= */ Duration.ofSeconds(6),
            /* suspectAfter= */ Duration.ofSeconds(11),
            /* offlineAfter= */ Duration.ofSeconds(14),
            /* hubBypassAfter= */ Duration.ofSeconds(40),
            /* rotationSkipAfter= */ Duration.ofSeconds(60));

    /** @throws IllegalArgumentException if the values are out of bounds or do not fit together */
    public Timing {
        requireAscending(
                "heartbeat intervals",
                failoverHeartbeatInterval,
                heartbeatInterval,
                activeHeartbeatInterval,
                idleHeartbeatInterval);
        requireAscending("keepalive and probe intervals", keepaliveInterval, activeProbeInterval, idleProbeInterval);
        requireAscending("deadlines", failoverAfter, suspectAfter, offlineAfter, hubBypassAfter, rotationSkipAfter);
        if (offlineAfter.compareTo(MAX_OFFLINE_AFTER) > 0) {
            throw new IllegalArgumentException("offlineAfter must be at most " + MAX_OFFLINE_AFTER.toSeconds() + " s");
        }

        requireSharedWithin(
                failoverAfter,
                failoverHeartbeatInterval.plus(RESPONSE_TIMEOUT),
                "failoverAfter must let a router retry a heartbeat on another manager");
        requireSharedWithin(
                suspectAfter,
                heartbeatInterval.plus(RESPONSE_TIMEOUT),
                "suspectAfter must let a node retry a heartbeat on another manager");
        requireSharedWithin(
                suspectAfter, idleProbeInterval.plus(PROBE_MARGIN), "suspectAfter must allow for a late probe");
        requireSharedWithin(offlineAfter, suspectAfter, "offlineAfter must let the other managers confirm a suspicion");
        // A manager may fail before it shares the answer to a probe. The node notices only when the next one is late.
        requireSharedWithin(
                offlineAfter,
                activeProbeInterval.multipliedBy(2).plus(PROBE_MARGIN),
                "offlineAfter must let a probed node outlast its manager");
        requireSharedWithin(
                hubBypassAfter,
                offlineAfter.plus(idleProbeInterval),
                "hubBypassAfter must apply only to a hub that is offline");
    }

    private static void requireAscending(String group, Duration... values) {
        Duration previous = MIN_INTERVAL;
        for (Duration value : values) {
            if (value.compareTo(previous) < 0 || value.compareTo(MAX_DURATION) > 0) {
                throw new IllegalArgumentException("the " + group + " must be in ascending order, from "
                        + MIN_INTERVAL.toMillis() + " ms to " + MAX_DURATION.toSeconds() + " s");
            }
            previous = value;
        }
    }

    /** Requires that what one manager learns after the delay reaches all managers before the deadline. */
    private static void requireSharedWithin(Duration deadline, Duration delay, String rule) {
        if (delay.plus(GOSSIP_INTERVAL).compareTo(deadline) >= 0) {
            throw new IllegalArgumentException(rule);
        }
    }

    /**
     * Returns how much longer the agents of a large cluster wait for a manager, and managers for a sign of life. Such a
     * manager has longer bursts of work, and thousands of agents that left it during one would overload the others.
     */
    public static Duration slack(int clusterSize) {
        return Duration.ofSeconds(Math.min(clusterSize / NODES_PER_SECOND_OF_SLACK, MAX_SLACK_SECONDS));
    }

    /** Returns the time over which all nodes spread their attempts to connect, so that the managers can keep up. */
    public static Duration reconnectSpread(int clusterSize) {
        return Duration.ofMillis(Math.min(8L * clusterSize, MAX_RECONNECT_SPREAD.toMillis()));
    }

    /** Returns the longest time for which the agents of a cluster back off from overloaded managers. */
    public static Duration maxRetryDelay(int clusterSize) {
        return Collections.max(List.of(MAX_RETRY_DELAY, reconnectSpread(clusterSize)));
    }

    /**
     * Returns the silence after which a node is offline even though the managers are overloaded, so that a flood cannot hide a
     * failure forever. It allows for ten attempts to connect.
     */
    public static Duration maxExcusedSilence(int clusterSize) {
        return maxRetryDelay(clusterSize).multipliedBy(10);
    }

    /** Returns the time over which all nodes spread their reports of a new netmap, in whole heartbeat intervals. */
    public Duration reportSpread(int clusterSize) {
        long millis = Math.min(20L * clusterSize, idleHeartbeatInterval.toMillis());
        return heartbeatInterval.multipliedBy(millis / heartbeatInterval.toMillis());
    }

    /** Returns the silence after which even an idle node whose manager has failed is offline, in a small cluster. */
    public Duration maxOfflineAfter() {
        return offlineAfter.plus(idleProbeInterval);
    }

    /** Returns how often a manager probes an idle node in a large cluster. */
    public Duration sparseProbeInterval() {
        return Duration.ofMillis(idleProbeInterval.toMillis() * SPARSE_FACTOR);
    }

    /** Returns the longest heartbeat interval of such a node. */
    public Duration sparseHeartbeatInterval() {
        return Duration.ofMillis(idleHeartbeatInterval.toMillis() * SPARSE_FACTOR);
    }

    /** Returns the {@link #maxOfflineAfter} of such a node, which also spans two probe intervals. */
    public Duration sparseOfflineAfter() {
        return maxOfflineAfter().plus(Duration.ofMillis(2 * (SPARSE_FACTOR - 1) * idleProbeInterval.toMillis()));
    }

    /** Returns the silence after which any node of a cluster is offline, unless the managers are overloaded. */
    public Duration longestDeadline(int clusterSize) {
        return slack(clusterSize).plus(clusterSize < LARGE_CLUSTER ? maxOfflineAfter() : sparseOfflineAfter());
    }

    /** Returns how long a manager keeps probing a node after a heartbeat. It allows for one late heartbeat. */
    public Duration probeLease() {
        return idleHeartbeatInterval.plus(heartbeatInterval);
    }

    /** Returns how long a node's netmap may be outdated or wrong before that is reported as drift. */
    public Duration driftAfter() {
        return MAX_UPDATE_DELAY.plus(heartbeatInterval);
    }
}
