package io.wgfabric.core.internal.nodes;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NodeApprovalTest {
    private static final Actor OPERATOR = Actor.application("operator");

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final TokenId token = TokenId.of(1);

    private CommandOutcome createApprovalToken(NodeRole role) {
        return machine.apply(
                SYSTEM,
                new CreateToken(
                        token,
                        role,
                        null,
                        Duration.ofHours(1),
                        0,
                        new TreeSet<>(),
                        null,
                        false,
                        true,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null));
    }

    private boolean isInNetmap(long node) {
        Netmap netmap = Netmap.of(new ReplicatedStateView(machine.state)).orElseThrow();
        return netmap.member(NodeId.of(node)).isPresent();
    }

    private void joinPending() {
        createApprovalToken(NodeRole.PEER).orThrow();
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
        machine.commit(OPERATOR, new ApproveNode(NodeId.of(1)));
        Node node = machine.node(1);
        assertTrue(node.isActive());
        assertEquals(machine.now, node.status().since());
        assertEquals("approved", node.status().cause());
        assertEquals(OPERATOR, node.status().by());
        assertTrue(isInNetmap(1));
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, OPERATOR, new ApproveNode(NodeId.of(1)));
    }

    @Test
    void pendingNodeCannotApproveItself() {
        joinPending();
        Actor self = peerActor(1);
        machine.assertRejects(ProblemType.NOT_ALLOWED, self, new ApproveNode(NodeId.of(1)));
        machine.assertRejects(
                ProblemType.NOT_ALLOWED, new Actor(Actor.Kind.TOKEN, token.text(), ""), new ApproveNode(NodeId.of(1)));
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, self, new RotateNodeKey(NodeId.of(1)));
        assertTrue(machine.node(1).isPending());
    }

    @Test
    void pendingNodeCanBeRemovedButNotQuarantinedOrReleased() {
        joinPending();
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, SYSTEM, new QuarantineNode(NodeId.of(1), "odd"));
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, SYSTEM, new ReleaseNode(NodeId.of(1)));
        machine.commit(new RemoveNode(NodeId.of(1), "unrecognized node"));
        machine.assertRejects(ProblemType.NODE_UNKNOWN, SYSTEM, new ApproveNode(NodeId.of(1)));
    }

    @Test
    void cascadingRevocationQuarantinesPendingNodes() {
        joinPending();
        machine.commit(new RevokeToken(token, true));
        assertTrue(machine.node(1).isQuarantined());
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, SYSTEM, new ApproveNode(NodeId.of(1)));
    }

    @Test
    void managerTokenCannotRequireApproval() {
        assertEquals(ProblemType.INVALID, reasonOf(createApprovalToken(NodeRole.MGMT)));
    }

    @Test
    void falseApprovalFlagEqualsDefault() {
        CreateToken plain = machine.createToken(1, NodeRole.PEER, 1);
        var explicit = new CreateToken(
                plain.token(),
                NodeRole.PEER,
                null,
                plain.ttl(),
                1,
                plain.tags(),
                null,
                false,
                false,
                null,
                null,
                null,
                null,
                null,
                null);
        assertEquals(plain, explicit);
    }
}
