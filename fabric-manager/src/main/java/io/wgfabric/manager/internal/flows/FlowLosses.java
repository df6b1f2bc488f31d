package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.flows.FlowResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What a flow history no longer has. It is passed on to a manager that copies the history. Immutable.
 *
 * @param end the position after the lost batches
 * @param since when the newest deleted batch of tier 0 was received, or 0
 * @param damaged when batches were last left out of a copy because of a damaged file, or 0
 * @param evictions by hours since the epoch
 */
record FlowLosses(FlowCursor end, long since, long damaged, Map<Long, Eviction> evictions) {
    static final FlowLosses NONE = new FlowLosses(FlowCursor.START, 0, 0, Map.of());

    /** Keeps a week of evictions small enough for a message to the other managers. */
    private static final int SENT_DROPS_PER_HOUR = 3;

    /** The rows of about one hour that were deleted from the higher tiers to make room. */
    record Eviction(SegmentStore.Span windows, long connections, List<FlowResult.Drop> largest) {}

    FlowLosses {
        Objects.requireNonNull(end);
        evictions = Map.copyOf(evictions);
    }

    /** Managers evict the same rows, so the larger count of an hour is kept. Hours before {@code oldest} are not. */
    FlowLosses merge(FlowLosses other, long oldest) {
        Map<Long, Eviction> merged = new HashMap<>(evictions);
        other.evictions.forEach(
                (hour, eviction) -> merged.merge(hour, eviction, (a, b) -> a.connections < b.connections ? b : a));
        merged.values().removeIf(eviction -> eviction.windows.last() < oldest);
        return new FlowLosses(
                end.merge(other.end), Math.max(since, other.since), Math.max(damaged, other.damaged), merged);
    }

    /** Returns the losses that affect a reader between two positions, or {@link #NONE} if there are none. */
    FlowLosses between(FlowCursor after, FlowCursor next) {
        FlowCursor passed = end.between(after, next);
        if (passed.equals(FlowCursor.START)) {
            return NONE;
        }
        Map<Long, Eviction> brief = new HashMap<>(evictions);
        brief.replaceAll((hour, all) -> new Eviction(
                all.windows,
                all.connections,
                all.largest.stream().limit(SENT_DROPS_PER_HOUR).toList()));
        return new FlowLosses(passed, since, damaged, brief);
    }
}
