package io.wgfabric.cli.doctor;

import io.wgfabric.api.FabricException;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.manager.internal.cluster.ClusterIssueChecks;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.util.List;

/** Reports the features that have not come back after a restore, a recovery or the removal of a manager. */
final class OutageCheck {
    private OutageCheck() {}

    /** Peers are not allowed to run this check. */
    static List<DiagnosticResult> run(ControlPlaneClient client, List<ManagerReport> managers) {
        try {
            return managers.stream()
                    .filter(manager -> manager.status() != null)
                    .limit(1)
                    .flatMap(
                            manager -> ClusterIssueChecks.outages(CliFabric.using(client.forManagers(manager.address()))
                                    .nodes()
                                    .outages()))
                    .map(DiagnosticResult::of)
                    .toList();
        } catch (FabricException e) {
            return List.of(DiagnosticResult.warning(
                    "manager", "cannot list the cluster's outages", String.valueOf(e.getMessage())));
        }
    }
}
