package io.wgfabric.core.internal.tokens;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TokenHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24", "fd00::/64");

    @Test
    void singleUseTokenAdmitsOneNode() {
        TokenId token = machine.token(1, NodeRole.PEER, 1);
        assertInstanceOf(CommandOutcome.Accepted.class, machine.join(token, 1));
        assertEquals(ProblemType.TOKEN_USED_UP, reasonOf(machine.join(token, 2)));
        assertEquals(1, machine.state.nodes().size());
    }

    @Test
    void unlimitedTokenAdmitsManyNodes() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        for (long i = 1; i <= 20; i++) {
            machine.join(token, i).orThrow();
        }
        assertEquals(20, machine.token(token).used());
        assertEquals(20, machine.token(token).nodes().size());
    }

    @Test
    void rejectsExpiredTokenWithRemainingUses() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.now = machine.now.plusSeconds(3600);
        assertEquals(ProblemType.TOKEN_EXPIRED, reasonOf(machine.join(token, 1)));
    }

    @Test
    void expiredTokenStaysExpiredWhenClockIsSetBack() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.now = machine.now.plusSeconds(3600);
        assertEquals(ProblemType.TOKEN_EXPIRED, reasonOf(machine.join(token, 1)));
        machine.now = TestStateMachine.START;
        assertEquals(ProblemType.TOKEN_EXPIRED, reasonOf(machine.join(token, 2)));
    }

    @Test
    void rejectsRevokedToken() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        machine.commit(new RevokeToken(token, false));
        assertEquals(ProblemType.TOKEN_REVOKED, reasonOf(machine.join(token, 1)));
    }

    @Test
    void peerTokenCannotAdmitManager() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        assertEquals(ProblemType.TOKEN_WRONG_ROLE, reasonOf(machine.join(token, 1, NodeRole.MGMT)));
    }

    @Test
    void rejectsUnknownToken() {
        assertEquals(ProblemType.TOKEN_UNKNOWN, reasonOf(machine.join(TokenId.of(9), 1)));
    }

    @Test
    void rejectsNotYetValidToken() {
        CreateToken template = machine.createToken(1, NodeRole.PEER, 1);
        Instant notBefore = machine.now.plusSeconds(60);
        machine.commit(new CreateToken(
                template.token(),
                template.role(),
                notBefore,
                template.ttl(),
                1,
                template.tags(),
                null,
                false,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        assertEquals(ProblemType.TOKEN_NOT_YET_VALID, reasonOf(machine.join(template.token(), 1)));
    }

    @Test
    void tokenHolderCannotJoinWithDifferentToken() {
        TokenId token = machine.token(1, NodeRole.PEER, 1);
        machine.token(2, NodeRole.PEER, 1);
        CommandOutcome outcome = machine.apply(
                new Actor(Actor.Kind.TOKEN, TokenId.of(2).text(), ""),
                TestStateMachine.joinNode(token, 1, NodeRole.PEER));
        assertEquals(ProblemType.NOT_ALLOWED, reasonOf(outcome));
    }

    @Test
    void retriedJoinReturnsOriginalOutcomeAndConsumesOneUse() {
        TokenId token = machine.token(1, NodeRole.PEER, 2);
        Actor actor = new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1");
        RequestId request = new RequestId("once");
        CommandOutcome first = machine.apply(actor, request, TestStateMachine.joinNode(token, 1, NodeRole.PEER));
        CommandOutcome second = machine.apply(actor, request, TestStateMachine.joinNode(token, 1, NodeRole.PEER));
        assertEquals(first, second);
        assertEquals(1, machine.token(token).used());
    }

    @Test
    void rejectsRequestIdReusedForDifferentCommand() {
        TokenId token = machine.token(1, NodeRole.PEER, 2);
        Actor actor = new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1");
        RequestId request = new RequestId("once");
        machine.apply(actor, request, TestStateMachine.joinNode(token, 1, NodeRole.PEER))
                .orThrow();
        CommandOutcome second = machine.apply(actor, request, TestStateMachine.joinNode(token, 2, NodeRole.PEER));
        assertEquals(ProblemType.REQUEST_ID_REUSED, reasonOf(second));
    }

    @Test
    void rejectedJoinChangesNothing() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        machine.join(token, 1).orThrow();
        FabricState before = machine.state;
        Node first = machine.node(1);
        Command join = new JoinNode(
                token, NodeId.of(2), NodeRole.PEER, first.name(), TestStateMachine.keys(2), first.endpoints(), null);
        CommandOutcome outcome = machine.apply(new Actor(Actor.Kind.TOKEN, token.text(), ""), join);
        assertEquals(ProblemType.NAME_TAKEN, reasonOf(outcome));
        assertEquals(before.nodes(), machine.state.nodes());
        assertEquals(before.tokens(), machine.state.tokens());
        assertEquals(before.addresses(), machine.state.addresses());
    }

    @Test
    void rejectsJoinWithDuplicateKey() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        machine.join(token, 1).orThrow();
        JoinNode join = TestStateMachine.joinNode(token, 2, NodeRole.PEER);
        CommandOutcome outcome = machine.apply(
                new Actor(Actor.Kind.TOKEN, token.text(), ""),
                new JoinNode(
                        token,
                        NodeId.of(2),
                        NodeRole.PEER,
                        join.name(),
                        TestStateMachine.keys(1),
                        join.endpoints(),
                        null));
        assertEquals(ProblemType.KEY_TAKEN, reasonOf(outcome));
    }

    @Test
    void cascadingRevocationQuarantinesJoinedNodes() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        TokenId otherToken = machine.token(2, NodeRole.PEER, 5);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
        machine.join(otherToken, 3).orThrow();
        machine.commit(new RevokeToken(token, true));
        assertFalse(machine.node(1).isActive());
        assertFalse(machine.node(2).isActive());
        assertTrue(machine.node(3).isActive());
    }

    @Test
    void tokenWithFixedAddressAssignsThatAddress() {
        Address fixedAddress = Address.parse("10.0.0.77");
        machine.commit(machine.createTokenWithAddress(1, fixedAddress));
        machine.join(TokenId.of(1), 1).orThrow();
        assertEquals(fixedAddress, machine.node(1).addresses().get(0));
        machine.assertRejects(ProblemType.ADDRESS_TAKEN, SYSTEM, machine.createTokenWithAddress(2, fixedAddress));
    }

    @Test
    void peerCannotCreateTokens() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        machine.join(token, 1).orThrow();
        Actor peer = peerActor(1);
        machine.assertRejects(ProblemType.NOT_ALLOWED, peer, machine.createToken(2, NodeRole.PEER, 1));
    }

    @Test
    void peerCanRemoveOnlyItself() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
        Actor peer = peerActor(1);
        machine.assertRejects(ProblemType.NOT_ALLOWED, peer, new RemoveNode(NodeId.of(2), "no"));
        machine.commit(peer, new RemoveNode(NodeId.of(1), "leaves"));
        assertTrue(machine.state.find(NodeId.of(1)).isEmpty());
    }

    @Test
    void lastManagerCannotBeRemoved() {
        TokenId token = machine.token(1, NodeRole.MGMT, 5);
        machine.join(token, 1, NodeRole.MGMT).orThrow();
        machine.assertRejects(ProblemType.LAST_MANAGER, SYSTEM, new RemoveNode(NodeId.of(1), "oops"));
        machine.join(token, 2, NodeRole.MGMT).orThrow();
        machine.commit(new RemoveNode(NodeId.of(1), "replaced"));
        Node remaining = machine.node(2);
        assertTrue(remaining.isManager());
    }
}
