package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class TombstoneTableTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/8");
    private TokenId token = machine.token(1, NodeRole.PEER, 0);

    private void joinAndRemove(long id) {
        machine.join(token, id).orThrow();
        machine.commit(new RemoveNode(NodeId.of(id), "broken"));
    }

    private boolean isRemoved(long id, Instant memberAt) {
        return new ReplicatedStateView(machine.state).isRemoved(NodeId.of(id), memberAt);
    }

    @Test
    void nodeWithoutATombstoneIsNotRemoved() {
        joinAndRemove(1);
        assertTrue(isRemoved(1, machine.now));
        assertFalse(isRemoved(2, machine.now.minus(Duration.ofDays(1))));
    }

    private List<NodeId> visibleTombstones() {
        return new ReplicatedStateView(machine.state)
                .removedNodes().stream().map(RemovedNode::id).toList();
    }

    @Test
    void tombstoneRecordsActorTimeAndReason() {
        machine.join(token, 1).orThrow();
        machine.now = machine.now.plusSeconds(5);
        Actor self = new Actor(Actor.Kind.PEER, NodeId.of(1).text(), "192.0.2.1");
        machine.commit(self, new RemoveNode(NodeId.of(1), "left"));
        RemovedNode removed =
                new ReplicatedStateView(machine.state).removedNode(NodeId.of(1)).orElseThrow();
        assertEquals(machine.now, removed.removed());
        assertEquals("left", removed.cause());
        assertEquals(self, removed.by());
        assertEquals("node1", removed.node().name().text());
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
    }

    @Test
    void evictsOldestTombstonesAtLimit() {
        for (int i = 1; i <= ClusterLimits.MAX_TOMBSTONES + 3; i++) {
            machine.now = machine.now.plusMillis(1);
            joinAndRemove(i);
        }
        List<NodeId> visibleTombstones = visibleTombstones();
        assertEquals(ClusterLimits.MAX_TOMBSTONES, visibleTombstones.size());
        assertEquals(NodeId.of(4), visibleTombstones.get(0));
        assertTrue(isRemoved(1, TestStateMachine.START), "the evicted tombstones must still count");
        assertFalse(isRemoved(9_999, machine.now), "a later node cannot be among them");
        assertEquals(NodeId.of(ClusterLimits.MAX_TOMBSTONES + 3L), visibleTombstones.get(visibleTombstones.size() - 1));
    }

    @Test
    void expiredTombstoneIsHiddenThenEvictedOnNextRemoval() {
        joinAndRemove(1);
        token = machine.token(2, NodeRole.PEER, 0);
        machine.join(token, 2).orThrow();
        machine.now = machine.now.plus(ClusterLimits.TOMBSTONE_RETENTION).minusMillis(1);
        Command update = new UpdateNode(NodeId.of(2), machine.node(2).endpoints(), null);
        machine.commit(update);
        assertEquals(List.of(NodeId.of(1)), visibleTombstones());
        machine.now = machine.now.plusMillis(1);
        machine.commit(update);
        assertEquals(List.of(), visibleTombstones());
        assertTrue(isRemoved(1, TestStateMachine.START));
        machine.now = machine.now.plusMillis(1);
        machine.commit(new RemoveNode(NodeId.of(2), "broken"));
        assertEquals(1, machine.state.removed().nodes().order().size());
        assertTrue(isRemoved(1, TestStateMachine.START));
    }

    @Test
    void rejoiningDeletesTombstone() {
        joinAndRemove(1);
        machine.join(token, 1).orThrow();
        assertTrue(
                new ReplicatedStateView(machine.state).removedNode(NodeId.of(1)).isEmpty());
    }
}
