package io.wgfabric.scale.docs;

import static java.util.stream.Collectors.joining;

import io.wgfabric.agent.internal.metrics.NodeMetrics;
import io.wgfabric.agent.internal.metrics.PeerStats;
import io.wgfabric.agent.internal.metrics.TrafficCounter;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.manager.internal.metrics.NodeHealthCollector;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Renders the metrics page from what a manager and an agent export in the Prometheus text format. */
final class MetricsReferenceGenerator {
    /** Matches the name, help, type and samples of a metric. JVM metrics vary with the JVM and are left out. */
    private static final Pattern FAMILY =
            Pattern.compile("# HELP (fabric_\\w+) (.*)\n# TYPE \\1 (\\w+)\n((?:fabric_.*\n)+)");

    private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

    private MetricsReferenceGenerator() {}

    static String page(String managerMetrics) {
        return """
                # Metrics

                This page lists the Prometheus metrics of managers and agents. [Monitoring](../runbook/monitoring.md) shows how to
                collect them and how to respond to alerts.

                ## Manager metrics

                Each manager serves these metrics at `/metrics` on its API port, together with Micrometer's standard `jvm_*`,
                `process_*` and `system_*` metrics. A histogram consists of `_bucket`, `_count` and `_sum` series, and a `_max`
                gauge with the largest recent value.

                Every manager records the joins, departures and key rotations of the whole cluster while it is running. Aggregate
                managers with `max`, not `sum`: `max by (role) (increase(fabric_node_joins_total[1h]))`.

                Metrics with a `node` label cover at most %d active nodes, starting with those that are offline or report a problem
                in `fabric_node_condition`. They leave out the nodes that are expected to come and go: devices, offline laptops of
                signed-in users, and ordinary ephemeral peers that report no problem.

                A subnet router reports the condition `subnet_unreachable` only if another router could take over its subnet.
                %s
                ## Agent metrics

                An agent that runs with `--metrics-file` writes these metrics to that file. A timestamp is absent until its event
                has occurred.
                %s""".formatted(NodeHealthCollector.MAX_NODES, table(managerMetrics), table(agentMetrics()));
    }

    /** Returns the metrics of an agent for which every optional value is present. */
    private static String agentMetrics() {
        PeerStats stats = new PeerStats(1, null, List.of(TunnelStatus.direct(NodeId.of(1), 0L)), 0);
        Instant time = Instant.EPOCH;
        return new NodeMetrics(
                        "",
                        "",
                        false,
                        stats,
                        TrafficCounter.ByteTotals.NONE,
                        StateVersion.NONE,
                        time,
                        time,
                        time,
                        0,
                        0,
                        0,
                        Map.of(),
                        time)
                .text();
    }

    private static String table(String exposition) {
        return FAMILY.matcher(exposition)
                .results()
                .filter(family -> !family.group(1).endsWith("_seconds_max"))
                .map(MetricsReferenceGenerator::row)
                .sorted()
                .collect(joining("", "\n| Metric | Type | Labels | Description |\n|---|---|---|---|\n", ""));
    }

    private static String row(MatchResult family) {
        String labels = LABEL.matcher(family.group(4))
                .results()
                .map(label -> label.group(1))
                .filter(label -> !label.equals("le"))
                .distinct()
                .map(label -> "`" + label + "`")
                .collect(joining(", "));
        return "| `%s` | %s | %s | %s |\n".formatted(family.group(1), family.group(3), labels, family.group(2));
    }
}
