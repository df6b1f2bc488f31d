package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeTableTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    NodeTableTest() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        List.of(1, 2, 3).forEach(node -> machine.join(token, node).orThrow());
    }

    @Test
    void listsOnlyTheChangedNodes() {
        NodeTable earlier = NodeTable.of(List.of(machine.node(1), machine.node(2)));
        NodeTable later = earlier.minus(machine.node(2)).plus(machine.node(3));

        assertEquals(Set.of(NodeId.of(2), NodeId.of(3)), Set.copyOf(later.changedSince(earlier)));
        assertEquals(List.of(), later.changedSince(later));
    }

    @Test
    void findsARemovalAfterASnapshotOrManyChanges() {
        NodeTable earlier = NodeTable.of(List.of(machine.node(1), machine.node(2)));
        NodeTable restored = NodeTable.of(List.of(machine.node(1)));
        assertTrue(restored.changedSince(earlier).contains(NodeId.of(2)));

        NodeTable later = earlier.minus(machine.node(2));
        for (int change = 0; change < 3_000; change++) {
            later = later.plus(machine.node(1));
            assertTrue(later.changedSince(earlier).contains(NodeId.of(2)));
        }
        assertEquals(restored, later);
    }
}
