package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.protocol.internal.Timing;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects a node identity that is in use on two hosts because its host or data directory was cloned. Heartbeats then
 * alternate between two agent processes, whereas after a restart the old process stays silent. Each manager detects
 * this independently; agents alternate between two managers, so one of them does. In a large cluster, clones
 * are detected only while they have traffic, because idle ones send too few heartbeats. Thread-safe.
 */
public final class ClonedNodeDetector {
    private static final Logger LOGGER = System.getLogger(ClonedNodeDetector.class.getName());

    /** Long enough to span two of the copies that an idle agent sends to its second manager. */
    private final long windowNanos;

    private final Map<NodeId, RecentAgentProcesses> histories = new ConcurrentHashMap<>();
    private final LongSupplier ticker;

    /** The most recent heartbeat of one agent process. */
    private record AgentHeartbeat(String instanceId, String address, long seenAt) {}

    /**
     * The last two agent processes that used the same node identity. {@code conflictAt} is when both were seen running
     * at once.
     */
    private record RecentAgentProcesses(
            AgentHeartbeat latest,
            @Nullable AgentHeartbeat previous,
            @Nullable Long conflictAt) {}

    private final AtomicLong lastCleanup = new AtomicLong();

    public ClonedNodeDetector(Timing timing) {
        this(System::nanoTime, timing);
    }

    ClonedNodeDetector(LongSupplier ticker, Timing timing) {
        windowNanos = timing.idleHeartbeatInterval()
                .plus(timing.heartbeatInterval().multipliedBy(4))
                .toNanos();
        this.ticker = ticker;
        lastCleanup.set(ticker.getAsLong());
    }

    void onHeartbeat(NodeId node, @Nullable String instanceId, String address) {
        if (instanceId != null) {
            boolean alreadyDetected = warningFor(node).isPresent();
            AgentHeartbeat sighting = new AgentHeartbeat(instanceId, address, ticker.getAsLong());
            histories.merge(
                    node,
                    new RecentAgentProcesses(sighting, null, null),
                    (history, initial) -> next(history, sighting));
            warningFor(node)
                    .filter(warning -> !alreadyDetected)
                    .ifPresent(warning -> LOGGER.log(Level.WARNING, "Node {0} {1}", node, warning));
            evictExpired(sighting.seenAt());
        }
    }

    private void evictExpired(long now) {
        long last = lastCleanup.get();
        if (now - last > windowNanos && lastCleanup.compareAndSet(last, now)) {
            histories.values().removeIf(history -> now - history.latest().seenAt() > windowNanos);
        }
    }

    private RecentAgentProcesses next(RecentAgentProcesses history, AgentHeartbeat sighting) {
        if (history.latest().instanceId().equals(sighting.instanceId())) {
            return new RecentAgentProcesses(sighting, history.previous(), history.conflictAt());
        }
        AgentHeartbeat previous = history.previous();
        boolean alternating = previous != null
                && previous.instanceId().equals(sighting.instanceId())
                && sighting.seenAt() - previous.seenAt() < windowNanos;
        return new RecentAgentProcesses(
                sighting, history.latest(), alternating ? Long.valueOf(sighting.seenAt()) : history.conflictAt());
    }

    /** Returns a one-line warning with the remedy if the node appears to be cloned. */
    Optional<String> warningFor(NodeId node) {
        RecentAgentProcesses history = histories.get(node);
        AgentHeartbeat other = history == null ? null : history.previous();
        Long conflictAt = history == null ? null : history.conflictAt();
        if (history == null || other == null || conflictAt == null || ticker.getAsLong() - conflictAt > windowNanos) {
            return Optional.empty();
        }
        String first = history.latest().address();
        String second = other.address();
        String addresses = first.compareTo(second) < 0 ? first + " and " + second : second + " and " + first;
        return Optional.of(NodeInfo.NodeStatus.CLONED_CAUSE_PREFIX + ", " + addresses
                + ", probably because its host was cloned: on the clone,"
                + " delete the node's data directory and join again");
    }
}
