package io.wgfabric.jgroups.raft;

/**
 * A timeout that adapts to what the member observes: it begins as the shortest that the settings allow, grows with
 * need, and is back there once there was no need for a while.
 */
final class Patience {
    /** An observation counts for one to two times this many of the shortest timeouts. */
    private static final int MEMORY = 100;

    private final long shortest;
    private final long longest;
    private long needed;
    private long neededBefore;
    private long since;

    Patience(RaftSettings settings) {
        shortest = settings.electionMillis();
        longest = shortest << settings.electionDoublings();
    }

    long millis() {
        return Math.max(shortest, Math.max(needed, neededBefore));
    }

    /** Whether the timeout can ever be this long. */
    boolean canBe(long millis) {
        return millis <= longest;
    }

    void pass(long now) {
        if (now - since >= MEMORY * shortest) {
            since = now;
            neededBefore = needed;
            needed = 0;
        }
    }

    /**
     * Raises the timeout to this time. One call doubles it at most, since its cause may be a machine that was paused
     * once.
     */
    void need(long millis) {
        needed = Math.max(needed, Math.min(longest, Math.min(millis, 2 * millis())));
    }
}
