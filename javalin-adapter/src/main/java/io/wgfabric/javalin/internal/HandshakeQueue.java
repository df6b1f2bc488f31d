package io.wgfabric.javalin.internal;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Orders the TLS handshakes that wait for a CPU. The newest goes first, because its client is the least likely to give up
 * before it is finished. In arrival order, an overloaded server would work only on handshakes that are about to time out.
 *
 * <p>Three classes of source addresses take turns, so that none can crowd out the others: preferred ones, new ones, and
 * those that have had a turn and have more handshakes waiting, such as a NAT.
 * Times are monotonic nanoseconds. Not thread-safe.
 */
final class HandshakeQueue<T> {
    /** Shorter than the 8 s for which an agent waits, so that it learns of the overload and backs off. */
    static final Duration MAX_WAIT = Duration.ofSeconds(6);

    /** About what a small machine serves in a second, so that only a lasting overload reaches it. */
    private static final int LONG_QUEUE = 256;

    private record Source(String address, boolean isPreferred) {}

    private record Arrival(Source source, long time) {}

    private final int capacity;

    /** All waiting handshakes, oldest first. */
    private final Map<T, Arrival> arrivals = new LinkedHashMap<>();

    private final Map<Source, Deque<T>> bySource = new HashMap<>();
    private final Deque<Source> preferredTurns = new ArrayDeque<>();
    private final Deque<Source> firstTurns = new ArrayDeque<>();
    private final Deque<Source> laterTurns = new ArrayDeque<>();
    private final List<Deque<Source>> classes = List.of(preferredTurns, firstTurns, laterTurns);
    private int nextClass;

    HandshakeQueue(int capacity) {
        this.capacity = capacity;
    }

    /** Adds a handshake. The caller must call {@link #removeExcess} next. */
    void add(T handshake, String address, boolean isPreferred, long now) {
        var source = new Source(address, isPreferred);
        if (!bySource.containsKey(source)) {
            (isPreferred ? preferredTurns : firstTurns).addFirst(source);
        }
        bySource.computeIfAbsent(source, key -> new ArrayDeque<>()).addLast(handshake);
        arrivals.put(handshake, new Arrival(source, now));
    }

    /**
     * Returns whether another handshake is worth setting up. A long queue still admits the first one of an address, unless
     * as many addresses are waiting, so that a flood from a few cannot lock out the others.
     */
    boolean admits(String address, boolean isPreferred) {
        int limit = Math.min(capacity, LONG_QUEUE);
        return isPreferred
                || arrivals.size() < limit
                || (bySource.size() < limit && !bySource.containsKey(new Source(address, false)));
    }

    /** Removes the handshake whose turn it is. Returns null if none waits. */
    @Nullable T poll() {
        Source source = null;
        for (int i = 0; source == null && i < classes.size(); i++) {
            source = classes.get(nextClass).pollFirst();
            nextClass = (nextClass + 1) % classes.size();
        }
        if (source == null) {
            return null;
        }
        Deque<T> waiting = Objects.requireNonNull(bySource.get(source));
        T handshake = waiting.removeLast();
        arrivals.remove(handshake);
        if (waiting.isEmpty()) {
            bySource.remove(source);
        } else {
            (source.isPreferred() ? preferredTurns : laterTurns).addLast(source);
        }
        return handshake;
    }

    /** Removes the handshakes that have waited too long, and the oldest ones that exceed the capacity. */
    List<T> removeExcess(long now) {
        List<T> excess = new ArrayList<>();
        while (arrivals.size() > capacity || longestWait(now).compareTo(MAX_WAIT) >= 0) {
            Source source = arrivals.values().iterator().next().source();
            Deque<T> waiting = Objects.requireNonNull(bySource.get(source));
            T oldest = waiting.removeFirst();
            arrivals.remove(oldest);
            excess.add(oldest);
            if (waiting.isEmpty()) {
                bySource.remove(source);
                classes.forEach(turns -> turns.removeLastOccurrence(source));
            }
        }
        return excess;
    }

    private Duration longestWait(long now) {
        return Duration.ofNanos(
                arrivals.isEmpty()
                        ? 0
                        : now - arrivals.values().iterator().next().time());
    }
}
