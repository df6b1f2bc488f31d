package io.wgfabric.core.internal.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClonedNodeDetectorTest {
    private static final NodeId NODE = NodeId.of(7);
    private static final Heartbeat HEARTBEAT =
            Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "0", "kernel").build();

    private Instant now = Instant.EPOCH;
    private final NodePresenceTracker manager = new NodePresenceTracker(() -> now);
    private final NodePresenceTracker otherManager = new NodePresenceTracker(() -> now);

    private void heartbeat(NodePresenceTracker receiver, @Nullable String instanceId, String address) {
        now = now.plusSeconds(5);
        receiver.recordHeartbeat(NODE, new NodePresenceTracker.Sender(address, instanceId), HEARTBEAT, Lease.INITIAL);
    }

    private void gossip() {
        otherManager.gossip(ReplicatedLogStub.create(datagram -> manager.onGossip("m2", datagram)));
    }

    @Test
    void restartOrAddressChangeIsNotAClone() {
        for (String instanceId : List.of("a", "a", "b", "b", "c")) {
            heartbeat(manager, instanceId, "10.0.0." + (int) instanceId.charAt(0));
            assertEquals(Optional.empty(), manager.cloneWarning(NODE), instanceId);
        }
        heartbeat(manager, null, "10.0.0.9");
        assertEquals(Optional.empty(), manager.cloneWarning(NODE));
    }

    @Test
    void lateGossipOfARestartedAgentIsNotAClone() {
        heartbeat(manager, "a", "10.0.0.5");
        heartbeat(otherManager, "a", "10.0.0.5");
        heartbeat(manager, "b", "10.0.0.5");
        gossip();

        assertEquals(Optional.empty(), manager.cloneWarning(NODE));
    }

    @Test
    void reportsAgentsThatUseDifferentManagersUntilOneStops() {
        heartbeat(manager, "a", "10.0.0.5");
        heartbeat(otherManager, "b", "10.0.0.9");
        gossip();
        heartbeat(manager, "a", "10.0.0.5");

        String warning = manager.cloneWarning(NODE).orElseThrow();
        assertTrue(warning.startsWith("runs in two places, 10.0.0.5 and 10.0.0.9, "), warning);
        heartbeat(manager, "b", "10.0.0.9");
        assertEquals(Optional.of(warning), manager.cloneWarning(NODE), "the order of the agents must not matter");

        for (int i = 0; i < 4; i++) {
            heartbeat(manager, "b", "10.0.0.9");
        }
        assertEquals(Optional.empty(), manager.cloneWarning(NODE));
    }
}
