package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects a node identity that is in use on two hosts because its host or data directory was cloned. Heartbeats then
 * alternate between two agent processes, whereas after a restart the old process stays silent. Thread-safe.
 */
final class ClonedNodeDetector {
    private static final Logger LOGGER = System.getLogger(ClonedNodeDetector.class.getName());

    /** An agent process that has sent a heartbeat, and when the lease that it got runs out. */
    private record AgentProcess(String instanceId, String address, Instant leaseEnd) {}

    /** The last two processes that used a node's identity, and whether they have run at the same time. */
    private record History(AgentProcess latest, @Nullable AgentProcess previous, boolean hasAlternated) {
        History followedBy(AgentProcess next, Instant now) {
            if (latest.instanceId().equals(next.instanceId())) {
                return new History(next, previous, hasAlternated);
            }
            boolean hasReturned = previous != null
                    && previous.instanceId().equals(next.instanceId())
                    && now.isBefore(previous.leaseEnd());
            return new History(next, latest, hasReturned);
        }
    }

    private final Map<NodeId, History> histories = new ConcurrentHashMap<>();

    /** Records a node's heartbeat, which must be newer than those before it. */
    void onHeartbeat(NodeId node, NodePresenceTracker.Sender sender, Instant at, Lease lease) {
        String instanceId = sender.instanceId();
        if (instanceId == null) {
            return;
        }
        boolean wasDetected = warningFor(node, at).isPresent();
        var process = new AgentProcess(instanceId, sender.address(), at.plus(lease.ttl()));
        histories.merge(node, new History(process, null, false), (history, first) -> history.followedBy(process, at));
        if (!wasDetected) {
            warningFor(node, at).ifPresent(warning -> LOGGER.log(Level.WARNING, "Node {0} {1}", node, warning));
        }
    }

    /** Returns a one-line warning with the remedy while two processes hold the node's lease. */
    Optional<String> warningFor(NodeId node, Instant now) {
        History history = histories.get(node);
        AgentProcess other = history == null || !history.hasAlternated() ? null : history.previous();
        if (history == null || other == null || !now.isBefore(other.leaseEnd())) {
            return Optional.empty();
        }
        String addresses =
                Stream.of(history.latest().address(), other.address()).sorted().collect(Collectors.joining(" and "));
        return Optional.of(Heartbeat.CLONED_PREFIX + ", " + addresses
                + ", probably because its host was cloned: on the clone,"
                + " delete the node's data directory and join again");
    }

    void removeAll(Set<NodeId> departed) {
        histories.keySet().removeAll(departed);
    }
}
