package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects nodes whose netmap differs (has drifted) from the replicated state. A compromised manager can sign arbitrary
 * netmaps or withhold genuine ones, so every manager checks the digest that nodes report in their heartbeats. Direct
 * heartbeats are tracked separately from those gossiped by other managers, which may lie. Thread-safe.
 */
public final class OutdatedNetmapDetector {
    /** How long a rejected netmap counts as recent. */
    public static final Duration REJECTION_WINDOW = Duration.ofMinutes(10);

    /** How long a node's own report of a wrong netmap outweighs what other managers relay. */
    static final Duration DIRECT_REPORT_LIFETIME = Duration.ofMinutes(10);

    private static final Logger LOGGER = System.getLogger(OutdatedNetmapDetector.class.getName());

    /** The origin of a heartbeat. {@code direct} is false if another manager relayed the heartbeat. */
    private record ReportSource(NodeId node, boolean direct) {}

    /** A difference between a node's netmap and the expected one. It is reported once it has persisted. */
    private record Mismatch(Instant since, Instant trustedUntil, String description, boolean reported) {}

    private record PublishedVersion(StateVersion version, Instant since) {}

    /** The recently published versions of one node's netmap. Thread-safe. */
    private final class VersionHistory {
        /** Recent netmap versions, oldest first. Every node should have the first one by now. */
        private final Deque<PublishedVersion> versions = new ArrayDeque<>();

        /** Returns the netmap version that every node should have received by now. */
        synchronized StateVersion expectedVersion(StateVersion latest, Instant now) {
            PublishedVersion last = versions.peekLast();
            if (last == null || last.version().isBefore(latest)) {
                versions.addLast(new PublishedVersion(latest, now));
            }
            PublishedVersion oldest = versions.removeFirst();
            while (!versions.isEmpty()
                    && !versions.getFirst().since().plus(gracePeriod).isAfter(now)) {
                oldest = versions.removeFirst();
            }
            versions.addFirst(oldest);
            return oldest.since().plus(gracePeriod).isAfter(now) ? StateVersion.NONE : oldest.version();
        }
    }

    private final Map<ReportSource, Mismatch> mismatches = new ConcurrentHashMap<>();
    private final Map<NodeId, Long> rejectionTotals = new ConcurrentHashMap<>();
    private final Map<NodeId, Instant> lastRejections = new ConcurrentHashMap<>();
    private final LongAdder driftCount = new LongAdder();
    private final LongAdder rejectedCount = new LongAdder();

    private final Map<NodeId, VersionHistory> histories = new ConcurrentHashMap<>();
    private final Timing timing;
    private volatile Duration gracePeriod;

    public OutdatedNetmapDetector(Timing timing) {
        this.timing = timing;
        gracePeriod = timing.driftAfter();
    }

    /** Allows for the time that the nodes of a large cluster take to report a netmap. */
    public void setClusterSize(int nodes) {
        gracePeriod = timing.driftAfter().plus(timing.reportSpread(nodes));
    }

    /**
     * Checks whether a node's heartbeat reports the expected netmap.
     *
     * @param direct whether the heartbeat came directly from the node
     * @param published the netmap that this manager has signed for the node
     * @param stateVersion the state version up to which {@code published} is known to be current
     */
    public void onHeartbeat(
            NodeId node,
            Heartbeat heartbeat,
            boolean direct,
            PublishedNetmap published,
            StateVersion stateVersion,
            Instant now) {
        VersionHistory history = histories.computeIfAbsent(node, id -> new VersionHistory());
        StateVersion expected = history.expectedVersion(published.stateVersion(), now);
        ReportSource source = new ReportSource(node, direct);
        if (direct) {
            count(node, heartbeat.rejectedNetmaps(), now);
        }
        Bytes digest = heartbeat.digest();
        if (digest == null) {
            mismatches.remove(source);
            return;
        }
        StateVersion applied = new StateVersion(heartbeat.epoch(), heartbeat.applied());
        if (stateVersion.isBefore(applied)) {
            // This manager is behind the node and cannot check its netmap.
            return;
        }
        // Managers sample the state at different times, so the node may have the latest content under an earlier
        // revision.
        boolean sameEpoch = applied.epoch() == published.stateVersion().epoch();
        boolean upToDate = sameEpoch && digest.equals(published.digest());
        Optional<Bytes> expectedDigest =
                upToDate ? Optional.of(digest) : sameEpoch ? published.digestAt(applied.revision()) : Optional.empty();
        if (expectedDigest.isPresent() && !expectedDigest.get().equals(digest)) {
            recordMismatch(source, heartbeat, "its netmap at " + applied + " differs from this manager's", now);
        } else if (!upToDate && applied.isBefore(expected)) {
            recordMismatch(source, heartbeat, "its netmap is at " + applied + " but should be at " + expected, now);
        } else if (expectedDigest.isPresent()) {
            Mismatch resolved = mismatches.remove(source);
            if (resolved != null && resolved.reported()) {
                LOGGER.log(Level.INFO, "Netmap of node {0} matches the cluster state again", node);
            }
            // A node that has moved to another manager may not report to this one for hours.
            mismatches.computeIfPresent(
                    new ReportSource(node, true),
                    (key, mismatch) -> mismatch.trustedUntil().isAfter(now) ? mismatch : null);
        }
    }

    private void recordMismatch(ReportSource source, Heartbeat heartbeat, String description, Instant now) {
        // A sparsely probed node repeats its report only in its next turn.
        Instant trustedUntil = now.plus(DIRECT_REPORT_LIFETIME)
                .plus(heartbeat.keepaliveMode() == KeepaliveMode.SPARSE ? Timing.SPARSE_COPY_CYCLE : Duration.ZERO);
        Mismatch mismatch = mismatches.merge(
                source,
                new Mismatch(now, trustedUntil, description, false),
                (previous, ignored) -> new Mismatch(previous.since(), trustedUntil, description, previous.reported()));
        if (!mismatch.reported() && !mismatch.since().plus(gracePeriod).isAfter(now)) {
            mismatches.put(source, new Mismatch(mismatch.since(), trustedUntil, description, true));
            driftCount.increment();
            String message = "Node {0} has lacked the current network configuration for {2} s ({1});"
                    + " check for a connection problem or a compromised manager";
            LOGGER.log(Level.WARNING, message, source.node(), description, gracePeriod.toSeconds());
        }
    }

    private void count(NodeId node, long total, Instant now) {
        Long previous = rejectionTotals.put(node, total);
        long increase = previous == null || total < previous ? total : total - previous;
        rejectedCount.add(increase);
        if (increase > 0) {
            lastRejections.put(node, now);
        }
        if (increase > 0 && (previous == null || previous == 0 || total < previous)) {
            String message =
                    "Node {0} rejected {1} invalid configuration updates; check its agent log for signs of tampering";
            LOGGER.log(Level.WARNING, message, node, total);
        }
    }

    /** Describes how a node's netmap differs from the expected one. Null unless the difference has persisted. */
    public @Nullable String describe(NodeId node) {
        for (boolean direct : new boolean[] {true, false}) {
            Mismatch mismatch = mismatches.get(new ReportSource(node, direct));
            if (mismatch != null && mismatch.reported()) {
                return mismatch.description();
            }
        }
        return null;
    }

    /** Returns how often a node was found to have the wrong netmap. Only persistent mismatches count. */
    public long count() {
        return driftCount.sum();
    }

    /** Returns how many times nodes have rejected a netmap. Counts only reports sent to this manager. */
    public long rejectedCount() {
        return rejectedCount.sum();
    }

    /** Returns whether a node has reported a rejected netmap to this manager within {@link #REJECTION_WINDOW}. */
    public boolean hasRejectedRecently(NodeId node, Instant now) {
        Instant last = lastRejections.get(node);
        return last != null && last.plus(REJECTION_WINDOW).isAfter(now);
    }

    public void retain(Predicate<NodeId> isMember) {
        lastRejections.keySet().removeIf(node -> !isMember.test(node));
        mismatches.keySet().removeIf(source -> !isMember.test(source.node()));
        rejectionTotals.keySet().removeIf(node -> !isMember.test(node));
        histories.keySet().removeIf(node -> !isMember.test(node));
    }
}
