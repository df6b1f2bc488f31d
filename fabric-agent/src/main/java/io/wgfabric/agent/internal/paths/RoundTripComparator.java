package io.wgfabric.agent.internal.paths;

import java.util.HashSet;
import java.util.Set;

/**
 * Decides whether another path is clearly faster than the selected one. Only paths of one kind compete, because a direct
 * path is always preferred to a relay.
 *
 * <p>The selected path counts with the lowest round-trip time that it has had. The tunnel's own traffic fills the queues
 * of whichever path it takes, so current times would make two similar paths alternate. Performs no I/O; not thread-safe.
 */
final class RoundTripComparator {
    /** The interval at which a connection measures its other paths. */
    static final long INTERVAL_MILLIS = 10_000;

    /** The time that a path must save, in addition to a quarter of the round trip. */
    private static final long MIN_GAIN_MILLIS = 5;

    private final NetworkPath selected;

    /** The paths that were faster when they last answered. */
    private final Set<NetworkPath> ahead = new HashSet<>();

    private long lowestMillis = Integer.MAX_VALUE;
    private long samples;

    RoundTripComparator(NetworkPath selected) {
        this.selected = selected;
    }

    NetworkPath selected() {
        return selected;
    }

    /** Returns false if the selected path is too fast for any other to replace it. */
    boolean canImprove() {
        return isFaster(0);
    }

    /** Records a round-trip time. Returns whether its path was faster twice in a row, and should be selected. */
    boolean record(NetworkPath path, long roundTripMillis) {
        if (path.equals(selected)) {
            lowestMillis = Math.min(lowestMillis, roundTripMillis);
            samples++;
        } else if (path.getClass() == selected.getClass() && samples > 1 && isFaster(roundTripMillis)) {
            return !ahead.add(path);
        }
        ahead.remove(path);
        return false;
    }

    private boolean isFaster(long roundTripMillis) {
        return roundTripMillis + MIN_GAIN_MILLIS < lowestMillis * 3 / 4;
    }
}
