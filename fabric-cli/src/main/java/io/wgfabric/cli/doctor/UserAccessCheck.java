package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.identity.IdentityProviderSettings;
import io.wgfabric.api.identity.UserInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.cli.doctor.ManagerHealthChecks.ManagerReport;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.manager.internal.identity.ProviderSettingsMapper;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the users and devices that are about to lose access. */
final class UserAccessCheck {
    private static final String CHECK = "users";
    private static final int MAX_LISTED = 5;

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
                            unconfirmedUsers(api.users().list()).stream(),
                            Stream.ofNullable(ProviderSettingsMapper.toProvider(settings)
                                            .nodes())
                                    .flatMap(nodes ->
                                            expiringDevices(api.nodes().list(), now.plus(nodes.warningPeriod()))
                                                    .stream()))
                    .toList();
        } catch (FabricException e) {
            return List.of(DiagnosticResult.warning(CHECK, "cannot check the users", String.valueOf(e.getMessage())));
        }
    }

    private static Optional<DiagnosticResult> unconfirmedUsers(List<UserInfo> users) {
        List<UserInfo> unconfirmed = users.stream()
                .filter(user -> user.status() == UserInfo.Status.UNCONFIRMED)
                .toList();
        return unconfirmed.isEmpty()
                ? Optional.empty()
                : Optional.of(DiagnosticResult.warning(
                        CHECK,
                        "the identity provider does not confirm " + pluralize(unconfirmed.size(), "user") + ": "
                                + abbreviate(
                                        unconfirmed.stream().map(UserInfo::name).toList()),
                        "'fabric user list -o wide' shows when their access ends. If a "
                                + "person has left, run: fabric user remove NAME"));
    }

    /** An agent warns its owner, but a WireGuard app cannot. */
    private static Optional<DiagnosticResult> expiringDevices(List<NodeInfo> nodes, Instant horizon) {
        List<String> expiring = new ArrayList<>();
        for (NodeInfo node : nodes) {
            NodeOwner owner = node.enrollment().owner();
            boolean isActive = !node.lifecycle().status().equals(NodeInfo.Status.EXPIRED.text());
            if (node.device() != null
                    && isActive
                    && owner != null
                    && owner.expires() != null
                    && owner.expires().isBefore(horizon)) {
                expiring.add(node.name() + " (" + owner.name() + ")");
            }
        }
        return expiring.isEmpty()
                ? Optional.empty()
                : Optional.of(DiagnosticResult.warning(
                        CHECK,
                        pluralize(expiring.size(), "device") + " will expire soon: " + abbreviate(expiring),
                        "ask the owners to renew them on the page 'My devices', or "
                                + "run: fabric node set-expiry NODE DURATION"));
    }

    private static String abbreviate(List<String> names) {
        return names.stream()
                .sorted()
                .limit(MAX_LISTED)
                .collect(Collectors.joining(", ", "", names.size() > MAX_LISTED ? " and others" : ""));
    }
}
