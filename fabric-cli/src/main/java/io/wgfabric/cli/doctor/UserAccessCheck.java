package io.wgfabric.cli.doctor;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.identity.IdentityProviderSettings;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.manager.internal.cluster.ClusterIssueChecks;
import io.wgfabric.manager.internal.identity.ProviderSettingsMapper;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Reports the users and devices that are about to lose access. */
final class UserAccessCheck {
    private static final String CHECK = "users";

    private UserAccessCheck() {}

    /** Returns no results if the cluster has no identity provider. Peers are not allowed to run this check. */
    static List<DiagnosticResult> run(ControlPlaneClient client, List<ManagerReport> managers, Instant now) {
        return managers.stream()
                .filter(manager -> manager.status() != null)
                .findFirst()
                .map(manager -> check(CliFabric.using(client.forManagers(manager.address())), now))
                .orElse(List.of());
    }

    private static List<DiagnosticResult> check(Fabric api, Instant now) {
        try {
            IdentityProviderSettings settings = api.signIn().provider().provider();
            if (settings == null) {
                return List.of();
            }
            return Stream.concat(
                            ClusterIssueChecks.unconfirmedUsers(api.users().list().stream()),
                            Stream.ofNullable(ProviderSettingsMapper.toProvider(settings)
                                            .nodes())
                                    .flatMap(nodes -> ClusterIssueChecks.expiringDevices(
                                            api.nodes().list().stream(), now.plus(nodes.warningPeriod()))))
                    .map(DiagnosticResult::of)
                    .toList();
        } catch (FabricException e) {
            return List.of(DiagnosticResult.warning(CHECK, "cannot check the users", String.valueOf(e.getMessage())));
        }
    }
}
