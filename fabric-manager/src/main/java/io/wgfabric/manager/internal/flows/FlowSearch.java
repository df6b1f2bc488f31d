package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.manager.internal.flows.FlowBatch.Flow;
import io.wgfabric.manager.internal.flows.FlowBatch.Header;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import io.wgfabric.manager.internal.flows.SegmentStore.Segment;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one query. It holds one segment and the flows of the result in memory, however many flows match. If many more
 * match than the limit allows, one pass selects the flows, and a second pass counts their connections.
 */
final class FlowSearch {
    /** The time limit of a pass. Two of them end before a client gives up. */
    private static final Duration PASS_TIMEOUT = Duration.ofSeconds(5);

    private static final int MAX_CACHED_FLOWS = 10_000;
    private static final int MAX_PARSED_LENGTH = 1_000_000;

    private final SegmentStore store;
    private final List<Segment> segments;
    private final FlowQuery query;
    private final List<PortRange> ports;
    private final FlowStore.@Nullable Filter filter;
    private final long since;
    private final long until;
    private final FlowTotals totals;

    // These caches are cleared after each segment, whose size therefore bounds them.
    private final Map<String, Boolean> sources = new HashMap<>();
    private final Map<String, Boolean> destinations = new HashMap<>();
    private final Map<Flow, Boolean> filtered = new HashMap<>();

    private final Map<String, FlowRecord.Party> parties = new HashMap<>();
    private DropCounter drops = new DropCounter();
    private int parsedLength;

    FlowSearch(SegmentStore store, FlowQuery query, FlowStore.@Nullable Filter filter) {
        this.store = store;
        this.query = query;
        this.filter = filter;
        ports = query.portRanges();
        totals = new FlowTotals(query.limit());
        // Floods come last, so that they cannot use up the time of the other records.
        segments = store.newestFirst().stream()
                .sorted(Comparator.comparing(segment -> segment.tier() == FlowShares.TOP_TIER))
                .toList();
        since = query.since() == null ? 0 : toMillis(query.since());
        until = query.until() == null ? Long.MAX_VALUE : Math.max(0, toMillis(query.until())) - 1;
    }

    /** Saturates instead of overflowing. */
    private static long toMillis(Instant time) {
        return TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, time));
    }

    /** {@code history} is called last, because the search may find damage. */
    FlowResult run(Supplier<FlowResult.History> history) throws IOException {
        boolean complete = pass(totals::isRecentEnough, this::select);
        boolean skippedRows = totals.isTruncated();
        totals.trim();
        if (skippedRows) {
            drops = new DropCounter();
            complete &= pass(end -> true, totals.recount());
        }
        store.evictions().stream()
                .filter(eviction -> eviction.windows().overlaps(since, until))
                .forEach(drops::add);
        return new FlowResult(
                totals.toRecords(), totals.isTruncated() || !complete, drops.total(), drops.largest(), history.get());
    }

    /** Visits the rows in the time range whose windows end late enough. Returns false if it ran out of time. */
    private boolean pass(LongPredicate isRecentEnough, BiConsumer<Header, Row> visitor) throws IOException {
        long deadline = System.nanoTime() + PASS_TIMEOUT.toNanos();
        for (Segment segment : segments) {
            if (segment.windows().overlaps(since, until)
                    && isRecentEnough.test(segment.windows().last())) {
                // With the newest batch first, few flows are added only to be displaced.
                Deque<FlowBatch> batches = new ArrayDeque<>();
                store.scan(segment, header -> header.end() >= since && header.start() <= until, batches::push);
                while (!batches.isEmpty() && System.nanoTime() - deadline <= 0) {
                    visit(batches.pop(), visitor);
                }
                List.of(sources, destinations, filtered).forEach(Map::clear);
                if (System.nanoTime() - deadline > 0) {
                    return false;
                }
            }
        }
        return true;
    }

    private void visit(FlowBatch batch, BiConsumer<Header, Row> visitor) {
        String reporter = query.reporter();
        boolean wanted = reporter == null
                || reporter.equals(
                        NodeId.isValid(reporter)
                                ? batch.header().reporter()
                                : batch.header().reporterName());
        for (Row row : batch.rows()) {
            if (row.flow().isDropped()) {
                drops.add(batch.header(), row);
            } else if (wanted) {
                visitor.accept(batch.header(), row);
            }
        }
    }

    private void select(Header header, Row row) {
        if (totals.isCandidate(header, row) && matches(row.flow())) {
            totals.add(header, row);
        }
    }

    private boolean matches(Flow flow) {
        return (query.allowed() == null || query.allowed() == flow.allowed())
                && (query.port() == null || flow.isToAnyOf(ports))
                && matches(query.to(), flow.destination(), destinations)
                && matches(query.from(), flow.source(), sources)
                && (filter == null || matches(filter, flow));
    }

    private boolean matches(@Nullable PolicySelector selector, String json, Map<String, Boolean> cache) {
        if (selector == null) {
            return true;
        }
        // This runs for every row, so it avoids the lambda of computeIfAbsent.
        Boolean matches = cache.get(json);
        if (matches == null) {
            FlowRecord.Party party = party(json);
            boolean hasId = selector.kind() == PolicySelector.Kind.NODE
                    && party.node() != null
                    && party.node().text().equals(selector.value());
            // In a policy, an address never matches the node of a tenant, but a search must find it.
            boolean hasAddress = selector.kind() == PolicySelector.Kind.NETWORK
                    && selector.prefix().contains(party.address());
            matches =
                    hasId || hasAddress || TrafficSourceOrDestination.of(party).matches(selector);
            cache.put(json, matches);
        }
        return matches;
    }

    private boolean matches(FlowStore.Filter condition, Flow flow) {
        if (filtered.size() == MAX_CACHED_FLOWS) {
            filtered.clear();
        }
        return filtered.computeIfAbsent(
                flow, unused -> condition.test(party(flow.source()), party(flow.destination()), flow.ports()));
    }

    private FlowRecord.Party party(String json) {
        if (parsedLength > MAX_PARSED_LENGTH) {
            parties.clear();
            parsedLength = 0;
        }
        return parties.computeIfAbsent(json, unused -> {
            parsedLength += json.length();
            return FlowBatch.parse(json);
        });
    }
}
