package io.wgfabric.core.state;

import static io.wgfabric.core.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.replica.StateView;
import java.time.Duration;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NodeApprovalTest {
    private static final Actor OPERATOR = Actor.application("operator");

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final TokenId token = TokenId.of(1);

    private Outcome createApprovalToken(Role role) {
        return machine.apply(
                SYSTEM,
                new InternalCommand.CreateToken(
                        token, role, null, Duration.ofHours(1), 0, new TreeSet<>(), null, false, true, null));
    }

    private boolean isInNetmap(long node) {
        return Netmap.of(new StateView(machine.state))
                .orElseThrow()
                .member(NodeId.of(node))
                .isPresent();
    }

    private void joinPending() {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.LATEST))
                .orThrow();
        createApprovalToken(Role.PEER).orThrow();
        machine.join(token, 1).orThrow();
    }

    @Test
    void pendingNodeHasAddressButIsNotInNetmap() {
        joinPending();
        Node node = machine.node(1);
        assertTrue(node.isPending());
        assertEquals(1, node.addresses().size());
        assertEquals("pending approval", node.status().cause());
        assertFalse(isInNetmap(1));
        assertEquals(1, machine.token(token).used());
    }

    @Test
    void approvedNodeIsAddedToNetmap() {
        joinPending();
        machine.now = machine.now.plusSeconds(60);
        machine.apply(OPERATOR, new Command.ApproveNode(NodeId.of(1))).orThrow();
        Node node = machine.node(1);
        assertTrue(node.isActive());
        assertEquals(machine.now, node.status().since());
        assertEquals("approved", node.status().cause());
        assertEquals(OPERATOR, node.status().by());
        assertTrue(isInNetmap(1));
        assertEquals(Reason.NODE_WRONG_STATE, reasonOf(machine.apply(OPERATOR, new Command.ApproveNode(NodeId.of(1)))));
    }

    @Test
    void pendingNodeCannotApproveItself() {
        joinPending();
        Actor self = new Actor(Actor.Kind.PEER, NodeId.of(1).text(), "");
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(self, new Command.ApproveNode(NodeId.of(1)))));
        assertEquals(
                Reason.NOT_ALLOWED,
                reasonOf(machine.apply(
                        new Actor(Actor.Kind.TOKEN, token.text(), ""), new Command.ApproveNode(NodeId.of(1)))));
        assertEquals(Reason.NODE_WRONG_STATE, reasonOf(machine.apply(self, new Command.RotateNodeKey(NodeId.of(1)))));
        assertTrue(machine.node(1).isPending());
    }

    @Test
    void pendingNodeCanBeRemovedButNotQuarantinedOrReleased() {
        joinPending();
        assertEquals(
                Reason.NODE_WRONG_STATE,
                reasonOf(machine.apply(SYSTEM, new Command.QuarantineNode(NodeId.of(1), "odd"))));
        assertEquals(Reason.NODE_WRONG_STATE, reasonOf(machine.apply(SYSTEM, new Command.ReleaseNode(NodeId.of(1)))));
        machine.apply(SYSTEM, new Command.RemoveNode(NodeId.of(1), "unrecognized node"))
                .orThrow();
        assertEquals(Reason.NODE_UNKNOWN, reasonOf(machine.apply(SYSTEM, new Command.ApproveNode(NodeId.of(1)))));
    }

    @Test
    void cascadingRevocationQuarantinesPendingNodes() {
        joinPending();
        machine.apply(SYSTEM, new Command.RevokeToken(token, true)).orThrow();
        assertTrue(machine.node(1).isQuarantined());
        assertEquals(Reason.NODE_WRONG_STATE, reasonOf(machine.apply(SYSTEM, new Command.ApproveNode(NodeId.of(1)))));
    }

    @Test
    void managerTokenCannotRequireApproval() {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.LATEST))
                .orThrow();
        assertEquals(Reason.INVALID, reasonOf(createApprovalToken(Role.MGMT)));
    }

    @Test
    void approvalRequiresFeatureLevelTwo() {
        assertEquals(Reason.LEVEL_TOO_LOW, reasonOf(createApprovalToken(Role.PEER)));
    }

    @Test
    void falseApprovalFlagEqualsDefault() {
        InternalCommand.CreateToken defaultCommand = machine.createToken(1, Role.PEER, 1);
        assertEquals(
                defaultCommand,
                new InternalCommand.CreateToken(
                        defaultCommand.token(),
                        Role.PEER,
                        null,
                        defaultCommand.ttl(),
                        1,
                        defaultCommand.tags(),
                        null,
                        false,
                        false,
                        null));
        assertEquals(1, defaultCommand.contentFeatureLevel());
    }
}
