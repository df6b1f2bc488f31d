package io.wgfabric.core.state;

import static io.wgfabric.core.state.Commands.START;
import static io.wgfabric.core.state.Commands.SYSTEM;
import static io.wgfabric.core.state.Commands.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.codec.StateCodec;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No proposer's clock moves the state's time, and one command mends what a clock did before that was so. */
class TimeTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private final Commands machine = Commands.bootstrapped("10.0.0.0/24");

    private void raise(int level) {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(level)).orThrow();
    }

    private Token.State stateOf(TokenId token) {
        return machine.token(token).stateAt(machine.state.time());
    }

    private Outcome propose(String request, Instant time, Instant running, Command command) {
        return machine.apply(new Envelope(time, SYSTEM, new RequestId(request), command, running));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT61S", "PT48H", "PT438000H"})
    void commandOfWhoHasComparedNoClocksMovesNoTime(Duration ahead) {
        raise(Levels.AGREED_TIME);
        TokenId token = machine.token(1, Role.PEER, 5);
        Instant wrong = START.plus(ahead);

        machine.apply(new Envelope(wrong, SYSTEM, new RequestId("old"), machine.createToken(2, Role.PEER, 1)))
                .orThrow();
        propose("unknown", Envelope.UNKNOWN, START, machine.createToken(3, Role.PEER, 1))
                .orThrow();

        assertEquals(START, machine.state.time());
        assertEquals(START, machine.state.running());
        assertEquals(Token.State.VALID, stateOf(token));
    }

    @Test
    void belowTheLevelOldLogsReplayToTheSameState() {
        raise(2);
        Instant wrong = START.plus(Duration.ofDays(2));
        machine.apply(new Envelope(wrong, SYSTEM, new RequestId("old"), machine.createToken(2, Role.PEER, 1)))
                .orThrow();

        assertEquals(wrong, machine.state.time());
        assertEquals(wrong, machine.state.running());
        assertFalse(new String(StateCodec.encode(machine.state), StandardCharsets.UTF_8).contains("\"running\""));
    }

    /** A clock that stands still or has jumped stops no command: answers age by the time that the cluster runs. */
    @Test
    void answersAgeByTheRunningTime() {
        raise(Levels.AGREED_TIME);
        Outcome first = propose("first", START, START, machine.createToken(1, Role.PEER, 1));
        RequestTable full = machine.state.requests();
        for (int i = full.order().size(); i < Limits.MAX_RETAINED_OUTCOMES; i++) {
            full = full.plus(
                    new RequestTable.Asked(Actor.Kind.PEER, "p", new RequestId("r" + i)),
                    Bytes.of(new byte[32]),
                    new Outcome.Accepted(new Revision(1_000 + i), List.of()),
                    START);
        }
        machine.state = States.with(machine.state, full);

        Instant jumped = START.plusSeconds(61);
        Command next = machine.createToken(2, Role.PEER, 1);
        assertEquals(Reason.TOO_MANY_REQUESTS, reasonOf(propose("next", jumped, START.plusSeconds(1), next)));
        assertEquals(first, propose("first", jumped, START.plusSeconds(1), machine.createToken(1, Role.PEER, 1)));
        assertInstanceOf(
                Outcome.Accepted.class, propose("next", Envelope.UNKNOWN, START.plus(Limits.OUTCOME_RETENTION), next));
    }

    /** The damage is one that was found in the field, made by commands of the level before. */
    @Test
    void oneCommandMendsWhatAnOlderBuildHasStored() {
        raise(2);
        TokenId before = machine.token(1, Role.PEER, 9);
        for (int node = 1; node <= 3; node++) {
            machine.join(before, node).orThrow();
        }
        machine.apply(SYSTEM, new Command.QuarantineNode(NodeId.of(2), "five days", Duration.ofDays(5)))
                .orThrow();
        Instant until = Objects.requireNonNull(machine.node(2).status().until());
        machine.now = Instant.parse("2076-01-01T00:00:00Z");
        TokenId after = machine.token(2, Role.PEER, 1);
        machine.apply(SYSTEM, machine.createTokenFor(3, Address.parse("10.0.0.77")))
                .orThrow();
        machine.apply(SYSTEM, new Command.QuarantineNode(NodeId.of(1), "two hours", Duration.ofHours(2)))
                .orThrow();
        machine.apply(SYSTEM, new InternalCommand.EndQuarantine(NodeId.of(2), until))
                .orThrow();
        machine.apply(SYSTEM, new Command.RemoveNode(NodeId.of(3), "gone")).orThrow();
        assertEquals(Token.State.EXPIRED, stateOf(before));

        raise(Levels.AGREED_TIME);
        machine.now = START.plusSeconds(60);
        Event.TimeSet set = assertInstanceOf(
                Event.TimeSet.class,
                machine.apply(SYSTEM, new Command.SetTime()).orThrow().events().stream()
                        .reduce((one, last) -> last)
                        .orElseThrow());

        assertEquals(machine.now, set.now());
        assertEquals(List.of(NodeId.of(2)), set.letIn(), "nobody can say when it was to end");
        assertEquals(machine.now, machine.state.time());
        assertEquals(Token.State.VALID, stateOf(before));
        assertEquals(Token.State.VALID, stateOf(after));
        assertEquals(machine.now.plus(HOUR), machine.token(after).expires());
        Node cut = machine.node(1);
        assertEquals(machine.now, cut.status().since());
        assertEquals(machine.now.plus(HOUR.multipliedBy(2)), cut.status().until());
        assertTrue(machine.state.addresses().resting().values().stream()
                .noneMatch(rest -> rest.until().isAfter(machine.now.plus(HOUR))));
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
        machine.now = machine.now.plus(HOUR);
        machine.token(4, Role.PEER, 1);
        assertEquals(Token.State.EXPIRED, stateOf(before));
        assertNotNull(machine.state.find(NodeId.of(1)).orElseThrow().status().until());
    }

    @Test
    void onlyAnAdminSetsTheTime_andOnlyToWhatIsAgreed() {
        raise(Levels.AGREED_TIME);
        machine.apply(
                        SYSTEM,
                        new Command.CreateOperator(new Operator(
                                OperatorId.of(2), "op", Operator.AccessLevel.OPERATOR, Bytes.of(new byte[32]))))
                .orThrow();
        Actor operator = new Actor(Actor.Kind.OPERATOR, OperatorId.of(2).text(), "");
        Actor admin = new Actor(Actor.Kind.OPERATOR, OperatorId.of(1).text(), "");

        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator, new Command.SetTime())));
        assertEquals(Reason.INVALID, reasonOf(propose("x", Envelope.UNKNOWN, START, new Command.SetTime())));
        machine.apply(admin, new Command.SetTime()).orThrow();
    }
}
