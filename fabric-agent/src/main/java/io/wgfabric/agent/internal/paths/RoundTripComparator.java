package io.wgfabric.agent.internal.paths;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether another path is clearly faster than the selected one. Only paths of one kind compete, because a direct
 * path is always preferred to a relay.
 *
 * <p>The selected path counts with the lowest round-trip time that it has had, even before it was selected.
 * The tunnel's own traffic fills the queues
 * of whichever path it takes, so current times would make two similar paths alternate. Performs no I/O; not thread-safe.
 */
final class RoundTripComparator {
    /** The interval at which a connection measures its other paths. */
    static final long INTERVAL_MILLIS = 10_000;

    /** The time that a path must save, in addition to a quarter of the round trip. */
    private static final long MIN_GAIN_MILLIS = 5;

    /** Bounds the history of a peer that answers from ever new endpoints. */
    private static final int MAX_PATHS = 64;

    private final Map<NetworkPath, Long> lowestMillis = new HashMap<>();

    // The paths that were faster than the selected one in the current round of measurements, and in the one before.
    private Set<NetworkPath> ahead = new HashSet<>();
    private Set<NetworkPath> aheadBefore = Set.of();

    void startRound() {
        aheadBefore = ahead;
        ahead = new HashSet<>();
    }

    boolean hasAnswered(NetworkPath path) {
        return lowestMillis.containsKey(path);
    }

    Optional<Long> lowestMillis(NetworkPath path) {
        return Optional.ofNullable(lowestMillis.get(path));
    }

    /** Returns false if a path is too fast for any other to replace it. */
    boolean canImprove(NetworkPath selected) {
        return !hasAnswered(selected) || isFaster(0, selected);
    }

    void record(NetworkPath path, long roundTripMillis) {
        if (lowestMillis.size() == MAX_PATHS) {
            lowestMillis.clear();
        }
        lowestMillis.merge(path, roundTripMillis, Math::min);
    }

    /** Enters a measurement into the current round. Returns whether its path has now won two rounds in a row. */
    boolean compete(NetworkPath path, long roundTripMillis, NetworkPath selected) {
        if (path.getClass() != selected.getClass() || !isFaster(roundTripMillis, selected)) {
            return false;
        }
        ahead.add(path);
        return aheadBefore.contains(path);
    }

    private boolean isFaster(long roundTripMillis, NetworkPath selected) {
        return roundTripMillis + MIN_GAIN_MILLIS < lowestMillis.getOrDefault(selected, 0L) * 3 / 4;
    }
}
