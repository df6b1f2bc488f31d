package io.wgfabric.agent.paths;

import java.time.Duration;
import java.time.Instant;

/**
 * Decides from the traffic with one node whether the path to it is dead. It goes by WireGuard's counters, which cost
 * nothing to look at; echo requests only confirm a doubt. Two nodes that talk are watched closely; at rest either one
 * asks now and then, which the other one hears. Not thread-safe; time is an argument.
 */
final class PathPulse {
    /** The time without traffic after which a path is dead, if {@link #LOST} echo requests were lost since. */
    static final Duration SILENCE = Duration.ofSeconds(8);

    static final int LOST = 3;

    /**
     * The shorter time for a path over which two nodes have just talked; then {@link #LOST_IN_TALK} requests are
     * enough.
     */
    static final Duration SILENCE_IN_TALK = Duration.ofMillis(700);

    static final int LOST_IN_TALK = 2;

    /** The longest pause between two looks at the counters while two nodes talk. */
    static final Duration LISTENING = Duration.ofMillis(500);

    /**
     * The traffic in bytes per second above which two nodes talk: more than handshakes, signs of life and the echo
     * requests of both ends.
     */
    private static final long TALK_RATE = 1_200;

    /** The time for which two nodes count as talking after that. */
    private static final Duration TALK = Duration.ofSeconds(10);

    /** The silence after which a node is asked if it was sent more than a keepalive and a handshake. */
    private static final Duration ANSWER = Duration.ofSeconds(2);

    /** The size in bytes of the first message of a handshake (WireGuard paper, section 5.4.2). */
    private static final long INITIATION = 148;

    private static final long SIGN_OF_LIFE = 32 + INITIATION;

    /**
     * The silence after which a node is asked at rest. With many nodes it is longer, {@link #EACH} for each of them:
     * two requests a second are enough.
     */
    private static final Duration AT_REST = Duration.ofSeconds(5);

    private static final Duration EACH = Duration.ofMillis(500);

    private long received;
    private long sent;
    private Instant heard;

    /**
     * The bytes that had been sent when something was last heard; the next field has the echo requests lost in a row by
     * then.
     */
    private long sentBefore;

    private int lostBefore;
    private int lost;
    private Instant looked;
    private Instant talked = Instant.MIN;

    PathPulse(Instant now) {
        heard = now;
        looked = now;
    }

    /**
     * Takes the counters of both planes together.
     *
     * @param inARow echo requests that were lost, up to now
     */
    void look(long newReceived, long newSent, int inARow, Instant now) {
        boolean first = received == 0 && sent == 0;
        long millis =
                Math.max(LISTENING.toMillis(), Duration.between(looked, now).toMillis());
        if (!first && newReceived - received + newSent - sent > TALK_RATE * millis / 1_000) {
            talked = now;
        }
        // A node that hears nothing begins one handshake after the other, so that alone is no sign of a path.
        if (newReceived > received && newReceived - received != INITIATION) {
            heard = now;
            sentBefore = newSent;
            lostBefore = inARow;
        }
        lostBefore = Math.min(lostBefore, inARow);
        lost = inARow;
        received = newReceived;
        sent = newSent;
        looked = now;
    }

    /** Notes a sign of life that these counters do not show, such as a handshake. */
    void beats(Instant now) {
        heard = now;
    }

    boolean isTalking(Instant now) {
        return now.isBefore(talked.plus(TALK));
    }

    /** Whether the path to the node is dead. */
    boolean isSilent(Instant now) {
        boolean talks = isTalking(now);
        return lost - lostBefore >= (talks ? LOST_IN_TALK : LOST)
                && isSilentFor(talks ? SILENCE_IN_TALK : SILENCE, now);
    }

    boolean isSilentFor(Duration period, Instant now) {
        return !now.isBefore(heard.plus(period));
    }

    /** Whether an echo request was lost, and nothing heard since. */
    boolean isDoubtful() {
        return lost > lostBefore;
    }

    /**
     * Whether an echo request has to find out if the path is dead.
     *
     * @param nodes how many nodes there are
     */
    boolean isDoubted(int nodes, Instant now) {
        if (isTalking(now)) {
            return isSilentFor(SILENCE_IN_TALK, now);
        }
        return isSilentFor(sent - sentBefore > SIGN_OF_LIFE ? ANSWER : atRest(nodes), now);
    }

    static Duration atRest(int nodes) {
        Duration many = EACH.multipliedBy(nodes);
        return many.compareTo(AT_REST) > 0 ? many : AT_REST;
    }
}
