package io.wgfabric.cli.cluster;

import static io.wgfabric.cli.output.TableCellFormatter.text;

import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.cluster.ClusterStatus.ManagerInfo;
import io.wgfabric.api.cluster.ClusterStatus.RaftInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.output.CliRemedyWording;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.WatchOption;
import io.wgfabric.cli.support.AbstractApiCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code fabric status}, which prints a summary of the cluster. */
@Command(
        name = "status",
        description = "Show a summary of the cluster, as seen by the manager that responds.",
        footer = {"  fabric status", "  fabric status --watch", "  fabric status -o json"})
public final class ClusterStatusCommand extends AbstractApiCommand {
    @Mixin
    private WatchOption watchOption = new WatchOption();

    @Override
    protected void run() throws IOException {
        watchOption.show(printer, () -> client.api().cluster().status(), status -> format(status, printer.isWide()));
    }

    static String format(ClusterStatus status, boolean wide) {
        List<ManagerInfo> managers = TableCellFormatter.sortedByName(status.managers(), ManagerInfo::name);
        StringBuilder out = new StringBuilder();
        appendField(out, "Cluster", status.cluster());
        appendField(out, "Served by", status.manager().name() + ", version " + status.version());
        appendField(
                out, "Leader", status.leader() == null ? null : status.leader().name());
        String staleNote = Boolean.TRUE.equals(status.stale()) ? " (stale: not confirmed by a quorum)" : "";
        appendField(out, "Revision", status.revision() + staleNote);
        appendField(out, "Feature level", status.featureLevel() + upgradeHint(managers));
        appendField(out, "Epoch", status.epoch());
        appendField(out, "Sealing key", "generation " + status.sealingGeneration());
        String timeWarning = status.time().warning();
        if (timeWarning != null) {
            appendField(
                    out,
                    "Time",
                    CliRemedyWording.INSTANCE.word(timeWarning, status.time().remedy()));
        }
        String digestRevision = status.digestRevision() == null ? "" : " at revision " + status.digestRevision();
        appendField(out, "Digest", text(status.digest()) + digestRevision);
        appendField(out, "Pools", TableCellFormatter.join(status.pools()));
        String counts = Stream.of("online", "suspect", "offline", "pending", "quarantined", "expired")
                .map(state -> status.nodes().getOrDefault(state, 0) + " " + state)
                .collect(Collectors.joining(", "));
        appendField(out, "Nodes", status.nodes().getOrDefault("total", 0) + ": " + counts);
        if (Boolean.TRUE.equals(status.massFailure())) {
            appendField(out, "Mass failure", "silent nodes are not removed, replaced or skipped for up to an hour");
        }
        if (status.degradedNodes() > 0) {
            appendField(out, "Degraded", status.degradedNodes() + " of the online nodes; see 'fabric node list'");
        }
        appendField(out, "Tokens", status.tokens());
        for (ManagerInfo manager : managers) {
            if (isOnlineButDisconnected(manager)) {
                appendField(
                        out,
                        "Replication",
                        status.manager().name() + " has no connection to " + manager.name()
                                + "; if that lasts, run 'fabric doctor' on both");
            }
        }
        if (status.exportProblem() != null) {
            appendField(out, "Log export", status.exportProblem());
        }
        ClusterStatus.PolicyProblems policy = status.policy();
        if (policy != null) {
            policy.failedTests().forEach(failure -> appendField(out, "Policy", failure));
            policy.unmatchedSelectors().forEach(selector -> appendField(out, "Policy", "no node matches " + selector));
        }
        List<String> header = new ArrayList<>(List.of("ID", "NAME", "ROLE", "STATUS", "API"));
        if (wide) {
            RaftInfo raft = status.raft();
            String progress = ", committed " + raft.committed() + ", applied " + raft.applied();
            appendField(out, "Engine", status.engine());
            appendField(
                    out,
                    "Raft",
                    raft.role() + ", generation " + raft.generation() + ", term " + raft.term() + progress);
            header.addAll(List.of("VOTER", "SUPPORTS"));
        }
        TextTable table = TextTable.of(header);
        for (ManagerInfo manager : managers) {
            List<Object> row = new ArrayList<>(
                    List.of(manager.id(), manager.name(), roleOf(manager), manager.status(), text(manager.api())));
            if (wide) {
                boolean isVoter = status.voters().contains(manager.id().text());
                row.addAll(List.of(isVoter ? "yes" : "no", "level " + manager.maxFeatureLevel()));
            }
            table.row(row);
        }
        return out.append('\n').append(table).toString();
    }

    /** Returns a hint that lists the outdated managers. They keep the cluster from enabling newer features. */
    private static String upgradeHint(List<ManagerInfo> managers) {
        int highest =
                managers.stream().mapToInt(ManagerInfo::maxFeatureLevel).max().orElse(0);
        String outdated = managers.stream()
                .filter(manager -> manager.maxFeatureLevel() < highest)
                .map(manager -> manager.name() + " supports " + manager.maxFeatureLevel())
                .collect(Collectors.joining(", "));
        return outdated.isEmpty() ? "" : " (" + outdated + "; upgrade to reach level " + highest + ")";
    }

    private static void appendField(StringBuilder out, String label, @Nullable Object value) {
        out.append(label + " ".repeat(14 - label.length()) + text(value) + "\n");
    }

    private static String roleOf(ManagerInfo manager) {
        return isOnlineButDisconnected(manager) ? "disconnected" : manager.role();
    }

    /** The heartbeats of a manager can arrive through a third one. */
    private static boolean isOnlineButDisconnected(ManagerInfo manager) {
        return manager.lacksConnection() && manager.status().equals(NodeInfo.Status.ONLINE.text());
    }
}
