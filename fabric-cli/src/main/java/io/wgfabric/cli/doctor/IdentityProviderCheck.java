package io.wgfabric.cli.doctor;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.identity.SignInApi.IdentityProviderHealth;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.util.List;
import java.util.stream.Stream;

/** Makes each manager test the identity provider, because their networks and trust stores can differ. */
final class IdentityProviderCheck {
    private static final String CHECK = "sso";

    private IdentityProviderCheck() {}

    /** Returns no results if the cluster has no identity provider. Peers are not allowed to run this check. */
    static List<DiagnosticResult> run(ControlPlaneClient client, List<ManagerReport> managers) {
        return managers.stream()
                .filter(manager -> manager.status() != null)
                .flatMap(manager -> check(CliFabric.using(client.forManagers(manager.address())), manager.name()))
                .distinct()
                .toList();
    }

    private static Stream<DiagnosticResult> check(Fabric api, String manager) {
        IdentityProviderHealth health;
        try {
            health = api.signIn().checkProvider();
        } catch (FabricException e) {
            return Stream.of(DiagnosticResult.warning(
                    CHECK, manager + " did not test the identity provider", String.valueOf(e.getMessage())));
        }
        if (health.issuer() == null) {
            return Stream.empty();
        }
        if (health.error() != null) {
            return Stream.of(DiagnosticResult.failed(CHECK, "users cannot sign in at " + manager, health.error()));
        }
        return Stream.concat(
                Stream.of(DiagnosticResult.ok(CHECK, manager + " can use " + health.issuer())),
                health.warnings().stream().map(warning -> DiagnosticResult.warning(CHECK, warning, "")));
    }
}
