package io.wgfabric.cli.flows;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowRecord.Party;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Formats recorded flows for a terminal. */
public final class FlowFormatter {
    private static final int MAX_LISTED_DROPS = 3;

    private FlowFormatter() {}

    static String table(List<FlowRecord> flows, boolean wide) {
        List<String> header =
                new ArrayList<>(List.of("LAST SEEN", "FROM", "TO", "PORT", "VERDICT", "RULE", "CONNECTIONS"));
        if (wide) {
            header.addAll(List.of("FIRST SEEN", "FROM ADDRESS", "FROM TAGS", "TO ADDRESS", "TO TAGS", "REPORTED BY"));
        }
        TextTable table = TextTable.of(header);
        for (FlowRecord flow : flows) {
            List<Object> cells = List.of(
                    format(flow.lastSeen()),
                    format(flow.source()),
                    format(flow.destination()),
                    flow.port(),
                    flow.allowed() ? "allowed" : "denied",
                    TableCellFormatter.text(flow.rule()),
                    connections(flow),
                    format(flow.firstSeen()),
                    flow.source().address(),
                    TableCellFormatter.join(flow.source().tags()),
                    flow.destination().address(),
                    TableCellFormatter.join(flow.destination().tags()),
                    TableCellFormatter.join(flow.reporters().stream()
                            .map(FlowRecord.Reporter::name)
                            .toList()));
            table.row(cells.subList(0, header.size()));
        }
        return table.toString();
    }

    /** Describes the flows that a policy would deny, and the history in which they were found. */
    public static String preview(FlowResult denied) {
        StringBuilder text = new StringBuilder();
        if (!denied.records().isEmpty()) {
            TextTable table = new TextTable("LAST SEEN", "FROM", "TO", "PORT", "CONNECTIONS");
            denied.records()
                    .forEach(flow -> table.row(
                            format(flow.lastSeen()),
                            format(flow.source()),
                            format(flow.destination()),
                            flow.port(),
                            connections(flow)));
            text.append("The policy would deny " + pluralize(denied.records().size(), "recorded flow") + ":\n" + table);
        } else if (denied.history().since() == null) {
            text.append("There are no recorded flows to compare the policy with.\n");
        } else if (!denied.truncated()) {
            text.append("The policy would deny none of the recorded flows.\n");
        }
        if (denied.truncated()) {
            text.append("Warning: the search reached its limit, so the policy may deny flows that are not listed.\n");
        }
        coverage(denied).forEach(line -> text.append(line).append('\n'));
        return text.toString();
    }

    /** Returns the period that the history covers, and each reason why a connection may be missing from it. */
    static List<String> coverage(FlowResult result) {
        FlowResult.History history = result.history();
        List<String> lines = new ArrayList<>();
        if (history.since() != null) {
            lines.add("The flow history starts at " + format(history.since()) + " ("
                    + TimeFormat.formatRelative(history.since(), Instant.now()) + ").");
        } else if (history.enabled()) {
            lines.add("The flow history is empty. Nodes report a connection after about 10 seconds.");
        }
        if (!history.enabled()) {
            lines.add("Flow logs are off. To record connections, run: fabric mesh set --flow-logs on");
        }
        if (result.dropped() > 0) {
            lines.add("Warning: the history lacks " + pluralize(result.dropped(), "connection") + " of this period"
                    + result.drops().stream()
                            .limit(MAX_LISTED_DROPS)
                            .map(drop -> drop.connections() + " reported by " + drop.reporter()
                                    + (drop.source() == null ? "" : " as coming from " + drop.source()))
                            .collect(Collectors.joining(", ", ", including ", ".")));
        }
        if (history.problem() != null) {
            lines.add("Warning: " + history.problem());
        }
        return lines;
    }

    private static String connections(FlowRecord flow) {
        return flow.connections() == 0 ? "ongoing" : Long.toString(flow.connections());
    }

    private static String format(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static String format(Party party) {
        return party.displayName()
                + (party.owner() == null ? "" : " (" + party.owner() + ")")
                + (party.unverified() ? " [unverified]" : "");
    }
}
