package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.Timing;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records which other managers have confirmed that an idle node is silent. Any manager that was active may have
 * received the answer to a probe and failed before sharing it. Times are on this manager's clock. Thread-safe.
 */
final class SilenceConfirmations {
    private record Suspicion(String manager, NodeId node) {}

    /** The period in which a manager has sent datagrams without a gap of {@link Timing#offlineAfter}. */
    private record Activity(Instant first, Instant last) {
        Activity followedBy(Activity next, Timing timing) {
            return next.first.isAfter(last.plus(timing.offlineAfter())) ? next : new Activity(first, next.last);
        }

        boolean isNear(Instant time, Timing timing) {
            return last.isAfter(time.minus(timing.offlineAfter())) && first.isBefore(time.plus(timing.offlineAfter()));
        }
    }

    /** The latest activity of the other managers, by Raft member ID. */
    private final Map<String, Activity> managers = new ConcurrentHashMap<>();

    /** When another manager last reported a node as suspect. */
    private final Map<Suspicion, Instant> suspicions = new ConcurrentHashMap<>();

    private final Timing timing;

    SilenceConfirmations(Timing timing) {
        this.timing = timing;
    }

    void recordActivity(String manager, Instant now) {
        managers.merge(manager, new Activity(now, now), (previous, next) -> previous.followedBy(next, timing));
    }

    void recordSuspicion(String manager, NodeId node, Instant now) {
        suspicions.put(new Suspicion(manager, node), now);
    }

    /** Returns whether every other manager that was active when the node fell silent has reported it as suspect. */
    boolean isConfirmed(NodeId node, Instant silentSince) {
        // An earlier report refers to an earlier silence.
        Instant nextProbe = silentSince.plus(timing.idleProbeInterval());
        return managers.entrySet().stream()
                .filter(manager -> manager.getValue().isNear(silentSince, timing))
                .map(Map.Entry::getKey)
                .filter(manager -> !manager.equals(node.text()))
                .map(manager -> suspicions.get(new Suspicion(manager, node)))
                .allMatch(reportedAt -> reportedAt != null && !reportedAt.isBefore(nextProbe));
    }

    /** Removes the records that are too old to affect any node's deadline. */
    void expire(Instant now) {
        Instant expiry = now.minus(timing.offlineAfter().multipliedBy(2).plus(timing.idleProbeInterval()));
        managers.values().removeIf(activity -> expiry.isAfter(activity.last()));
        suspicions.values().removeIf(expiry::isAfter);
    }
}
