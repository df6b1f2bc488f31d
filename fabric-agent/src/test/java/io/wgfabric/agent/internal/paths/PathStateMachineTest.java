package io.wgfabric.agent.internal.paths;

import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.ANNOUNCE_FAILOVER;
import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.CHECK_SELECTED;
import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.DISCOVER_DIRECT;
import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.DISCOVER_RELAYED;
import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.PUNCH_HOLES;
import static io.wgfabric.agent.internal.paths.PathStateMachine.Action.SEND_UNVERIFIED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.paths.ConnectivityCheck.Purpose;
import io.wgfabric.agent.internal.paths.PathStateMachine.Action;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests single transitions. {@link PeerConnectionSimulationTest} runs two machines against each other. */
class PathStateMachineTest {
    private static final long INTERVAL = 1_000;
    private static final Endpoint ENDPOINT = Endpoint.parse("192.0.2.2:51820");
    private static final NetworkPath DIRECT = new NetworkPath.Direct(ENDPOINT);
    private static final NetworkPath RELAY = new NetworkPath.Relayed(NodeId.of(9));

    private PathState state = PathState.IDLE;
    private long now;
    private long timeoutMillis;

    private Set<Action> apply(PathEvent event) {
        PathStateMachine.Transition transition = PathStateMachine.next(state, event, now, INTERVAL, timeoutMillis);
        state = transition.state();
        return transition.actions();
    }

    private Set<Action> nextRound() {
        now = state.checks().dueAt();
        return apply(new PathEvent.CheckDue());
    }

    private Set<Action> answer(NetworkPath path) {
        return apply(new PathEvent.CheckAnswered(path));
    }

    private void connect(NetworkPath path) {
        apply(new PathEvent.PacketSeen());
        answer(path);
    }

    @Test
    void onlyPacketsWakeIdleConnection() {
        assertEquals(Set.of(), apply(new PathEvent.CheckDue()));
        assertEquals(Set.of(), apply(new PathEvent.NetworkChanged()));
        assertEquals(Set.of(), answer(DIRECT));
        assertEquals(Set.of(), apply(new PathEvent.CheckReceived(DIRECT, Purpose.ROUTINE)));
        assertEquals(Set.of(PUNCH_HOLES), apply(new PathEvent.CheckReceived(RELAY, Purpose.DISCOVERY)));
        assertEquals(Set.of(), apply(new PathEvent.CountersRead(false, true, ENDPOINT)));
        assertEquals(PathPhase.IDLE, state.phase());

        assertTrue(apply(new PathEvent.HandshakeStarted()).contains(DISCOVER_DIRECT));
        assertEquals(PathPhase.CONNECTING, state.phase());
    }

    @Test
    void triesRelaysOnlyIfNoDirectPathAnswersAtOnce() {
        assertFalse(apply(new PathEvent.PacketSeen()).contains(DISCOVER_RELAYED));
        assertEquals(Set.of(DISCOVER_DIRECT, DISCOVER_RELAYED), nextRound());
        assertEquals(50, now);
    }

    @Test
    void prefersDirectPathToRelay() {
        connect(RELAY);
        assertEquals(PathPhase.RELAYED, state.phase());
        answer(DIRECT);
        answer(RELAY);
        assertEquals(DIRECT, state.path());
    }

    @Test
    void failsOverAfterThreeUnansweredChecks() {
        connect(DIRECT);
        assertEquals(Set.of(CHECK_SELECTED), nextRound());
        assertEquals(Set.of(CHECK_SELECTED), nextRound());
        answer(RELAY);
        assertEquals(PathPhase.DIRECT, state.phase(), "two lost checks must not end a direct path");

        assertTrue(nextRound().contains(DISCOVER_RELAYED));
        assertEquals(Set.of(ANNOUNCE_FAILOVER), answer(RELAY));
        assertEquals(RELAY, state.path());
        assertEquals(1_500, now);
    }

    @ParameterizedTest
    @CsvSource({"0,250", "100,250", "900,900", "5000,2000"})
    void timeoutFollowsTheRoundTripWithinBounds(long measuredMillis, long expectedMillis) {
        timeoutMillis = measuredMillis;
        connect(DIRECT);
        nextRound();
        assertEquals(expectedMillis, state.checks().dueAt() - now);
    }

    @Test
    void followsDirectPacketsOnlyOnceRelayStopsAnswering() {
        connect(RELAY);
        apply(new PathEvent.CountersRead(true, true, ENDPOINT));
        assertEquals(RELAY, state.path());

        while (!state.isSuspect()) {
            nextRound();
        }
        apply(new PathEvent.CountersRead(true, true, ENDPOINT));

        assertEquals(DIRECT, state.path());
    }

    @Test
    void followsFailoverOnlyThroughRelay() {
        connect(DIRECT);
        apply(new PathEvent.CheckReceived(new NetworkPath.Direct(Endpoint.parse("203.0.113.1:9")), Purpose.FAILOVER));
        assertEquals(DIRECT, state.path(), "a replayed check must not redirect the tunnel");
        apply(new PathEvent.CheckReceived(RELAY, Purpose.FAILOVER));
        assertEquals(RELAY, state.path());
    }

    @Test
    void keepsDirectPathThatCarriesPacketsWithoutAnswers() {
        connect(DIRECT);
        for (int round = 0; round < 50; round++) {
            nextRound();
            apply(new PathEvent.CountersRead(true, true, ENDPOINT));
            assertEquals(PathPhase.DIRECT, state.phase());
        }
    }

    @Test
    void silentPeerBecomesUnreachableAndThenIdle() {
        connect(DIRECT);
        Set<Action> actions = Set.of();
        for (int round = 0; round < 8; round++) {
            actions = nextRound();
        }
        assertEquals(PathPhase.UNREACHABLE, state.phase());
        assertEquals(DIRECT, state.path(), "WireGuard must keep trying the last direct path");
        assertTrue(actions.contains(SEND_UNVERIFIED));

        now = PathStateMachine.IDLE_AFTER_MILLIS;
        apply(new PathEvent.CountersRead(false, false, ENDPOINT));
        assertEquals(PathState.IDLE, state);
    }

    @Test
    void adoptsTrafficThatBypassedAgent() {
        assertEquals(Set.of(CHECK_SELECTED), apply(new PathEvent.CountersRead(true, true, ENDPOINT)));
        assertEquals(DIRECT, state.path());
    }

    @Test
    void peersChecksReplaceOwn() {
        connect(DIRECT);
        now = 900;
        assertEquals(Set.of(), apply(new PathEvent.CheckReceived(DIRECT, Purpose.ROUTINE)));
        assertTrue(state.checks().dueAt() > now + INTERVAL);
    }
}
