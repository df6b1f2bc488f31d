package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.paths.ConnectivityCheck.Purpose;
import java.util.EnumSet;
import java.util.Set;

/**
 * Selects the path to one peer. It is a pure function from a state, an event and the time to a new state and actions.
 *
 * <pre>
 * IDLE --packet--> CONNECTING --response--> DIRECT <--response / failover--> RELAYED
 *                       |                      |                                |
 *                       +------------------> UNREACHABLE <----------------------+
 * </pre>
 *
 * <p>Any response ends {@code UNREACHABLE}, and every phase returns to {@code IDLE} without traffic. A path is given up
 * only for one that has answered a check, so a tunnel survives the loss of the peer's agent or of all managers. Only
 * packets wake a connection, never checks, so two ends cannot keep each other awake.
 */
final class PathStateMachine {
    /** How long a connection stays up without traffic. Exceeds the 10 s after which WireGuard acknowledges data. */
    static final long IDLE_AFTER_MILLIS = 14_000;

    /**
     * The fraction of the check interval after which a connecting node tries the relays too. It doubles with each
     * round.
     */
    private static final int FIRST_RETRY_DIVISOR = 20;

    /** The shortest time that a selected path has to answer a check. */
    static final long MIN_TIMEOUT_MILLIS = 250;

    /** The longest timeout, unless half of the check interval is longer. */
    private static final long MAX_RETRY_MILLIS = 2_000;

    /** The unanswered rounds after which the peer's agent may be down, although its WireGuard is up. */
    private static final int SEND_UNVERIFIED_AFTER = 4;

    private static final int UNREACHABLE_AFTER = 7;

    /** How long a packet from the peer proves that a direct path works without checks. */
    private static final long RECEIVE_PROOF_MILLIS = 6_000;

    /** The bounds of the interval at which a relayed connection tries the direct candidates again. */
    private static final long MIN_REDISCOVERY_MILLIS = 1_000;

    private static final long MAX_REDISCOVERY_MILLIS = 10_000;

    /** A discovery arrives on several paths at once, and needs only one reaction. */
    private static final long MIN_HOLE_PUNCH_INTERVAL_MILLIS = 40;

    /** The time by which a newly selected endpoint has been configured in WireGuard. */
    private static final long SETTLE_MILLIS = 2_000;

    /** Where several actions cover one path, the last in this order determines the purpose of its check. */
    enum Action {
        /** Check the path on which the last check arrived. */
        CHECK_SENDER,
        /** Check the selected path. */
        CHECK_SELECTED,
        /** Check the direct candidates, which opens this node's NAT for the peer's checks. */
        PUNCH_HOLES,
        /** Check the direct candidates, and ask the peer to do the same. */
        DISCOVER_DIRECT,
        /** Check the relays, and ask the peer to check the direct candidates. */
        DISCOVER_RELAYED,
        /** Ask the peer to leave the direct path too. Its packets would make WireGuard roam back to it. */
        ANNOUNCE_FAILOVER,
        /** Send the held packets to the peer's most likely endpoint. */
        SEND_UNVERIFIED
    }

    record Transition(PathState state, Set<Action> actions) {
        Transition(PathState state, Action... actions) {
            this(state, Set.of(actions));
        }

        Transition and(Action action) {
            Set<Action> all = EnumSet.of(action);
            all.addAll(actions);
            return new Transition(state, all);
        }
    }

    private final long now;
    private final long intervalMillis;
    private final long timeoutMillis;

    private PathStateMachine(long now, long intervalMillis, long timeoutMillis) {
        this.now = now;
        this.intervalMillis = intervalMillis;
        this.timeoutMillis = timeoutMillis;
    }

    /**
     * @param intervalMillis the interval between the checks of a working path
     * @param timeoutMillis the timeout that the measured round trips call for, or 0 if there are none
     */
    static Transition next(PathState state, PathEvent event, long now, long intervalMillis, long timeoutMillis) {
        return new PathStateMachine(now, intervalMillis, timeoutMillis).next(state, event);
    }

    private Transition next(PathState state, PathEvent event) {
        boolean idle = state.phase() == PathPhase.IDLE;
        if (event instanceof PathEvent.PacketSeen) {
            return idle ? wake(state) : new Transition(state.withTrafficAt(now));
        }
        if (event instanceof PathEvent.HandshakeStarted) {
            if (state.phase() == PathPhase.CONNECTING && state.checks().unanswered() == 1) {
                // The first round is still under way, so the relays are not in question yet.
                return new Transition(state.withTrafficAt(now), Action.DISCOVER_DIRECT);
            }
            return idle ? wake(state) : checkNow(state.withTrafficAt(now));
        }
        if (event instanceof PathEvent.CheckDue) {
            return idle ? new Transition(state) : retry(state);
        }
        if (event instanceof PathEvent.NetworkChanged) {
            return idle ? new Transition(state) : discover(checkNow(state));
        }
        if (event instanceof PathEvent.CheckReceived check) {
            return onCheck(state, check);
        }
        if (event instanceof PathEvent.CheckAnswered answer) {
            return idle ? new Transition(state) : onAnswer(state, answer);
        }
        if (event instanceof PathEvent.BetterPathAnswered answer) {
            return switchTo(state, answer.path());
        }

        if (event instanceof PathEvent.TrafficSampled sample) {
            return onSample(state, sample);
        }
        return onCounters(state, (PathEvent.CountersRead) event);
    }

    private Transition wake(PathState state) {
        PathState connecting = state.enter(PathPhase.CONNECTING, null, now)
                .withTrafficAt(now)
                .withDiscoveredAt(now)
                .withChecks(now + intervalMillis / FIRST_RETRY_DIVISOR, 1);
        return new Transition(connecting, Action.DISCOVER_DIRECT, Action.CHECK_SENDER);
    }

    /** Sends checks ahead of the schedule. That does not count as a timeout of those in flight. */
    private Transition checkNow(PathState state) {
        if (!state.isConnected()) {
            return discover(new Transition(state));
        }
        return state.checks().unanswered() == 0 ? retry(state) : new Transition(state, Action.CHECK_SELECTED);
    }

    /** Starts the next round of checks. The more rounds are unanswered, the more paths it tries. */
    private Transition retry(PathState state) {
        int unanswered = state.checks().unanswered();
        PathState next = state.withChecks(now + timeout(state), unanswered + 1);
        boolean receives = state.phase() == PathPhase.DIRECT && now - state.receivedAt() < RECEIVE_PROOF_MILLIS;
        if (unanswered >= UNREACHABLE_AFTER && !receives && state.phase() != PathPhase.UNREACHABLE) {
            next = next.enter(PathPhase.UNREACHABLE, state.phase() == PathPhase.DIRECT ? state.path() : null, now);
        }
        Transition result = next.path() == null ? new Transition(next) : new Transition(next, Action.CHECK_SELECTED);
        if (!next.isConnected() || next.isSuspect() || isRediscoveryDue(state)) {
            result = discover(result);
        }
        return unanswered >= SEND_UNVERIFIED_AFTER ? result.and(Action.SEND_UNVERIFIED) : result;
    }

    private Transition discover(Transition transition) {
        return new Transition(transition.state().withDiscoveredAt(now), transition.actions())
                .and(Action.DISCOVER_DIRECT)
                .and(Action.DISCOVER_RELAYED);
    }

    private long timeout(PathState state) {
        int unanswered = Math.min(state.checks().unanswered(), UNREACHABLE_AFTER);
        long timeout = state.isConnected()
                ? Math.max(MIN_TIMEOUT_MILLIS, timeoutMillis) << Math.max(0, unanswered - PathState.SUSPECT_AFTER)
                : Math.max((intervalMillis / FIRST_RETRY_DIVISOR) << unanswered, timeoutMillis);
        return Math.min(timeout, Math.max(MAX_RETRY_MILLIS, intervalMillis / 2));
    }

    /** The longer a connection has been relayed, the less likely a direct path is. */
    private boolean isRediscoveryDue(PathState state) {
        long interval = Math.min(Math.max((now - state.since()) / 2, MIN_REDISCOVERY_MILLIS), MAX_REDISCOVERY_MILLIS);
        return state.phase() == PathPhase.RELAYED && now - state.discoveredAt() >= interval;
    }

    private Transition onAnswer(PathState state, PathEvent.CheckAnswered answer) {
        if (state.isConnected() && answer.path().equals(state.path())) {
            return new Transition(state.withChecks(now + intervalMillis, 0));
        }
        boolean direct = answer.path() instanceof NetworkPath.Direct;
        boolean better = !state.isConnected() || state.isSuspect() || (direct && state.phase() == PathPhase.RELAYED);
        return better ? switchTo(state, answer.path()) : new Transition(state);
    }

    private Transition switchTo(PathState state, NetworkPath path) {
        Transition result = new Transition(select(state, path).withChecks(now + intervalMillis, 0));
        boolean leavesDirect = path instanceof NetworkPath.Relayed && state.path() instanceof NetworkPath.Direct;
        return leavesDirect ? result.and(Action.ANNOUNCE_FAILOVER) : result;
    }

    private Transition onCheck(PathState state, PathEvent.CheckReceived check) {
        NetworkPath path = check.path();
        if (check.purpose() == Purpose.FAILOVER && path instanceof NetworkPath.Relayed) {
            PathState relayed = select(state, path).withTrafficAt(now).withDiscoveredAt(now);
            return new Transition(relayed.withChecks(now + intervalMillis, 0));
        }
        boolean confirms = check.purpose() == Purpose.ROUTINE && state.isConnected() && path.equals(state.path());
        if (confirms && state.checks().unanswered() == 0) {
            // The peer monitors this path and reports a failure, so one end's checks suffice.
            return new Transition(state.withChecks(now + intervalMillis * 5 / 4, 0));
        }
        Transition result = new Transition(state);
        if (check.purpose() == Purpose.DISCOVERY && now - state.discoveredAt() >= MIN_HOLE_PUNCH_INTERVAL_MILLIS) {
            boolean isInDoubt = state.phase() == PathPhase.DIRECT && !path.equals(state.path());
            result = isInDoubt ? checkNow(state) : result;
            // The response to a direct check opens this node's NAT by itself.
            if (path instanceof NetworkPath.Relayed) {
                result = new Transition(result.state().withDiscoveredAt(now), result.actions()).and(Action.PUNCH_HOLES);
            }
        }
        boolean wanted = switch (state.phase()) {
            case IDLE -> false;
            case CONNECTING, UNREACHABLE -> true;
            case DIRECT -> !path.equals(state.path()) && state.checks().unanswered() > 0;
            case RELAYED -> path instanceof NetworkPath.Direct;
        };
        return wanted && check.purpose() != Purpose.TRIGGERED ? result.and(Action.CHECK_SENDER) : result;
    }

    private Transition onSample(PathState state, PathEvent.TrafficSampled sample) {
        PathState next = sample.traffic() ? state.withTrafficAt(now) : state;
        if (now - next.trafficAt() >= IDLE_AFTER_MILLIS) {
            return new Transition(PathState.IDLE);
        }
        return sample.becameOneWay() && next.phase() == PathPhase.DIRECT ? checkNow(next) : new Transition(next);
    }

    private Transition onCounters(PathState state, PathEvent.CountersRead counters) {
        PathState next = counters.traffic() ? state.withTrafficAt(now) : state;
        next = counters.received() ? next.withReceivedAt(now) : next;
        if (now - next.trafficAt() >= IDLE_AFTER_MILLIS) {
            return new Transition(PathState.IDLE);
        }
        if (counters.endpoint() == null || !counters.received()) {
            return new Transition(next);
        }
        // WireGuard has received a packet without the agent's help, and has moved to its source.
        NetworkPath roamed = new NetworkPath.Direct(counters.endpoint());
        boolean follow = !next.isConnected()
                || (next.phase() == PathPhase.RELAYED && next.isSuspect())
                || (next.phase() == PathPhase.DIRECT
                        && !roamed.equals(next.path())
                        && now - next.since() >= SETTLE_MILLIS);
        return follow ? retry(select(next, roamed).withChecks(now, 0)) : new Transition(next);
    }

    private PathState select(PathState state, NetworkPath path) {
        return state.enter(path instanceof NetworkPath.Direct ? PathPhase.DIRECT : PathPhase.RELAYED, path, now);
    }
}
