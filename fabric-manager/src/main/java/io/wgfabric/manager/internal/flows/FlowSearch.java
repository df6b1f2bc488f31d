package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.nodes.NodeResolver;
import io.wgfabric.core.internal.nodes.NodeResolver.Selection;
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
    private final @Nullable Selection from;
    private final @Nullable Selection to;
    private final @Nullable String reporter;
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

    /** A query whose names and selectors are resolved. */
    record Resolved(
            FlowQuery query,
            @Nullable Selection from,
            @Nullable Selection to,
            @Nullable String reporter) {
        /** @throws IllegalArgumentException if a name or selector is invalid */
        static Resolved of(FlowQuery query, NodeResolver resolver) {
            Selection reporter = resolve(query.reporter(), resolver);
            if (reporter != null && reporter.written().kind() != PolicySelector.Kind.NODE) {
                throw new IllegalArgumentException("'reporter' must be the name or ID of a node");
            }
            return new Resolved(
                    query,
                    resolve(query.from(), resolver),
                    resolve(query.to(), resolver),
                    reporter == null
                            ? null
                            : new NodeName(
                                            reporter.written().value(),
                                            reporter.written().tenant())
                                    .text());
        }

        private static @Nullable Selection resolve(@Nullable String text, NodeResolver resolver) {
            Selection selection = text == null ? null : resolver.resolve(text);
            if (selection != null && selection.selectors().contains(PolicySelector.SELF)) {
                throw new IllegalArgumentException("'self' cannot select flows; write user:NAME for both ends");
            }
            return selection;
        }
    }

    FlowSearch(SegmentStore store, Resolved resolved, FlowStore.@Nullable Filter filter) {
        this.store = store;
        query = resolved.query();
        from = resolved.from();
        to = resolved.to();
        reporter = resolved.reporter();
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
                && matches(to, flow.destination(), destinations)
                && matches(from, flow.source(), sources)
                && (filter == null || matches(filter, flow));
    }

    private boolean matches(@Nullable Selection selection, String json, Map<String, Boolean> cache) {
        if (selection == null) {
            return true;
        }
        // This runs for every row, so it avoids the lambda of computeIfAbsent.
        Boolean matches = cache.get(json);
        if (matches == null) {
            FlowRecord.Party party = party(json);
            matches = selection.matches(party.node(), TrafficSourceOrDestination.of(party));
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
