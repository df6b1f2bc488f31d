package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.manager.internal.flows.FlowBatch.Header;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Adds up dropped connections by reporter and source, in bounded memory. Not thread-safe. */
final class DropCounter {
    private static final int MAX_TRACKED = 250;
    private static final int MAX_LISTED = 20;

    private record Cause(String reporterName, String source) {}

    private final Map<Cause, Long> counts = new HashMap<>();
    private final List<FlowResult.Drop> summarized = new ArrayList<>();
    private long total;

    void add(Header header, Row row) {
        // A row without new connections stands for at least one older connection.
        long connections = Math.max(1, row.connections());
        total += connections;
        counts.merge(new Cause(header.reporterName(), row.flow().source()), connections, Long::sum);
        if (counts.size() > 2 * MAX_TRACKED) {
            counts.keySet().retainAll(Set.copyOf(select(counts, Cause::reporterName, MAX_TRACKED)));
        }
    }

    void add(FlowLosses.Eviction eviction) {
        total += eviction.connections();
        summarized.addAll(eviction.largest());
    }

    long total() {
        return total;
    }

    List<FlowResult.Drop> largest() {
        Map<FlowResult.Drop, Long> sums = new LinkedHashMap<>();
        counts.forEach(
                (cause, count) -> sums.merge(FlowBatch.toDrop(cause.reporterName, cause.source, 0), count, Long::sum));
        summarized.forEach(drop -> sums.merge(withCount(drop, 0), drop.connections(), Long::sum));
        return select(sums, FlowResult.Drop::reporter, MAX_LISTED).stream()
                .map(drop -> withCount(drop, sums.getOrDefault(drop, 0L)))
                .toList();
    }

    /** Takes each reporter's largest count, then each one's second largest, and so on, because counts can be forged. */
    private static <K> List<K> select(Map<K, Long> sums, Function<K, ?> reporter, int limit) {
        Map<Object, Integer> taken = new HashMap<>();
        Map<Integer, List<K>> rounds = new TreeMap<>();
        for (Map.Entry<K, Long> sum : sums.entrySet().stream()
                .sorted(Map.Entry.<K, Long>comparingByValue().reversed())
                .toList()) {
            int round = taken.merge(reporter.apply(sum.getKey()), 1, Integer::sum);
            rounds.computeIfAbsent(round, unused -> new ArrayList<>()).add(sum.getKey());
        }
        return rounds.values().stream().flatMap(List::stream).limit(limit).toList();
    }

    private static FlowResult.Drop withCount(FlowResult.Drop drop, long connections) {
        return new FlowResult.Drop(drop.reporter(), drop.source(), connections);
    }
}
