package io.wgfabric.api.flows;

import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.PolicySelector;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects records of the flow logs. A filter that is null matches every record. Immutable.
 *
 * <pre>{@code
 * FlowQuery.ALL.withTo("tag:db").withSince(Instant.now().minus(Duration.ofDays(1)))
 * }</pre>
 *
 * @param from selects the source as it was at the time of the connection: the name or ID of a node, the name of a service,
 *     or a {@link PolicySelector} other than {@code self}. A service stands for the tag that it has now. Unlike in a
 *     policy, an address or subnet also selects the nodes of tenants
 * @param to selects the destination in the same way
 * @param port the destination ports: a {@link PortRange}, or one without a protocol for both TCP and UDP
 * @param since selects the windows that ended at or after this time
 * @param until selects the windows that started before this time
 * @param allowed true for allowed connections, false for denied ones
 * @param reporter the name or ID of the only node whose reports are used, so that no other node affects the records
 * @param limit the maximum number of records, from 1 to {@value #MAX_LIMIT}
 */
public record FlowQuery(
        @Nullable String from,
        @Nullable String to,
        @Nullable String port,
        @Nullable Instant since,
        @Nullable Instant until,
        @Nullable Boolean allowed,
        @Nullable String reporter,
        int limit) {
    public static final int MAX_LIMIT = 1_000;

    /** Selects up to 100 recent records. */
    public static final FlowQuery ALL = new FlowQuery(null, null, null, null, null, null, null, 100);

    public FlowQuery {
        var unused = parsePorts(port);
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new IllegalArgumentException("'limit' must be between 1 and " + MAX_LIMIT);
        }
        if (since != null && until != null && !since.isBefore(until)) {
            throw new IllegalArgumentException("'since' must be before 'until'");
        }
    }

    private static List<PortRange> parsePorts(@Nullable String text) {
        Stream<String> ranges = text == null
                ? Stream.of("tcp", "udp", "icmp")
                : text.matches("[0-9-]+") ? Stream.of("tcp/" + text, "udp/" + text) : Stream.of(text);
        return ranges.map(PortRange::parse).toList();
    }

    /** Returns the ranges that {@link #port()} selects. */
    public List<PortRange> portRanges() {
        return parsePorts(port);
    }

    /** Returns a copy for the sources that a name or {@link PolicySelector} matches. */
    public FlowQuery withFrom(String selector) {
        return new FlowQuery(selector, to, port, since, until, allowed, reporter, limit);
    }

    /** Returns a copy for the destinations that a name or {@link PolicySelector} matches. */
    public FlowQuery withTo(String selector) {
        return new FlowQuery(from, selector, port, since, until, allowed, reporter, limit);
    }

    /** Returns a copy for destination ports, such as {@code tcp/5432} or {@code 53}. */
    public FlowQuery withPort(String range) {
        return new FlowQuery(from, to, range, since, until, allowed, reporter, limit);
    }

    public FlowQuery withSince(Instant time) {
        return new FlowQuery(from, to, port, time, until, allowed, reporter, limit);
    }

    public FlowQuery withUntil(Instant time) {
        return new FlowQuery(from, to, port, since, time, allowed, reporter, limit);
    }

    public FlowQuery withAllowed(boolean verdict) {
        return new FlowQuery(from, to, port, since, until, verdict, reporter, limit);
    }

    public FlowQuery withReporter(String node) {
        return new FlowQuery(from, to, port, since, until, allowed, node, limit);
    }

    public FlowQuery withLimit(int records) {
        return new FlowQuery(from, to, port, since, until, allowed, reporter, records);
    }
}
