package io.wgfabric.cli.doctor;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.manager.internal.cluster.ClusterIssueChecks;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Checks each manager's copy of the flow history. */
final class FlowLogCheck {
    private static final String CHECK = "flows";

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
        return ClusterIssueChecks.flowHistory(manager, history, now)
                .map(DiagnosticResult::of)
                .findFirst()
                .orElseGet(() -> DiagnosticResult.ok(CHECK, ClusterIssueChecks.describe(manager, history)));
    }
}
