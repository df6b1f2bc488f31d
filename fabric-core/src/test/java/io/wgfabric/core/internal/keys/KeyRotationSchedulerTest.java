package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.keys.KeyRotationScheduler.MAX_BATCH_SIZE;
import static io.wgfabric.core.internal.keys.KeyRotationScheduler.NODES_PER_ROTATION;
import static io.wgfabric.core.internal.keys.KeyRotationScheduler.RETRY_DELAY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.mesh.MeshCommands.SetPresharedKeys;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyRotationSchedulerTest {
    private static final Duration MONTH = Duration.ofDays(30);
    private static final int NODES = NODES_PER_ROTATION * 2;
    private static final int BATCH_SIZE = 3;

    private final TestStateMachine commands = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final NodePresenceTracker presence = new NodePresenceTracker(() -> TestStateMachine.START);
    private final KeyRotationScheduler scheduler = new KeyRotationScheduler();

    @BeforeEach
    void joinNodesSequentially() {
        TokenId token = commands.token(1, NodeRole.PEER, 0);
        for (long node = NODES; node >= 1; node--) {
            commands.now = commands.now.plusSeconds(1);
            commands.join(token, node).orThrow();
            presence.recordHeartbeat(
                    NodeId.of(node),
                    Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                            .build());
        }
        commands.commit(new SetMeshSettings(MeshSettings.DEFAULT.withRotateEvery(MONTH)));
    }

    private List<NodeId> due(Instant now) {
        return scheduler.due(new ReplicatedStateView(commands.state), presence, now).stream()
                .map(Node::id)
                .toList();
    }

    @Test
    void rotatesOldestKeysFirstInBatches() {
        Instant firstDue = commands.node(NODES).keysValidSince().plus(MONTH);
        assertEquals(List.of(), due(firstDue.minusMillis(1)));
        assertEquals(List.of(NodeId.of(NODES)), due(firstDue));
        List<NodeId> later = due(firstDue.plus(MONTH));
        assertEquals(BATCH_SIZE, later.size());
        assertEquals(NodeId.of(NODES), later.get(0));
    }

    @Test
    void batchSizeGrowsWithMeshUpToLimit() {
        assertEquals(1, KeyRotationScheduler.batchSize(1));
        assertEquals(1, KeyRotationScheduler.batchSize(NODES_PER_ROTATION - 1));
        assertEquals(2, KeyRotationScheduler.batchSize(NODES_PER_ROTATION));
        assertEquals(MAX_BATCH_SIZE, KeyRotationScheduler.batchSize(NODES_PER_ROTATION * MAX_BATCH_SIZE));
        assertEquals(MAX_BATCH_SIZE, KeyRotationScheduler.batchSize(3_000));
    }

    @Test
    void selectsNothingWhileRotationIsInProgress() {
        Instant now = commands.now.plus(MONTH).plus(MONTH);
        commands.commit(new RotateNodeKey(NodeId.of(1)));
        assertEquals(List.of(), due(now));
    }

    @Test
    void skipsOfflineAndQuarantinedNodes() {
        Instant now = commands.node(NODES).keysValidSince().plus(MONTH);
        presence.retain(node -> !node.equals(NodeId.of(NODES)));
        assertEquals(List.of(), due(now));
        presence.recordHeartbeat(
                NodeId.of(NODES),
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build());
        commands.commit(new QuarantineNode(NodeId.of(NODES), "lost"));
        assertEquals(List.of(), due(now));
    }

    @Test
    void skipsNodesWithoutTunnel() {
        Instant now = commands.node(NODES).keysValidSince().plus(MONTH);
        presence.retain(node -> !node.equals(NodeId.of(NODES)));
        presence.recordHeartbeat(
                NodeId.of(NODES),
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", Heartbeat.NO_TUNNEL)
                        .build());
        assertEquals(List.of(), due(now));
    }

    @Test
    void retriesAbortedRotationAfterDelay() {
        Instant now = commands.node(NODES).keysValidSince().plus(MONTH);
        scheduler.recordAttempt(new ReplicatedStateView(commands.state), NodeId.of(NODES), now);
        assertFalse(due(now.plus(RETRY_DELAY).minusMillis(1)).contains(NodeId.of(NODES)));
        assertEquals(NodeId.of(NODES), due(now.plus(RETRY_DELAY)).get(0));
    }

    /** Verifies that a new PSK version makes a key rotation due immediately. Any retry delay is ignored. */
    @Test
    void newPskGenerationMakesKeysDueImmediately() {
        commands.commit(new SetMeshSettings(MeshSettings.DEFAULT));
        scheduler.recordAttempt(new ReplicatedStateView(commands.state), NodeId.of(NODES), commands.now);
        commands.commit(new SetPresharedKeys(1, 1, Bytes.of(new byte[61])));
        List<NodeId> due = due(commands.now);
        assertEquals(BATCH_SIZE, due.size());
        assertEquals(NodeId.of(NODES), due.get(0));
        scheduler.recordAttempt(new ReplicatedStateView(commands.state), NodeId.of(NODES), commands.now);
        assertFalse(due(commands.now).contains(NodeId.of(NODES)));
        commands.commit(new SetPresharedKeys(1, 0, null));
        assertEquals(List.of(), due(commands.now));
    }

    @Test
    void selectsNothingWithoutRotationInterval() {
        commands.commit(new SetMeshSettings(MeshSettings.DEFAULT));
        assertEquals(List.of(), due(commands.now.plus(Duration.ofDays(3650))));
    }
}
