package io.wgfabric.core.state;

import static io.wgfabric.core.state.Commands.SYSTEM;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The changes that nodes make by themselves have an audit chain of their own, so that no node washes out what people
 * decided.
 */
class RoutineTest {
    private final Commands machine = Commands.bootstrapped("10.0.0.0/24");

    private void move(int to) {
        NodeId node = NodeId.of(5);
        Address address = Address.parse("192.0.2." + to % 250);
        machine.apply(
                        new Actor(Actor.Kind.PEER, node.text(), "192.0.2.1"),
                        new InternalCommand.UpdateNode(node, new NodeEndpoints(List.of(address), 51820, 51821), null))
                .orThrow();
    }

    @Test
    void nodeThatChangesWithoutEndPushesNoDecisionOut() {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(Levels.FAIR)).orThrow();
        machine.join(machine.token(4, Role.PEER, 1), 5).orThrow();
        List<AuditEntry> decided = List.copyOf(machine.state.auditEntries());

        for (int i = 0; i < Limits.MAX_ROUTINE_AUDIT_ENTRIES + 10; i++) {
            move(i);
        }

        assertEquals(decided, List.copyOf(machine.state.auditEntries()));
        assertEquals("join-node", decided.get(decided.size() - 1).action());
        AuditChain routine = machine.state.routine();
        assertEquals(Limits.MAX_ROUTINE_AUDIT_ENTRIES, routine.entries().size());
        assertEquals(Limits.MAX_ROUTINE_AUDIT_ENTRIES + 10, routine.count());
        assertTrue(routine.isWhole());
    }

    @Test
    void belowLevelFourThereIsOneChain() {
        machine.join(machine.token(4, Role.PEER, 1), 5).orThrow();
        move(1);

        assertEquals(
                "update-node",
                machine.state.audit().entries().lastEntry().getValue().action());
        assertEquals(0, machine.state.routine().count());
    }
}
