package io.wgfabric.core.internal.cluster;

import static io.wgfabric.core.internal.state.TestStateMachine.START;
import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.tokens.TokenInfo;
import io.wgfabric.core.internal.cluster.ClusterCommands.SetTime;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.IdempotencyTable;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the cluster handles a manager with a wrong clock. One such clock must not advance the time in the
 * replicated state. Also tests how that time is repaired.
 */
class ClusterTimeResetTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private TokenInfo.State stateOf(TokenId token) {
        return machine.token(token).stateAt(machine.state.time());
    }

    private CommandOutcome propose(String request, Instant time, Instant uptime, Command command) {
        return machine.apply(new CommandEnvelope(time, uptime, "m1", SYSTEM, new RequestId(request), command));
    }

    @Test
    void unsynchronizedProposerDoesNotAdvanceTime() {
        TokenId token = machine.token(1, NodeRole.PEER, 5);

        propose("unknown", CommandEnvelope.UNKNOWN_TIME, START, machine.createToken(3, NodeRole.PEER, 1))
                .orThrow();

        assertEquals(START, machine.state.time());
        assertEquals(START, machine.state.uptime());
        assertEquals(TokenInfo.State.VALID, stateOf(token));
    }

    /** Tests that the idempotency table's entries expire even if the wall clock stops or jumps. */
    @Test
    @Tag("slow")
    void storedOutcomesExpireByClusterUptime() {
        CommandOutcome first = propose("first", START, START, machine.createToken(1, NodeRole.PEER, 1));
        IdempotencyTable full = machine.state.requests();
        for (int i = full.order().size(); i < ClusterLimits.MAX_RETAINED_OUTCOMES; i++) {
            full = full.plus(
                    new IdempotencyTable.RequestKey(Actor.Kind.PEER, "p", new RequestId("r" + i)),
                    Bytes.of(new byte[32]),
                    new CommandOutcome.Accepted(new Revision(1_000 + i), List.of()),
                    START);
        }
        machine.state = ClusterStateFixtures.with(machine.state, full);

        Instant jumped = START.plusSeconds(61);
        Command next = machine.createToken(2, NodeRole.PEER, 1);
        assertEquals(ProblemType.TOO_MANY_REQUESTS, reasonOf(propose("next", jumped, START.plusSeconds(1), next)));
        assertEquals(first, propose("first", jumped, START.plusSeconds(1), machine.createToken(1, NodeRole.PEER, 1)));
        assertInstanceOf(
                CommandOutcome.Accepted.class,
                propose("next", CommandEnvelope.UNKNOWN_TIME, START.plus(ClusterLimits.OUTCOME_RETENTION), next));
    }

    @Test
    void setTimeRepairsTimestampsFromWrongClock() {
        TokenId earlierToken = machine.token(1, NodeRole.PEER, 9);
        for (int node = 1; node <= 3; node++) {
            machine.join(earlierToken, node).orThrow();
        }
        machine.commit(new QuarantineNode(NodeId.of(2), "five days", Duration.ofDays(5)));
        Instant until = Objects.requireNonNull(machine.node(2).status().until());
        machine.now = Instant.parse("2076-01-01T00:00:00Z");
        TokenId laterToken = machine.token(2, NodeRole.PEER, 1);
        machine.commit(machine.createTokenWithAddress(3, Address.parse("10.0.0.77")));
        machine.commit(new QuarantineNode(NodeId.of(1), "two hours", Duration.ofHours(2)));
        machine.commit(new EndQuarantine(NodeId.of(2), until));
        machine.commit(new RemoveNode(NodeId.of(3), "gone"));
        assertEquals(TokenInfo.State.EXPIRED, stateOf(earlierToken));

        machine.now = START.plusSeconds(60);
        List<Event> events = machine.apply(SYSTEM, new SetTime()).orThrow().events();
        Event.TimeSet event = assertInstanceOf(Event.TimeSet.class, events.get(events.size() - 1));

        assertEquals(machine.now, event.now());
        assertEquals(
                List.of(NodeId.of(2)),
                event.releasedEarly(),
                "a node released early must be reported, because its original expiry is lost");
        assertEquals(machine.now, machine.state.time());
        assertEquals(TokenInfo.State.VALID, stateOf(earlierToken));
        assertEquals(TokenInfo.State.VALID, stateOf(laterToken));
        assertEquals(machine.now.plus(HOUR), machine.token(laterToken).expires());
        Node quarantined = machine.node(1);
        assertEquals(machine.now, quarantined.status().since());
        assertEquals(
                machine.now.plus(HOUR.multipliedBy(2)), quarantined.status().until());
        assertTrue(machine.state.addresses().holds().values().stream()
                .noneMatch(hold -> hold.until().isAfter(machine.now.plus(HOUR))));
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
        machine.now = machine.now.plus(HOUR);
        machine.token(4, NodeRole.PEER, 1);
        assertEquals(TokenInfo.State.EXPIRED, stateOf(earlierToken));
        assertNotNull(machine.state.find(NodeId.of(1)).orElseThrow().status().until());
    }

    @Test
    void setTimeRequiresAdminAndKnownClusterTime() {
        machine.commit(new CreateOperator(
                new Operator(OperatorId.of(2), "op", OperatorRole.OPERATOR, Bytes.of(new byte[32]))));
        Actor operator = new Actor(Actor.Kind.OPERATOR, OperatorId.of(2).text(), "");
        Actor admin = new Actor(Actor.Kind.OPERATOR, OperatorId.of(1).text(), "");

        machine.assertRejects(ProblemType.NOT_ALLOWED, operator, new SetTime());
        assertEquals(ProblemType.INVALID, reasonOf(propose("x", CommandEnvelope.UNKNOWN_TIME, START, new SetTime())));
        machine.commit(admin, new SetTime());
    }
}
