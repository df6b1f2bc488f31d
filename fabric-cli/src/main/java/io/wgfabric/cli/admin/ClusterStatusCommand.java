package io.wgfabric.cli.admin;

import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.WatchOption;
import io.wgfabric.cli.support.ApiCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric status}, which prints a summary of the cluster. */
@Command(
        name = "status",
        description = "Show a summary of the cluster, as seen by the manager that responds.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric status", "  fabric status --watch", "  fabric status -o json"})
public final class ClusterStatusCommand extends ApiCommand {
    @Mixin
    private WatchOption watchOption = new WatchOption();

    @Override
    public Integer call() throws IOException {
        return watchOption.show(
                printer, () -> client.call("GET", "/v1/status", null), status -> format(status, printer.isWide()));
    }

    static String format(JsonNode status, boolean wide) {
        JsonNode nodes = status.path("nodes");
        StringBuilder out = new StringBuilder();
        appendField(out, "Cluster", TableCells.text(status, "cluster"));
        appendField(
                out,
                "Served by",
                TableCells.text(status.path("manager"), "name") + ", version " + TableCells.text(status, "version"));
        appendField(out, "Leader", TableCells.text(status.path("leader"), "name"));
        appendField(
                out,
                "Revision",
                TableCells.text(status, "revision")
                        + (status.path("stale").asBoolean(false) ? " (stale: not confirmed by a quorum)" : ""));
        appendField(out, "Feature level", TableCells.text(status, "level") + upgradeHint(status));
        appendField(out, "Epoch", TableCells.text(status, "epoch"));
        appendField(out, "Sealing key", "generation " + TableCells.text(status, "sealingGeneration"));
        if (status.path("time").has("trouble")) {
            appendField(out, "Time", TableCells.text(status.path("time"), "trouble"));
        }
        appendField(
                out,
                "Digest",
                TableCells.text(status, "digest")
                        + (status.has("digestRevision")
                                ? " at revision " + TableCells.text(status, "digestRevision")
                                : ""));
        appendField(out, "Pools", TableCells.join(status.path("pools")));
        appendField(
                out,
                "Nodes",
                nodes.path("total").asInt() + ": " + nodes.path("online").asInt() + " online, "
                        + nodes.path("suspect").asInt() + " suspect, "
                        + nodes.path("offline").asInt() + " offline, "
                        + nodes.path("pending").asInt() + " pending, "
                        + nodes.path("quarantined").asInt() + " quarantined");
        appendField(out, "Tokens", TableCells.text(status, "tokens"));
        List<String> header = new ArrayList<>(List.of("ID", "NAME", "ROLE", "STATUS", "API"));
        if (wide) {
            JsonNode raft = status.path("raft");
            appendField(
                    out,
                    "Raft",
                    TableCells.text(raft, "role") + ", term " + TableCells.text(raft, "term") + ", committed "
                            + TableCells.text(raft, "committed") + ", applied " + TableCells.text(raft, "applied"));
            header.addAll(List.of("VOTER", "SUPPORTS"));
        }
        TextTable table = TextTable.of(header);
        for (JsonNode manager : TableCells.sortedByName(status.path("managers"))) {
            List<String> row = new ArrayList<>();
            for (String field : List.of("id", "name", "role", "status", "api")) {
                row.add(TableCells.text(manager, field));
            }
            if (wide) {
                boolean isVoter = status.path("voters")
                        .valueStream()
                        .anyMatch(voter -> voter.asString("").equals(row.get(0)));
                row.addAll(List.of(isVoter ? "yes" : "no", "level " + TableCells.text(manager, "supports")));
            }
            table.row(row);
        }
        return out.append('\n').append(table).toString();
    }

    /** Lists the managers that hold the feature level back while others support a higher one. */
    private static String upgradeHint(JsonNode status) {
        int highest = 0;
        for (JsonNode manager : status.path("managers")) {
            highest = Math.max(highest, manager.path("supports").asInt());
        }
        List<String> outdated = new ArrayList<>();
        for (JsonNode manager : TableCells.sortedByName(status.path("managers"))) {
            int maxLevel = manager.path("supports").asInt();
            if (maxLevel < highest) {
                outdated.add(TableCells.text(manager, "name") + " supports " + maxLevel);
            }
        }
        return outdated.isEmpty()
                ? ""
                : " (" + String.join(", ", outdated) + "; upgrade to reach level " + highest + ")";
    }

    private static void appendField(StringBuilder out, String label, String value) {
        out.append(label).append(" ".repeat(14 - label.length())).append(value).append('\n');
    }
}
