package io.wgfabric.core.internal.nodes;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class NodeQuarantineHandlerTest {
    private static final NodeId NODE = NodeId.of(1);
    private static final Duration TWO_HOURS = Duration.ofHours(2);

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/8");

    private TokenId joinPeersAtLatestLevel(int count) {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        for (int i = 1; i <= count; i++) {
            machine.join(token, i).orThrow();
        }
        return token;
    }

    private CommandOutcome endQuarantine(Instant until) {
        return machine.apply(SYSTEM, new EndQuarantine(NODE, until));
    }

    @Test
    void timedQuarantineEndsOnlyAfterExpiry() {
        joinPeersAtLatestLevel(1);
        machine.commit(new QuarantineNode(NODE, "suspicious", TWO_HOURS));
        Instant until = TestStateMachine.START.plus(TWO_HOURS);
        assertEquals(until, machine.node(1).status().until());
        machine.now = until.minusMillis(1);
        assertEquals(ProblemType.NODE_WRONG_STATE, reasonOf(endQuarantine(until)));
        machine.now = until;
        endQuarantine(until).orThrow();
        assertTrue(machine.node(1).isActive());
        assertNull(machine.node(1).status().until());
        AuditEntry newest = machine.state.audit().entries().lastEntry().getValue();
        assertEquals("end-quarantine", newest.action());
        assertEquals("quarantined for: suspicious", newest.message().toString());
    }

    @Test
    void nodeCannotEndItsOwnQuarantine() {
        joinPeersAtLatestLevel(1);
        machine.commit(new QuarantineNode(NODE, "suspicious", TWO_HOURS));
        Instant until = TestStateMachine.START.plus(TWO_HOURS);
        machine.now = until;
        machine.assertRejects(
                ProblemType.NOT_ALLOWED, new Actor(Actor.Kind.PEER, NODE.text(), ""), new EndQuarantine(NODE, until));
    }

    @Test
    void expiryOfReplacedQuarantineDoesNotReleaseNode() {
        joinPeersAtLatestLevel(1);
        machine.commit(new QuarantineNode(NODE, "suspicious", TWO_HOURS));
        machine.commit(new QuarantineNode(NODE, "confirmed compromised"));
        machine.now = TestStateMachine.START.plus(TWO_HOURS);
        assertEquals(ProblemType.NODE_WRONG_STATE, reasonOf(endQuarantine(TestStateMachine.START.plus(TWO_HOURS))));
        assertEquals("confirmed compromised", machine.node(1).status().cause());
        machine.assertRejects(
                ProblemType.NODE_WRONG_STATE, SYSTEM, new QuarantineNode(NODE, "timed quarantine", TWO_HOURS));
    }

    @Test
    void cascadingRevocationMakesTimedQuarantineIndefinite() {
        TokenId token = joinPeersAtLatestLevel(1);
        machine.commit(new QuarantineNode(NODE, "suspicious", TWO_HOURS));
        machine.commit(new RevokeToken(token, true));
        assertNull(machine.node(1).status().until());
        assertEquals(
                "its token " + token + " was revoked", machine.node(1).status().cause());
    }

    @Test
    void rejectsOutOfRangeDuration() {
        joinPeersAtLatestLevel(1);
        for (Duration period : new Duration[] {
            Duration.ZERO, Duration.ofSeconds(-1), ClusterLimits.MAX_QUARANTINE_DURATION.plusMillis(1)
        }) {
            machine.assertRejects(ProblemType.INVALID, SYSTEM, new QuarantineNode(NODE, "suspicious", period));
        }
    }

    @Test
    void cascadeAfterSnapshotRestoreQuarantinesOnlyNodesOfThatToken() {
        TokenId bulkToken = joinPeersAtLatestLevel(300);
        TokenId smallToken = machine.token(2, NodeRole.PEER, 0);
        for (int i = 301; i <= 310; i++) {
            machine.join(smallToken, i).orThrow();
        }
        machine.commit(new RemoveNode(NodeId.of(305), "gone"));
        // A restarted manager loads its node sets from a snapshot.
        machine.state = StateCodec.decodeState(StateCodec.encode(machine.state));
        machine.commit(new RevokeToken(smallToken, true));
        assertEquals(
                "quarantined 9 nodes",
                machine.state.audit().entries().lastEntry().getValue().message().toString());
        assertEquals(
                300,
                machine.state.nodes().values().stream().filter(Node::isActive).count());
        machine.commit(new RevokeToken(bulkToken, true));
        assertTrue(machine.state.nodes().values().stream().allMatch(Node::isQuarantined));
    }
}
