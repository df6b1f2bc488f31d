package io.wgfabric.raft.consensus;

/**
 * A timeout that adapts to observed delays. It starts at the configured minimum, grows when longer delays are observed,
 * and returns to the minimum after a period without them.
 */
final class AdaptiveTimeout {
    /**
     * How long observed delays are remembered, as a multiple of the minimum election timeout. A delay counts for one to
     * two such windows.
     */
    private static final int WINDOW_TIMEOUTS = 100;

    private final long minMillis;
    private final long maxMillis;
    private long windowMax;
    private long previousWindowMax;
    private long windowStart;

    AdaptiveTimeout(RaftSettings settings) {
        minMillis = settings.electionMillis();
        maxMillis = minMillis << settings.electionDoublings();
    }

    long millis() {
        return Math.max(minMillis, Math.max(windowMax, previousWindowMax));
    }

    boolean isWithinMax(long millis) {
        return millis <= maxMillis;
    }

    void advance(long now) {
        if (now - windowStart >= WINDOW_TIMEOUTS * minMillis) {
            windowStart = now;
            previousWindowMax = windowMax;
            windowMax = 0;
        }
    }

    /** Raises the timeout to {@code millis}, but at most doubles it. A delay may be a one-off pause. */
    void raiseTo(long millis) {
        windowMax = Math.max(windowMax, Math.min(maxMillis, Math.min(millis, 2 * millis())));
    }
}
