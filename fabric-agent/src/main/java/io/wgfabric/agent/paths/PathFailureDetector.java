package io.wgfabric.agent.paths;

import java.time.Duration;
import java.time.Instant;

/**
 * Detects from traffic counters and lost pings that the path to one peer has failed. It relies on WireGuard's byte
 * counters, which are cheap to read, and uses pings only to confirm a suspected failure. An active path is monitored
 * closely. On an idle path either end pings occasionally, which also proves liveness to the other. Not thread-safe; the
 * caller supplies the time.
 */
final class PathFailureDetector {
    /** How long a path must be silent to be declared dead. {@link #MAX_LOST_PINGS} pings must also be lost. */
    static final Duration DEAD_TIMEOUT = Duration.ofSeconds(8);

    static final int MAX_LOST_PINGS = 3;

    /** How long a path that recently carried traffic must be silent to be declared dead. */
    static final Duration ACTIVE_DEAD_TIMEOUT = Duration.ofMillis(700);

    static final int ACTIVE_MAX_LOST_PINGS = 2;

    /** The maximum interval between counter reads while the path is active. */
    static final Duration ACTIVE_POLL_INTERVAL = Duration.ofMillis(500);

    /** The traffic rate above which a path counts as active. Handshakes, keepalives and pings stay below it. */
    private static final long ACTIVE_BYTES_PER_SECOND = 1_200;

    /** How long a path counts as active after its traffic last exceeded {@link #ACTIVE_BYTES_PER_SECOND}. */
    private static final Duration ACTIVE_PERIOD = Duration.ofSeconds(10);

    /** How long to wait for a peer's reply to outgoing data. After that, the peer is pinged. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(2);

    /** The size of a handshake initiation message (WireGuard paper, section 5.4.2). */
    private static final long INITIATION_BYTES = 148;

    private static final long CONTROL_TRAFFIC_BYTES = 32 + INITIATION_BYTES;

    /** How long an idle peer must be silent before it is pinged. A large mesh waits longer, to limit the rate. */
    private static final Duration MIN_IDLE_PROBE_INTERVAL = Duration.ofSeconds(5);

    private static final Duration IDLE_PROBE_INTERVAL_PER_NODE = Duration.ofMillis(500);

    private long received;
    private long sent;
    private Instant lastReceive;

    // The values of sent and lost when traffic from the peer last arrived.
    private long sentAtLastReceive;

    private int lostAtLastReceive;
    private int lost;
    private Instant lastUpdate;
    private Instant lastActive = Instant.MIN;

    PathFailureDetector(Instant now) {
        lastReceive = now;
        lastUpdate = now;
    }

    void update(long newReceived, long newSent, int lostPings, Instant now) {
        boolean first = received == 0 && sent == 0;
        long elapsed = Duration.between(lastUpdate, now).toMillis();
        long millis = Math.max(ACTIVE_POLL_INTERVAL.toMillis(), elapsed);
        if (!first && newReceived - received + newSent - sent > ACTIVE_BYTES_PER_SECOND * millis / 1_000) {
            lastActive = now;
        }
        // A peer that receives nothing keeps initiating handshakes, so an initiation alone does not prove that the path
        // works.
        if (newReceived > received && newReceived - received != INITIATION_BYTES) {
            lastReceive = now;
            sentAtLastReceive = newSent;
            lostAtLastReceive = lostPings;
        }
        lostAtLastReceive = Math.min(lostAtLastReceive, lostPings);
        lost = lostPings;
        received = newReceived;
        sent = newSent;
        lastUpdate = now;
    }

    /**
     * Records that the peer is alive. A handshake, for example, proves this even if the traffic counters are unchanged.
     */
    void markAlive(Instant now) {
        lastReceive = now;
    }

    boolean isActive(Instant now) {
        return now.isBefore(lastActive.plus(ACTIVE_PERIOD));
    }

    boolean isDead(Instant now) {
        boolean active = isActive(now);
        return lost - lostAtLastReceive >= (active ? ACTIVE_MAX_LOST_PINGS : MAX_LOST_PINGS)
                && isSilentFor(active ? ACTIVE_DEAD_TIMEOUT : DEAD_TIMEOUT, now);
    }

    boolean isSilentFor(Duration period, Instant now) {
        return !now.isBefore(lastReceive.plus(period));
    }

    /** Returns whether a ping was lost and nothing has been received since. */
    boolean hasLostPing() {
        return lost > lostAtLastReceive;
    }

    /** Returns whether a ping is needed to determine whether the path is dead. */
    boolean needsProbe(int nodeCount, Instant now) {
        if (isActive(now)) {
            return isSilentFor(ACTIVE_DEAD_TIMEOUT, now);
        }
        return isSilentFor(
                sent - sentAtLastReceive > CONTROL_TRAFFIC_BYTES ? REPLY_TIMEOUT : idleProbeInterval(nodeCount), now);
    }

    static Duration idleProbeInterval(int nodeCount) {
        Duration scaled = IDLE_PROBE_INTERVAL_PER_NODE.multipliedBy(nodeCount);
        return scaled.compareTo(MIN_IDLE_PROBE_INTERVAL) > 0 ? scaled : MIN_IDLE_PROBE_INTERVAL;
    }
}
