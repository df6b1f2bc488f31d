package io.wgfabric.cli.doctor;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Checks each manager's copy of the flow history. */
final class FlowLogCheck {
    private static final String CHECK = "flows";

    /** How long dropped connections cause a warning. */
    private static final Duration DROP_WARNING = Duration.ofDays(1);

    private FlowLogCheck() {}

    /** Returns no results if flow logs are off. Peers are not allowed to run this check. */
    static List<DiagnosticResult> run(ControlPlaneClient client, List<ManagerReport> managers, Instant now) {
        List<DiagnosticResult> results = new ArrayList<>();
        for (ManagerReport manager : managers) {
            if (manager.status() == null) {
                continue;
            }
            try {
                FlowResult.History history = CliFabric.using(client.forManagers(manager.address()))
                        .flows()
                        .history();
                if (history.enabled()) {
                    results.add(check(manager.name(), history, now));
                }
            } catch (FabricException e) {
                results.add(DiagnosticResult.warning(
                        CHECK, manager.name() + " did not describe its flow history", String.valueOf(e.getMessage())));
            }
        }
        return results;
    }

    static DiagnosticResult check(String manager, FlowResult.History history, Instant now) {
        if (history.problem() != null) {
            return DiagnosticResult.warning(
                    CHECK, "the flow history of " + manager + " is incomplete", history.problem());
        }
        String summary = history.since() == null
                ? manager + " has no flow records yet"
                : "%s has flow records since %s (%d of %d MiB)"
                        .formatted(
                                manager,
                                history.since().truncatedTo(ChronoUnit.SECONDS),
                                history.bytes() >> 20,
                                history.maxBytes() >> 20);
        if (history.lastDrop() != null && history.lastDrop().isAfter(now.minus(DROP_WARNING))) {
            return DiagnosticResult.warning(
                    CHECK,
                    summary + ", but connections of the last day were dropped",
                    "run 'fabric flows --since 1d' to see their sources");
        }
        return DiagnosticResult.ok(CHECK, summary);
    }
}
