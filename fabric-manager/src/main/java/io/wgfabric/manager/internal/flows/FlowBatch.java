package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowRecord.Party;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A report in the form in which it is stored and replicated. A report has one batch for each
 * {@linkplain FlowShares tier} of its rows. Unmodifiable.
 */
record FlowBatch(Header header, List<Row> rows) {
    private static final PortRange ICMP = PortRange.parse("icmp");
    private static final int USUAL_FLOW_LENGTH = 512;

    /**
     * What the rows have in common. Times are milliseconds since the epoch.
     *
     * @param origin the ID of the store that accepted the report, plus the tier
     * @param sequence increases with each batch of the origin
     * @param id a hash of the reporter and its report ID
     * @param last whether this is the batch of its report that is written last
     */
    record Header(
            long origin,
            long sequence,
            long id,
            boolean last,
            long received,
            long start,
            long end,
            String reporter,
            String reporterName) {
        int tier() {
            return Math.floorMod(origin, FlowShares.TIERS);
        }

        long store() {
            return origin - tier();
        }

        FlowCursor position() {
            return FlowCursor.of(origin, sequence);
        }

        Header at(long newOrigin, long newSequence, boolean isLast) {
            return new Header(newOrigin, newSequence, id, isLast, received, start, end, reporter, reporterName);
        }

        FlowRecord.Reporter toReporter(long connections) {
            return new FlowRecord.Reporter(new NodeId(reporter), NodeName.parse(reporterName), connections);
        }
    }

    /**
     * The fields by which a query groups connections. An absent string is empty.
     *
     * @param source a {@link Party} as JSON, which a search can compare without parsing it
     * @param destination the same; absent for dropped connections
     */
    record Flow(
            String source, String destination, PortRange.Protocol protocol, int port, boolean allowed, String rule) {
        static Flow dropped(String source) {
            return new Flow(source, "", PortRange.Protocol.ICMP, 0, false, "");
        }

        boolean isDropped() {
            return destination.isEmpty();
        }

        /** Returns the number of characters that describe the two ends, which determines the heap that a flow needs. */
        int length() {
            return source.length() + destination.length();
        }

        boolean isToAnyOf(List<PortRange> ranges) {
            for (PortRange range : ranges) {
                if (range.overlaps(ports())) {
                    return true;
                }
            }
            return false;
        }

        PortRange ports() {
            return portRange(protocol, port);
        }

        FlowRecord toRecord(long start, long end, List<FlowRecord.Reporter> reporters) {
            return new FlowRecord(
                    Instant.ofEpochMilli(start),
                    Instant.ofEpochMilli(end),
                    parse(source),
                    parse(destination),
                    ports(),
                    allowed,
                    rule.isEmpty() ? null : rule,
                    reporters.stream()
                            .mapToLong(FlowRecord.Reporter::connections)
                            .max()
                            .orElse(0),
                    reporters);
        }
    }

    /** The connections of a flow. {@code initiator} is the ID of the node that opened them or routes their source. */
    record Row(Flow flow, String initiator, int connections) {
        List<String> strings() {
            return List.of(flow.source, flow.destination, flow.rule, initiator);
        }
    }

    static PortRange portRange(PortRange.Protocol protocol, int port) {
        return protocol == PortRange.Protocol.ICMP ? ICMP : new PortRange(protocol, port, port);
    }

    static String format(Party party) {
        return Json.mapper().writeValueAsString(party);
    }

    static Party parse(String party) {
        return Json.readTolerant(party.getBytes(StandardCharsets.UTF_8), Party.class);
    }

    static FlowResult.Drop toDrop(String reporterName, String source, long connections) {
        return new FlowResult.Drop(
                NodeName.parse(reporterName),
                source.isEmpty() ? null : parse(source).displayName(),
                connections);
    }

    /** Returns the number of rows, counting one with many tags or groups as several. */
    int weight() {
        return rows.stream()
                .mapToInt(row -> 1 + row.flow.length() / USUAL_FLOW_LENGTH)
                .sum();
    }

    FlowStore.Report toReport() {
        List<FlowRecord> records = new ArrayList<>();
        List<FlowResult.Drop> drops = new ArrayList<>();
        for (Row row : rows) {
            if (row.flow.isDropped()) {
                drops.add(toDrop(header.reporterName, row.flow.source, row.connections));
            } else {
                records.add(row.flow.toRecord(header.start, header.end, List.of(header.toReporter(row.connections))));
            }
        }
        String id = HexFormat.of().toHexDigits(header.id + header.tier());
        return new FlowStore.Report(id, Instant.ofEpochMilli(header.end), records, drops);
    }
}
