package io.wgfabric.manager.internal.rest.audit;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A search of the main audit log and the node log. Each revision has at most one entry in either, so revisions order
 * the results and serve as cursors. A search reads every retained entry. Immutable.
 */
public final class AuditSearch {
    private static final int MAX_FILTER_LENGTH = 256;

    /**
     * One page of the audit log entries that match a search.
     *
     * @param items the matching entries, newest first
     * @param next the {@code before} value for the next page; absent on the last page
     * @param total the number of matching entries on all pages
     * @param actions the actions that occur in the logs, whether or not they match
     * @param stale true if no leader confirmed that the read is current; otherwise absent
     */
    public record AuditSearchResponse(
            List<AuditMatch> items,
            @Nullable Long next,
            int total,
            List<String> actions,
            @Nullable Boolean stale) {}

    private final Predicate<AuditMatch> filter;
    private final long before;

    /**
     * Reads the filters and the cursor from a request's query parameters.
     *
     * @throws io.wgfabric.manager.internal.rest.routing.ProblemDetailsException if one is empty, malformed or
     *     longer than 256 characters
     */
    public AuditSearch(RestExchange exchange) {
        before = exchange.numberParam("before", Long.MAX_VALUE, 0, Long.MAX_VALUE);
        filter = ifPresent(text(exchange, "text"), AuditMatch::contains)
                .and(ifPresent(text(exchange, "actor"), AuditMatch::hasActor))
                .and(ifPresent(text(exchange, "subject"), AuditMatch::hasSubject))
                .and(ifPresent(
                        text(exchange, "action"),
                        (match, action) -> match.entry().action().equals(action)))
                .and(ifPresent(flag(exchange, "rejected"), (match, rejected) -> match.rejected() == rejected))
                .and(ifPresent(flag(exchange, "nodes"), (match, nodeLog) -> match.nodeLog() == nodeLog))
                .and(ifPresent(
                        time(exchange, "since"),
                        (match, since) -> !match.entry().time().isBefore(since)))
                .and(ifPresent(
                        time(exchange, "until"),
                        (match, until) -> match.entry().time().isBefore(until)));
    }

    /** Returns at most {@code limit} entries, which must be positive. */
    public AuditSearchResponse run(AsyncRestResponder.ReadResult read, int limit) {
        List<AuditMatch> all = newestFirst(read.view());
        List<AuditMatch> matches = all.stream().filter(filter).toList();
        List<AuditMatch> remaining =
                matches.stream().filter(match -> match.revision() < before).toList();
        return new AuditSearchResponse(
                remaining.stream().limit(limit).toList(),
                remaining.size() > limit ? remaining.get(limit - 1).revision() : null,
                matches.size(),
                all.stream()
                        .map(match -> match.entry().action())
                        .distinct()
                        .sorted()
                        .toList(),
                read.staleFlag());
    }

    private static List<AuditMatch> newestFirst(FabricStateView view) {
        Map<String, String> names = new HashMap<>();
        Stream.concat(view.removedNodes().stream().map(RemovedNode::node), view.nodes().stream())
                .forEach(node -> names.put(node.id().text(), node.name().text()));
        view.users().forEach(user -> names.put(user.id(), user.name()));
        // A revoked credential is still named by what it has created.
        view.tokens()
                .forEach(token -> names.putIfAbsent(
                        token.provenance().creator(), token.provenance().creatorName()));
        view.operators().forEach(operator -> names.put(operator.id().text(), operator.name()));
        return Stream.concat(
                        view.audit().stream().map(entry -> AuditMatch.of(entry, false, names)),
                        view.nodeAudit().stream().map(entry -> AuditMatch.of(entry, true, names)))
                .sorted(Comparator.comparingLong(AuditMatch::revision).reversed())
                .toList();
    }

    private static <T> Predicate<AuditMatch> ifPresent(Optional<T> value, BiPredicate<AuditMatch, T> condition) {
        return match -> value.isEmpty() || condition.test(match, value.get());
    }

    private static Optional<String> text(RestExchange exchange, String name) {
        String value = exchange.queryParam(name);
        if (value != null && (value.isEmpty() || value.length() > MAX_FILTER_LENGTH)) {
            throw invalid("query parameter '" + name + "' must be 1 to " + MAX_FILTER_LENGTH + " characters long");
        }
        return Optional.ofNullable(value);
    }

    private static Optional<Boolean> flag(RestExchange exchange, String name) {
        return exchange.queryParam(name) == null ? Optional.empty() : Optional.of(exchange.booleanParam(name));
    }

    private static Optional<Instant> time(RestExchange exchange, String name) {
        try {
            return text(exchange, name).map(Instant::parse);
        } catch (DateTimeParseException e) {
            throw invalid("query parameter '" + name + "' must be an RFC 3339 time, such as 2026-01-31T08:00:00Z");
        }
    }
}
