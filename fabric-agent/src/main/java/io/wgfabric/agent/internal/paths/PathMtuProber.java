package io.wgfabric.agent.internal.paths;

import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the largest packet that passes a path, with padded checks (RFC 8899). It relies on no ICMP message. Sizes are those
 * of the packets inside the tunnel.
 *
 * <p>A search first probes the interface's MTU, which usually ends it. Each further round probes several sizes at once,
 * so that an application waits only a few round trips. Performs no I/O; times are monotonic milliseconds. Not thread-safe.
 */
final class PathMtuProber {
    /** The pause between searches, and thus how long a path that becomes narrower drops large packets. */
    static final long SEARCH_INTERVAL_MILLIS = 30_000;

    /** The size above which the search starts. Every network that can carry IPv6 leaves room for more. */
    static final int FLOOR = 1_024;

    private static final int STEP = CheckEnvelope.PADDING_BYTES;

    /** The lost probes after which a size counts as too large (MAX_PROBES, section 5.1.2). */
    private static final int MAX_PROBES = 3;

    private int interfaceMtu;
    private int reduced;
    private long dueAt = PathState.NEVER;

    // The current search. There is none while the number of rounds is 0.
    private int rounds;
    private int roundsWithoutProgress;
    private int largestAnswered;

    /** Returns the path's MTU, or 0 unless it is known to be below the interface's. */
    int reducedMtu() {
        return reduced;
    }

    /** Returns when {@link #nextRound} must be called. */
    long dueAt() {
        return dueAt;
    }

    boolean isSearching() {
        return rounds > 0;
    }

    /** Starts over, because the path has changed. The last result applies until there is a new one. */
    void restart() {
        rounds = 0;
        dueAt = PathState.NEVER;
    }

    /** Returns the sizes to probe now, in ascending order. */
    Set<Integer> nextRound(int currentInterfaceMtu, long timeoutMillis, long now) {
        if (rounds == 0) {
            interfaceMtu = currentInterfaceMtu;
            reduced = reduced < interfaceMtu ? reduced : 0;
            largestAnswered = 0;
            roundsWithoutProgress = 0;
        }
        if (rounds >= MAX_PROBES && largestAnswered > 0) {
            reduced = largestAnswered;
        }
        boolean isConfirmed = rounds == 1 && reduced > 0 && largestAnswered == reduced;
        if (isConfirmed || roundsWithoutProgress == MAX_PROBES) {
            finish(now);
            return Set.of();
        }
        NavigableSet<Integer> sizes = new TreeSet<>(List.of(reduced, interfaceMtu));
        if (rounds > 0) {
            for (int step = STEP; step < interfaceMtu; step *= 2) {
                sizes.add(Math.max(FLOOR, largestAnswered) + step);
            }
        } else if (reduced > 0) {
            sizes.add(reduced + STEP);
        }
        rounds++;
        roundsWithoutProgress++;
        dueAt = now + timeoutMillis;
        return sizes.subSet(largestAnswered, false, interfaceMtu, true);
    }

    /** Records that a probe on the current path was answered. */
    void onAnswer(int size, long now) {
        if (size >= interfaceMtu) {
            reduced = 0;
            largestAnswered = size;
            finish(now);
        } else if (size > largestAnswered && !isSearching()) {
            // The search has not waited long enough.
            restart();
        } else if (size > largestAnswered) {
            largestAnswered = size;
            roundsWithoutProgress = 0;
        }
    }

    private void finish(long now) {
        rounds = 0;
        dueAt = now + SEARCH_INTERVAL_MILLIS;
    }
}
