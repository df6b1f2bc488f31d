package io.wgfabric.agent.internal.paths;

import org.jspecify.annotations.Nullable;

/**
 * The state of the connection to one peer. Times are monotonic milliseconds.
 *
 * @param path the selected path. Null while {@code IDLE} or {@code CONNECTING}; while {@code UNREACHABLE}, the direct
 *     path that worked last, if any
 * @param since when the phase and path were entered
 * @param trafficAt when the tunnel last carried or was asked to carry data
 * @param receivedAt when WireGuard was last seen to have received a packet from the peer
 * @param discoveredAt when the direct candidates were last checked
 * @param checks the schedule of connectivity checks; unused while {@code IDLE}
 */
record PathState(
        PathPhase phase,
        @Nullable NetworkPath path,
        long since,
        long trafficAt,
        long receivedAt,
        long discoveredAt,
        Checks checks) {
    /** A time before any event. Differences to it do not overflow. */
    static final long NEVER = Long.MIN_VALUE / 2;

    static final int SUSPECT_AFTER = 3;

    static final PathState IDLE = new PathState(PathPhase.IDLE, null, NEVER, NEVER, NEVER, NEVER, new Checks(NEVER, 0));

    /**
     * @param dueAt when the next check is due
     * @param unanswered the rounds of checks since the last response on the selected path
     */
    record Checks(long dueAt, int unanswered) {}

    boolean isConnected() {
        return phase == PathPhase.DIRECT || phase == PathPhase.RELAYED;
    }

    /** Returns whether enough checks are unanswered for another path to replace the selected one. */
    boolean isSuspect() {
        return checks.unanswered() >= SUSPECT_AFTER;
    }

    PathState enter(PathPhase newPhase, @Nullable NetworkPath newPath, long now) {
        return new PathState(newPhase, newPath, now, trafficAt, receivedAt, discoveredAt, checks);
    }

    PathState withTrafficAt(long time) {
        return new PathState(phase, path, since, time, receivedAt, discoveredAt, checks);
    }

    PathState withReceivedAt(long time) {
        return new PathState(phase, path, since, trafficAt, time, discoveredAt, checks);
    }

    PathState withDiscoveredAt(long time) {
        return new PathState(phase, path, since, trafficAt, receivedAt, time, checks);
    }

    PathState withChecks(long dueAt, int unanswered) {
        return new PathState(phase, path, since, trafficAt, receivedAt, discoveredAt, new Checks(dueAt, unanswered));
    }
}
