package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.node.TrafficStats;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.presence.PresenceGossip.HeartbeatEntry;
import io.wgfabric.core.internal.presence.PresenceGossip.TunnelReportEntry;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which nodes are online, based on the heartbeats that reach any manager. Each manager keeps its own table and
 * gossips it to the others, bypassing the Raft log. Gossip carries ages rather than timestamps, so clock skew does not
 * matter. Thread-safe.
 *
 * <p>This class alone decides whether a node is online, by one rule: <strong>a node is offline if its last sign of life
 * is older than its {@linkplain #deadline deadline}, or if it reports that it cannot pass traffic.</strong> A sign of life
 * is a heartbeat or an answered probe. A device has no agent, so its sign of life is a handshake with a gateway, and its
 * deadline is the lifetime of that session.
 *
 * <p>A node that misses its deadline while a manager is overloaded or paused stays suspect until it has had time to
 * reconnect. In a large cluster, so does a node whose manager has failed.
 */
public final class NodePresenceTracker {

    public enum Status {
        ONLINE,
        SUSPECT,
        OFFLINE
    }

    /** Tunnel status reports and their arrival time by this manager's clock. */
    private record TimedTunnelReports(Instant at, List<TunnelStatus> tunnels) {}

    /**
     * The latest heartbeat from a node. Its times are on this manager's clock.
     *
     * @param at the last sign of life, to which the handshake ages in the heartbeat are relative
     * @param since the start of the current run of heartbeats without an offline gap
     * @param receivedBy the Raft member ID of the manager that received it; null for this manager
     * @param remoteAddress the source address seen by that manager; null for a manager's own heartbeat
     */
    public record LastHeartbeat(
            Instant at,
            Instant since,
            @Nullable String receivedBy,
            @Nullable String remoteAddress,
            Heartbeat heartbeat) {

        /**
         * Merges two heartbeat records of a node. Returns the newer one, with the earlier "online since" time if the
         * node stayed online.
         */
        private static LastHeartbeat merged(LastHeartbeat a, LastHeartbeat b, Timing timing) {
            LastHeartbeat later = a.at.isBefore(b.at) ? b : a;
            LastHeartbeat earlier = a.at.isBefore(b.at) ? a : b;
            boolean contiguous = !later.since.isAfter(
                    earlier.at.plus(earlier.isSparse() ? timing.sparseOfflineAfter() : timing.offlineAfter()));
            return contiguous && earlier.since.isBefore(later.since)
                    ? new LastHeartbeat(later.at, earlier.since, later.receivedBy, later.remoteAddress, later.heartbeat)
                    : later;
        }

        private boolean isSparse() {
            return heartbeat.keepaliveMode() == KeepaliveMode.SPARSE;
        }

        /** Returns the heartbeat with its handshake ages as of a later time. An idle node rarely sends a new one. */
        public Heartbeat heartbeatAsOf(Instant time) {
            TrafficStats reported = heartbeat.traffic();
            if (reported == null) {
                return heartbeat;
            }
            // Truncating the times rather than their difference keeps rounding errors from adding up.
            TrafficStats traffic = reported.after(time.getEpochSecond() - at.getEpochSecond());
            return heartbeat.toBuilder()
                    .traffic(traffic)
                    .peers(traffic.oldestHandshakeSeconds() == null ? 0 : heartbeat.peers())
                    .build();
        }
    }

    /** A device's latest WireGuard handshake with any gateway, and when it was reported. */
    public record DeviceSession(NodeId gateway, Instant at, AgentlessDeviceStatus report) {
        /** The lifetime of a WireGuard session (REJECT_AFTER_TIME). */
        private static final Duration SESSION_LIFETIME = Duration.ofMinutes(3);

        public Instant handshake() {
            return at.minusMillis(report.handshakeMillis());
        }

        private boolean isLive(Instant now) {
            return handshake().plus(SESSION_LIFETIME).isAfter(now);
        }

        private static DeviceSession newer(DeviceSession a, DeviceSession b) {
            boolean isNewer = a.gateway.equals(b.gateway)
                    ? b.at.isAfter(a.at)
                    : b.handshake().isAfter(a.handshake());
            return isNewer ? b : a;
        }
    }

    private final Map<NodeId, LastHeartbeat> heartbeats = new ConcurrentHashMap<>();
    private final Map<NodeId, LastHeartbeat> pendingGossip = new ConcurrentHashMap<>();
    private final Map<NodeId, TimedTunnelReports> pendingPairGossip = new ConcurrentHashMap<>();
    private final Map<NodeId, DeviceSession> deviceSessions = new ConcurrentHashMap<>();

    /** The entries of {@link #heartbeats} with {@link KeepaliveMode#IDLE}. In a large cluster, most have {@link KeepaliveMode#SPARSE}. */
    private final Map<NodeId, LastHeartbeat> idleHeartbeats = new ConcurrentHashMap<>();

    private final TunnelStatusTable pairs;

    private final Map<NodeId, Instant> missingSince = new ConcurrentHashMap<>();
    private final SilenceConfirmations confirmations;
    private final Timing timing;

    private final InstantSource clock;
    private final Instant startedAt;
    private volatile boolean receivedGossip;
    private volatile int clusterSize;
    private final OverloadWindow overloads = new OverloadWindow();
    private final OverloadWindow pauses = new OverloadWindow();
    private final ManagerLosses losses = new ManagerLosses();
    private final AtomicBoolean hasUnsharedOverload = new AtomicBoolean();
    private final AtomicBoolean hasUnsharedShedding = new AtomicBoolean();

    /** Creates a tracker. The clock must be monotonic, so that setting the time cannot mark nodes offline. */
    public NodePresenceTracker(InstantSource clock, Timing timing) {
        this.clock = clock;
        this.timing = timing;
        confirmations = new SilenceConfirmations(timing);
        startedAt = clock.instant();
        pairs = new TunnelStatusTable(timing);
    }

    public Timing timing() {
        return timing;
    }

    /** Returns the current time on the clock that all timestamps of this class use. */
    public Instant now() {
        return clock.instant();
    }

    /** Records a heartbeat without a source IP address. A manager uses this for its own heartbeats. */
    public void recordHeartbeat(NodeId node, Heartbeat heartbeat) {
        recordHeartbeat(node, null, heartbeat);
    }

    public void recordHeartbeat(NodeId node, @Nullable String from, Heartbeat heartbeat) {
        Instant now = clock.instant();
        LastHeartbeat merged = merge(node, new LastHeartbeat(now, now, null, from, heartbeat.withoutTunnels()));
        pendingGossip.put(node, merged);
        List<TunnelStatus> reports = heartbeat.tunnels();
        if (reports != null && !reports.isEmpty()) {
            recordPairs(node, now, reports);
            pendingPairGossip.put(node, new TimedTunnelReports(now, reports));
        }
    }

    private void recordPairs(NodeId node, Instant at, List<TunnelStatus> reports) {
        pairs.replace(node, at, reports, this::isKnown);
    }

    /** Records evidence other than a heartbeat that a node is alive. {@code age} is the age of that evidence. */
    public void confirmAlive(NodeId node, Duration age) {
        Instant at = clock.instant().minus(age);
        LastHeartbeat renewed = heartbeats.computeIfPresent(
                node,
                (id, last) -> mergeAndIndex(
                        id, last, new LastHeartbeat(at, at, null, last.remoteAddress(), last.heartbeatAsOf(at))));
        if (renewed != null) {
            pendingGossip.put(node, renewed);
        }
    }

    private boolean isKnown(NodeId node) {
        return heartbeats.containsKey(node) || missingSince.containsKey(node);
    }

    /** Returns the reports on a node's tunnels that are not idle. Sorted by peer ID; handshake ages are as of now. */
    public List<TunnelStatus> pairs(NodeId node) {
        boolean idle =
                last(node).filter(last -> last.heartbeat().hasOnlyIdleTunnels()).isPresent();
        return idle ? List.of() : pairs.reportsOf(node, clock.instant());
    }

    /**
     * Waits longer for the silent nodes if this one returns after its deadline. After a restart, that shows that nodes are
     * still reconnecting, even if no handshake has to wait. Each node counts once, so none can hide failures for long.
     */
    private void recordFirstHeartbeat(Instant deadline) {
        Instant now = clock.instant();
        if (now.isAfter(deadline) && overloads.covers(deadline, now)) {
            extendOverload(now, /* shedding= */ false);
        }
    }

    /** Waits longer for the other nodes of a failed manager if this one returns after its deadline. */
    private void recordReturn(NodeId node, LastHeartbeat last) {
        losses.windowOf(node, last).ifPresent(window -> {
            Instant now = clock.instant();
            Instant deadline = last.at().plus(deadline(node));
            if (now.isAfter(deadline) && window.covers(deadline, now)) {
                window.extend(now, now.plus(reconnectTime()));
            }
        });
    }

    private LastHeartbeat merge(NodeId node, LastHeartbeat latest) {
        last(node).filter(last -> latest.at().isAfter(last.at())).ifPresent(last -> recordReturn(node, last));
        Instant missing = missingSince.remove(node);
        if (missing != null) {
            recordFirstHeartbeat(missing.plus(deadline(node)));
        }
        if (latest.heartbeat().hasOnlyIdleTunnels()) {
            pairs.clear(node, latest.at());
        }
        Heartbeat.ForwardingReport carrying = latest.heartbeat().forwarding();
        if (carrying != null) {
            for (AgentlessDeviceStatus report : carrying.devices()) {
                deviceSessions.merge(
                        report.device(), new DeviceSession(node, latest.at(), report), DeviceSession::newer);
            }
        }
        return Objects.requireNonNull(heartbeats.compute(node, (id, last) -> mergeAndIndex(id, last, latest)));
    }

    /** Must run while the node's entry in {@link #heartbeats} is being computed, so that the index gets the same value. */
    private LastHeartbeat mergeAndIndex(NodeId node, @Nullable LastHeartbeat last, LastHeartbeat latest) {
        LastHeartbeat merged = last == null ? latest : LastHeartbeat.merged(last, latest, timing);
        if (merged.heartbeat().keepaliveMode() == KeepaliveMode.IDLE) {
            idleHeartbeats.put(node, merged);
        } else {
            idleHeartbeats.remove(node);
        }
        return merged;
    }

    public Optional<DeviceSession> deviceSession(NodeId device) {
        return Optional.ofNullable(deviceSessions.get(device));
    }

    /** Returns a device's session, unless it has expired. */
    public Optional<DeviceSession> liveSession(NodeId device) {
        return deviceSession(device).filter(session -> session.isLive(clock.instant()));
    }

    public Optional<LastHeartbeat> last(NodeId node) {
        return Optional.ofNullable(heartbeats.get(node));
    }

    /**
     * Returns whether a node is online, suspect or offline. A node without any heartbeat is suspect until the offline
     * timeout elapses, so that neither a manager restart nor a recent join marks it offline.
     */
    public Status status(NodeId node) {
        boolean seen = heartbeats.containsKey(node);
        Duration silence = silence(node);
        if (isOffline(node)) {
            return Status.OFFLINE;
        }
        return seen && silence.compareTo(suspectAfter(node)) < 0 ? Status.ONLINE : Status.SUSPECT;
    }

    /** Returns the silence after which a node is suspect. */
    public Duration suspectAfter(NodeId node) {
        return last(node).filter(LastHeartbeat::isSparse).isPresent()
                ? timing.suspectAfter().plus(timing.sparseProbeInterval())
                : timing.suspectAfter();
    }

    /** Like {@link #status(NodeId)}, for a node that may be a device. */
    public Status status(Node node) {
        if (node.isDevice()) {
            return liveSession(node.id()).isPresent() ? Status.ONLINE : Status.OFFLINE;
        }
        return status(node.id());
    }

    /** Returns whether a node runs a WireGuard tunnel. This is assumed until its first heartbeat. */
    public boolean hasTunnel(NodeId node) {
        return last(node)
                .filter(last -> last.heartbeat().backend().equals(Heartbeat.NO_TUNNEL))
                .isEmpty();
    }

    /** Returns why a node cannot pass traffic, by its own report. It is then offline although it sends heartbeats. */
    public Optional<String> tunnelDownReason(NodeId node) {
        return last(node).flatMap(last -> last.heartbeat().tunnelDownReason());
    }

    /** Returns whether the status of a node that has an agent is {@link Status#OFFLINE}. */
    public boolean isOffline(NodeId node) {
        return isSilent(node) || tunnelDownReason(node).isPresent();
    }

    /** Returns whether a node is offline because it has missed its deadline, so that its agent is presumably gone. */
    public boolean isSilent(NodeId node) {
        Instant now = clock.instant();
        Instant since = silentSince(node);
        // No deadline is shorter, and most nodes pass this cheaper test.
        if (now.isBefore(since.plus(timing.failoverAfter()))) {
            return false;
        }
        Instant deadline = since.plus(deadline(node));
        if (now.isBefore(deadline)) {
            return false;
        }
        // A needless failover does less harm than a late one, so an overload does not delay it.
        boolean canFailOver =
                last(node).filter(last -> last.heartbeat().canFailOver()).isPresent();
        boolean isExcused = pauses.covers(deadline, now) || (!canFailOver && mayBeReconnecting(node, deadline, now));
        return !isExcused || !now.isBefore(since.plus(Timing.maxExcusedSilence(clusterSize)));
    }

    private boolean mayBeReconnecting(NodeId node, Instant deadline, Instant now) {
        return overloads.covers(deadline, now)
                || last(node)
                        .flatMap(last -> losses.windowOf(node, last))
                        .filter(window -> window.covers(deadline, now))
                        .isPresent();
    }

    /** Returns whether a continuing overload may still explain why a node is silent, so that it must not be removed. */
    public boolean mayBeShed(NodeId node) {
        return silence(node).compareTo(OverloadWindow.MAX_SILENCE_BEFORE_REMOVAL) < 0
                && overloads.covers(silentSince(node).plus(timing.longestDeadline(clusterSize)), clock.instant());
    }

    /** Returns whether another node may take this one's place. That is final, so a failover deadline is too short. */
    public boolean isReplaceable(NodeId node) {
        return isSilent(node)
                && silence(node).compareTo(timing.offlineAfter().plus(Timing.slack(clusterSize))) >= 0
                && !mayBeShed(node);
    }

    /** Records that this manager delays or sheds new connections. The other managers learn of it by gossip. */
    public void recordOverload(boolean shedding) {
        extendOverload(clock.instant(), shedding);
        hasUnsharedShedding.compareAndSet(false, shedding);
        hasUnsharedOverload.set(true);
    }

    /**
     * Gives the nodes the time to reconnect for which they back off if all managers have been down. If only this one was down,
     * the others tell it which nodes it had, and it waits for those as they do.
     *
     * @param self the Raft member ID of this manager
     */
    public void recordStart(String self, int nodes) {
        clusterSize = nodes;
        Instant now = clock.instant();
        overloads.extend(
                startedAt.plus(timing.offlineAfter()),
                now.plus(timing.offlineAfter()).plus(Timing.reconnectSpread(clusterSize)));
        recordManagerLoss(self, now.minus(Timing.maxExcusedSilence(clusterSize)));
    }

    /**
     * Gives the nodes of a manager that has failed the time to reconnect to the others. The deadlines of a small cluster
     * already allow for that, but thousands of nodes spread their attempts over a longer time.
     *
     * @param manager its Raft member ID
     */
    public void recordManagerLoss(String manager) {
        recordManagerLoss(manager, clock.instant());
    }

    private void recordManagerLoss(String manager, Instant earliestDeadline) {
        if (clusterSize >= Timing.LARGE_CLUSTER) {
            Instant now = clock.instant();
            Instant until = now.plus(timing.longestDeadline(clusterSize)).plus(reconnectTime());
            losses.record(manager, now, earliestDeadline, until);
        }
    }

    /** Returns the time in which a node that no manager has refused reconnects and sends a heartbeat. */
    private Duration reconnectTime() {
        return Timing.reconnectSpread(clusterSize).plus(timing.heartbeatInterval());
    }

    /** Extends the deadlines by the {@link Timing#slack} with which the agents wait for their manager. */
    public void setClusterSize(int nodes) {
        clusterSize = nodes;
    }

    private void extendOverload(Instant now, boolean shedding) {
        Duration backoff = shedding ? Timing.maxRetryDelay(clusterSize).plus(timing.offlineAfter()) : reconnectTime();
        overloads.extend(now, now.plus(backoff));
    }

    /** Records that this manager has not run for a while, so that signs of life may still be waiting for it. */
    public void recordPause(Duration pause) {
        Instant now = clock.instant();
        pauses.extend(now.minus(pause), now.plus(timing.heartbeatInterval()));
        // Agents that have lost their streams meanwhile are backing off.
        overloads.extend(now.minus(pause), now.plus(reconnectTime()));
    }

    /**
     * Returns how long a node may go without a sign of life. That is the time that it needs to get one to all managers
     * even if its own manager fails, so it depends on how often the node reports. An idle node gets one probe interval more
     * unless the other managers have confirmed its silence, because one of them may have failed to share an answer.
     */
    public Duration deadline(NodeId node) {
        LastHeartbeat last = heartbeats.get(node);
        if (last == null) {
            return clusterSize < Timing.LARGE_CLUSTER
                    ? timing.offlineAfter().plus(Timing.slack(clusterSize))
                    : timing.longestDeadline(clusterSize);
        }
        if (last.heartbeat().canFailOver()) {
            return timing.failoverAfter();
        }
        if (last.isSparse()) {
            return Timing.slack(clusterSize).plus(timing.sparseOfflineAfter());
        }
        return Timing.slack(clusterSize)
                .plus(mayMissAnswer(node, last) ? timing.maxOfflineAfter() : timing.offlineAfter());
    }

    /** Returns whether an answer may have been lost by another manager, or by this one before it restarted. */
    private boolean mayMissAnswer(NodeId node, LastHeartbeat last) {
        return last.heartbeat().hasOnlyIdleTunnels()
                && (last.at().isBefore(startedAt) || !confirmations.isConfirmed(node, last.at()));
    }

    /**
     * Returns the time of a node's last heartbeat. If there was none, returns when this method was first called for the
     * node.
     */
    public Instant silentSince(NodeId node) {
        LastHeartbeat last = heartbeats.get(node);
        return last == null ? missingSince.computeIfAbsent(node, id -> clock.instant()) : last.at();
    }

    /**
     * Returns the time since a node's last heartbeat. If there was none, counts from when this manager began tracking
     * the node.
     */
    public Duration silence(NodeId node) {
        return Duration.between(silentSince(node), clock.instant());
    }

    public void retain(Predicate<NodeId> isMember) {
        Set<NodeId> departed = Stream.of(heartbeats.keySet(), missingSince.keySet(), deviceSessions.keySet())
                .flatMap(Set::stream)
                .filter(isMember.negate())
                .collect(Collectors.toSet());
        if (!departed.isEmpty()) {
            Stream.of(heartbeats, idleHeartbeats, pendingGossip, missingSince, pendingPairGossip, deviceSessions)
                    .forEach(table -> table.keySet().removeAll(departed));
            pairs.removeAll(departed);
        }
        confirmations.expire(clock.instant());
        losses.expire(clock.instant());
    }

    /**
     * Forwards newly received node heartbeats to the other managers. A newly started manager also requests all
     * heartbeats that the others know. It also reports the idle nodes that are suspect.
     */
    public void gossip(ReplicatedLog log) {
        Instant now = clock.instant();
        if (!receivedGossip && Duration.between(startedAt, now).compareTo(timing.offlineAfter()) < 0) {
            PresenceGossip.requestHeartbeats(log);
        }
        if (hasUnsharedOverload.getAndSet(false)) {
            PresenceGossip.sendOverload(log, hasUnsharedShedding.getAndSet(false));
        }
        PresenceGossip.sendHeartbeats(log, drain(pendingGossip, (node, last) -> toGossip(node, last, now)));
        PresenceGossip.sendTunnelReports(
                log, drain(pendingPairGossip, (node, reports) -> toGossip(node, reports, now)));
        PresenceGossip.sendSuspects(log, idleSuspects(now).iterator());
    }

    /** Returns an iterator that removes each pending value when it reaches it. */
    private static <V, E> Iterator<E> drain(Map<NodeId, V> pending, BiFunction<NodeId, V, E> toEntry) {
        return List.copyOf(pending.keySet()).stream()
                .flatMap(node -> Stream.ofNullable(pending.remove(node)).map(value -> toEntry.apply(node, value)))
                .iterator();
    }

    private static HeartbeatEntry toGossip(NodeId node, LastHeartbeat last, Instant now) {
        long ageMillis = Duration.between(last.at(), now).toMillis();
        long runMillis = Duration.between(last.since(), last.at()).toMillis();
        return new HeartbeatEntry(
                node, ageMillis, runMillis, last.receivedBy(), last.remoteAddress(), last.heartbeat());
    }

    private static TunnelReportEntry toGossip(NodeId node, TimedTunnelReports reports, Instant now) {
        return new TunnelReportEntry(node, Duration.between(reports.at(), now).toMillis(), reports.tunnels());
    }

    /** Omits nodes whose last heartbeat predates this process. The previous one may have received a later one. */
    private List<NodeId> idleSuspects(Instant now) {
        Instant from = Collections.max(List.of(now.minus(timing.offlineAfter()), startedAt));
        Instant until = now.minus(timing.suspectAfter());
        List<NodeId> suspects = new ArrayList<>();
        idleHeartbeats.forEach((node, last) -> {
            if (last.at().isAfter(from) && !last.at().isAfter(until)) {
                suspects.add(node);
            }
        });
        return suspects;
    }

    /** Merges a datagram from another manager. Drops it if it is malformed. */
    public void onGossip(String sender, byte[] bytes) {
        Instant now = clock.instant();
        confirmations.recordActivity(sender, now);
        PresenceGossip.Datagram datagram = PresenceGossip.decode(bytes).orElse(null);
        if (datagram instanceof PresenceGossip.Heartbeats batch) {
            onHeartbeats(sender, batch.heartbeats(), now);
        } else if (datagram instanceof PresenceGossip.TunnelReports batch) {
            for (TunnelReportEntry entry : batch.tunnels()) {
                if (isKnown(entry.node())) {
                    recordPairs(entry.node(), now.minusMillis(Math.max(0, entry.ageMillis())), entry.tunnels());
                }
            }
        } else if (datagram instanceof PresenceGossip.Overload overload) {
            extendOverload(now, overload.shedding());
        } else if (datagram instanceof PresenceGossip.Suspects batch) {
            batch.suspects().stream()
                    .filter(this::isKnown)
                    .forEach(node -> confirmations.recordSuspicion(sender, node, now));
        }
    }

    private void onHeartbeats(String sender, List<HeartbeatEntry> entries, Instant now) {
        if (entries.isEmpty()) {
            pendingGossip.putAll(heartbeats);
            return;
        }
        receivedGossip = true;
        for (HeartbeatEntry entry : entries) {
            Instant at = now.minusMillis(Math.max(0, entry.ageMillis()));
            Instant since = at.minusMillis(Math.max(0, entry.onlineMillis()));
            String by = entry.receivedBy() == null ? sender : entry.receivedBy();
            var unused =
                    merge(entry.node(), new LastHeartbeat(at, since, by, entry.remoteAddress(), entry.heartbeat()));
        }
    }
}
