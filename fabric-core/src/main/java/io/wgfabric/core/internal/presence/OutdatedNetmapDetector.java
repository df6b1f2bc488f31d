package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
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
 * Detects nodes whose netmap differs (has drifted) from the replicated state. Every manager checks the digest
 * that nodes report in their heartbeats. Thread-safe.
 */
public final class OutdatedNetmapDetector {
    /** How long a rejected netmap counts as recent. */
    public static final Duration REJECTION_WINDOW = Duration.ofMinutes(10);

    private static final Logger LOGGER = System.getLogger(OutdatedNetmapDetector.class.getName());

    /** A difference between a node's netmap and the expected one. It is reported once it has persisted. */
    private record Mismatch(Instant since, String description, boolean reported) {}

    private record PublishedVersion(StateVersion version, Instant since) {}

    /** The recently published versions of one node's netmap. Thread-safe. */
    private static final class VersionHistory {
        /** Recent netmap versions, oldest first. Every node should have the first one by now. */
        private final Deque<PublishedVersion> versions = new ArrayDeque<>();

        /** Returns the netmap version that every node should have received by now. */
        synchronized StateVersion expectedVersion(StateVersion latest, Duration gracePeriod, Instant now) {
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

    private final Map<NodeId, Mismatch> mismatches = new ConcurrentHashMap<>();
    private final Map<NodeId, Long> rejectionTotals = new ConcurrentHashMap<>();
    private final Map<NodeId, Instant> lastRejections = new ConcurrentHashMap<>();
    private final LongAdder driftCount = new LongAdder();
    private final LongAdder rejectedCount = new LongAdder();

    private final Map<NodeId, VersionHistory> histories = new ConcurrentHashMap<>();

    /**
     * Checks whether a node's heartbeat reports the expected netmap.
     *
     * @param gracePeriod how long the node may take to report a netmap, and how long a mismatch must last
     * @param published the netmap that this manager has signed for the node
     * @param stateVersion the state version up to which {@code published} is known to be current
     */
    public void onHeartbeat(
            NodeId node,
            Heartbeat heartbeat,
            Duration gracePeriod,
            PublishedNetmap published,
            StateVersion stateVersion,
            Instant now) {
        VersionHistory history = histories.computeIfAbsent(node, id -> new VersionHistory());
        StateVersion expected = history.expectedVersion(published.stateVersion(), gracePeriod, now);
        Bytes digest = heartbeat.digest();
        if (digest == null) {
            mismatches.remove(node);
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
            recordMismatch(node, gracePeriod, "its netmap at " + applied + " differs from this manager's", now);
        } else if (!upToDate && applied.isBefore(expected)) {
            recordMismatch(node, gracePeriod, "its netmap is at " + applied + " but should be at " + expected, now);
        } else if (expectedDigest.isPresent()) {
            Mismatch resolved = mismatches.remove(node);
            if (resolved != null && resolved.reported()) {
                LOGGER.log(Level.INFO, "Netmap of node {0} matches the cluster state again", node);
            }
        }
    }

    private void recordMismatch(NodeId node, Duration gracePeriod, String description, Instant now) {
        Mismatch mismatch = mismatches.merge(
                node,
                new Mismatch(now, description, false),
                (previous, ignored) -> new Mismatch(previous.since(), description, previous.reported()));
        if (!mismatch.reported() && !mismatch.since().plus(gracePeriod).isAfter(now)) {
            mismatches.put(node, new Mismatch(mismatch.since(), description, true));
            driftCount.increment();
            String message = "Node {0} has lacked the current network configuration for {2} s ({1});"
                    + " check for a connection problem or a compromised manager";
            LOGGER.log(Level.WARNING, message, node, description, gracePeriod.toSeconds());
        }
    }

    /** Records how many netmaps a node has rejected since its agent started. */
    public void recordRejections(NodeId node, long total, Instant now) {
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
        Mismatch mismatch = mismatches.get(node);
        return mismatch != null && mismatch.reported() ? mismatch.description() : null;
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
        mismatches.keySet().removeIf(node -> !isMember.test(node));
        rejectionTotals.keySet().removeIf(node -> !isMember.test(node));
        histories.keySet().removeIf(node -> !isMember.test(node));
    }
}
