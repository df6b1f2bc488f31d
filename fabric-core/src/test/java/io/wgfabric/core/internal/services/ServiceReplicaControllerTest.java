package io.wgfabric.core.internal.services;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatBuilder;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the leader turns heartbeats into the replicas of a service. */
class ServiceReplicaControllerTest {
    private static final NodeId NODE = NodeId.of(1);
    private static final NodeName ORDERS = new NodeName("orders");

    private Instant now = TestStateMachine.START;
    private final InstantSource clock = () -> now;

    @AutoClose
    private final FabricStateReplica fabric = ReplicaFactory.open(new InMemoryReplicatedLog(), clock);

    private NodePresenceTracker presence;
    private ServiceReplicaController controller;

    @BeforeEach
    void createService() {
        for (Command command : List.of(
                TestStateMachine.bootstrap("10.0.0.0/24"),
                TestStateMachine.createOwnedToken(1, null, null, "app"),
                TestStateMachine.joinNode(TokenId.of(1), 1, NodeRole.PEER),
                TestStateMachine.joinNode(TokenId.of(1), 2, NodeRole.PEER),
                new SetService(ORDERS, "app"))) {
            TestStateMachine.submitTo(fabric, TestStateMachine.SYSTEM, "r" + revision(), command);
        }
        startManager();
    }

    private void startManager() {
        presence = new NodePresenceTracker(clock);
        controller = new ServiceReplicaController(new CommandSubmitter(fabric, clock), presence);
    }

    private long revision() {
        return fabric.view().revision().number();
    }

    private static HeartbeatBuilder announcing(NodeName... services) {
        return Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").services(List.of(services));
    }

    private boolean isListedAfter(HeartbeatBuilder heartbeat) {
        now = now.plusMillis(1);
        presence.recordHeartbeat(NODE, null, heartbeat.build(), Lease.SHORT);
        return isListedAfter(Duration.ZERO);
    }

    private boolean isListedAfterSiblingReports() {
        presence.recordHeartbeat(NodeId.of(2), null, announcing(ORDERS).build(), Lease.SHORT);
        return isListedAfter(Duration.ZERO);
    }

    private boolean isListedAfter(Duration silence) {
        now = now.plus(silence);
        controller.reconcile(fabric.view());
        return fabric.view().node(NODE).orElseThrow().routing().services().contains(ORDERS);
    }

    @Test
    void listsANodeWhileItAnnouncesAndIsOnline() {
        assertFalse(isListedAfter(announcing()));
        assertTrue(isListedAfter(announcing(ORDERS)));
        assertTrue(isListedAfter(Duration.ofSeconds(5)));
        assertTrue(isListedAfterSiblingReports());
        assertFalse(isListedAfter(Duration.ofSeconds(1)));
        assertTrue(isListedAfter(announcing(ORDERS)));
        assertFalse(isListedAfter(announcing(ORDERS).failure("no interface")));
    }

    @Test
    void restartedManagerKeepsAReplicaUntilItsDeadline() {
        assertTrue(isListedAfter(announcing(ORDERS)));
        startManager();
        assertTrue(isListedAfter(Duration.ofHours(1)));
        assertTrue(isListedAfterSiblingReports());
        now = now.plus(Lease.INITIAL.ttl());
        assertFalse(isListedAfterSiblingReports());
    }

    @Test
    void replicasThatFallSilentTogetherStayListed() {
        assertTrue(isListedAfter(announcing(ORDERS)));
        now = now.plusSeconds(2);
        assertTrue(isListedAfterSiblingReports());

        for (int i = 0; i < 60; i++) {
            assertTrue(isListedAfter(Duration.ofSeconds(1)));
        }

        assertFalse(isListedAfterSiblingReports());
        assertFalse(isListedAfter(Duration.ofMinutes(1)), "a silent node is not added");
    }

    @Test
    void flappingNodeCausesFewCommandsAndIsNeverRemovedLate() {
        long before = revision();
        for (int i = 0; i < 100; i++) {
            assertEquals(i < ServiceReplicaController.ADDITION_BURST, isListedAfter(announcing(ORDERS, ORDERS)));
            assertFalse(isListedAfter(announcing(new NodeName("unknown"))));
        }
        assertEquals(2L * ServiceReplicaController.ADDITION_BURST, revision() - before);
        now = now.plus(ServiceReplicaController.ADDITION_INTERVAL).plusSeconds(1);
        assertTrue(isListedAfter(announcing(ORDERS)));
    }
}
