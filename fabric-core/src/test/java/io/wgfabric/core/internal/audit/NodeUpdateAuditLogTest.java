package io.wgfabric.core.internal.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a node's updates to its own record cannot evict administrative entries from the audit log. */
class NodeUpdateAuditLogTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private void changeEndpoint(int index) {
        NodeId node = NodeId.of(5);
        Address address = Address.parse("192.0.2." + index % 250);
        machine.commit(
                new Actor(Actor.Kind.PEER, node.text(), "192.0.2.1"),
                new UpdateNode(node, new NodeEndpoints(List.of(address), 51820, 51821), null));
    }

    @Test
    void frequentNodeUpdatesDoNotEvictAdministrativeEntries() {
        machine.join(machine.token(4, NodeRole.PEER, 1), 5).orThrow();
        List<AuditEntry> adminEntries = List.copyOf(machine.state.auditEntries());

        for (int i = 0; i < ClusterLimits.MAX_ROUTINE_AUDIT_ENTRIES + 10; i++) {
            changeEndpoint(i);
        }

        assertEquals(adminEntries, List.copyOf(machine.state.auditEntries()));
        assertEquals("join-node", adminEntries.get(adminEntries.size() - 1).action());
        AuditLogHashChain routine = machine.state.nodeAudit();
        assertEquals(ClusterLimits.MAX_ROUTINE_AUDIT_ENTRIES, routine.entries().size());
        assertEquals(ClusterLimits.MAX_ROUTINE_AUDIT_ENTRIES + 10, routine.count());
        assertTrue(routine.isIntact());
    }
}
