package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.manager.internal.flows.FlowBatch.Flow;
import io.wgfabric.manager.internal.flows.FlowBatch.Header;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Adds up the rows of a query by flow. If there are too many, the nodes take turns to keep their most recent ones.
 * A flow uses a turn of its reporter, which may lie, and one of its initiator, which may scan. Not thread-safe.
 */
final class FlowTotals {
    /** The total {@linkplain Flow#length length} of the flows in a result. */
    private static final int MAX_LENGTH = 1_000_000;

    private static final int MAX_CUTOFFS = 20_000;

    private record Pair(String reporter, String initiator) {}

    /** The sum of one reporter's rows of a flow. */
    private static final class Count {
        private final Flow flow;
        private final Header header;
        private final Pair pair;
        private long start = Long.MAX_VALUE;
        private long end;
        private long connections;
        private int pairTurn;
        private int reporterTurn;
        private int initiatorTurn;

        Count(Flow flow, Header header, String initiator) {
            this.flow = flow;
            this.header = header;
            pair = new Pair(header.reporter(), initiator);
        }

        int turn() {
            return Math.max(reporterTurn, initiatorTurn);
        }
    }

    /** The counts of a flow, by reporter. They share its strings. */
    private record Total(Flow flow, Map<String, Count> counts) {
        void add(Header header, Row row) {
            Count count = counts.computeIfAbsent(header.reporter(), node -> new Count(flow, header, row.initiator()));
            count.start = Math.min(count.start, header.start());
            count.end = Math.max(count.end, header.end());
            count.connections += row.connections();
        }

        FlowRecord toRecord() {
            return flow.toRecord(
                    counts.values().stream()
                            .mapToLong(count -> count.start)
                            .min()
                            .orElseThrow(),
                    counts.values().stream().mapToLong(count -> count.end).max().orElseThrow(),
                    counts.values().stream()
                            .map(count -> count.header.toReporter(count.connections))
                            .sorted(Comparator.comparing(FlowRecord.Reporter::name))
                            .toList());
        }
    }

    private final int limit;
    private final Map<Flow, Total> totals = new LinkedHashMap<>();

    /** For a node ID or a pair, the time up to which its rows would not get a turn. This only saves work. */
    private final Map<Object, Long> cutoffs = new HashMap<>();

    /** The same for all nodes, once their first turns fill the result. */
    private long cutoff = -1;

    private int length;
    private boolean truncated;

    FlowTotals(int limit) {
        this.limit = limit;
    }

    boolean isTruncated() {
        return truncated;
    }

    /** Returns false if every row whose window ends at this time is known to be too old. */
    boolean isRecentEnough(long end) {
        return !truncated || end > cutoff;
    }

    /** Returns false if a row is known to be too old to put its flow in the result. */
    boolean isCandidate(Header header, Row row) {
        return !truncated
                || (isAfterCutoff(header, header.reporter())
                        && isAfterCutoff(header, row.initiator())
                        && isAfterCutoff(header, new Pair(header.reporter(), row.initiator())));
    }

    private boolean isAfterCutoff(Header header, Object nodeOrPair) {
        return header.end() > cutoffs.getOrDefault(nodeOrPair, -1L);
    }

    void add(Header header, Row row) {
        Total total = totals.get(row.flow());
        if (total == null) {
            total = new Total(row.flow(), new HashMap<>(4));
            totals.put(row.flow(), total);
            length += row.flow().length();
        }
        total.add(header, row);
        if (totals.size() > 4 * FlowQuery.MAX_LIMIT || length > 2 * MAX_LENGTH) {
            trim();
        }
    }

    /** Discards the flows that do not fit in a result. */
    void trim() {
        if (cutoffs.size() > MAX_CUTOFFS) {
            cutoffs.clear();
        }
        Set<Flow> kept = Collections.newSetFromMap(new IdentityHashMap<>());
        length = 0;
        for (Count count : inTurns()) {
            if (kept.size() < limit && length < MAX_LENGTH) {
                length += kept.add(count.flow) ? count.flow.length() : 0;
                if (kept.size() == limit && count.turn() == 1) {
                    cutoff = count.end;
                }
            } else {
                String busier = count.reporterTurn >= count.initiatorTurn ? count.pair.reporter : count.pair.initiator;
                cutoffs.merge(count.pairTurn == 1 ? busier : count.pair, count.end, Math::max);
            }
        }
        truncated |= totals.keySet().retainAll(kept);
    }

    /** The pairs take turns first, so that neither node of a pair can use up the other's turns. */
    private List<Count> inTurns() {
        List<Count> counts = new ArrayList<>();
        totals.values().forEach(total -> counts.addAll(total.counts.values()));
        Map<Object, Integer> turns = new HashMap<>();
        counts.sort(Comparator.comparingLong(count -> -count.end));
        counts.forEach(count -> count.pairTurn = turns.merge(count.pair, 1, Integer::sum));
        counts.sort(Comparator.comparingInt(count -> count.pairTurn));
        for (Count count : counts) {
            Pair pair = count.pair;
            count.reporterTurn = turns.merge(pair.reporter, 1, Integer::sum);
            count.initiatorTurn =
                    pair.initiator.equals(pair.reporter) ? 0 : turns.merge(pair.initiator, 1, Integer::sum);
        }
        counts.sort(Comparator.comparingInt(Count::turn));
        return counts;
    }

    /** Resets the counts, and returns a visitor that adds only the rows of the remaining flows. */
    BiConsumer<Header, Row> recount() {
        totals.values().forEach(total -> total.counts.clear());
        var buckets = new BitSet();
        totals.keySet().forEach(flow -> buckets.set(bucket(flow)));
        return (header, row) -> {
            // Most rows fail the first test, which is much cheaper than the lookup.
            Total total = buckets.get(bucket(row.flow())) ? totals.get(row.flow()) : null;
            if (total != null) {
                total.add(header, row);
            }
        };
    }

    private static int bucket(Flow flow) {
        return (31 * flow.source().hashCode() + flow.destination().hashCode() + flow.port()) & 0xffff;
    }

    /** Returns the most recently seen flow first. */
    List<FlowRecord> toRecords() {
        return totals.values().stream()
                .filter(total -> !total.counts.isEmpty())
                .map(Total::toRecord)
                .sorted(Comparator.comparing(FlowRecord::lastSeen).reversed())
                .toList();
    }
}
