package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;

import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The server to replace, as seen from this host.
 *
 * @param running its interface; null if it is stopped, in a container or on another host
 * @param local the node on this host; null if there is none
 */
record MigrationSource(
        WgQuickFile file,
        ServerConfig server,
        HostInspector host,
        @Nullable RunningServer running,
        @Nullable LocalGateway local) {
    boolean isReplaced() {
        return local != null && host.hasKey(local.deviceInterface(), server.publicKey());
    }

    /** A server in a container shows only as a used port. */
    boolean isHere() {
        return running != null || (local != null && HostInspector.isPortInUse(server.port()));
    }

    /** Returns how many of the devices that the local gateway serves are not in the file. */
    int countOtherDevices() {
        Set<PublicKey> known = server.clientKeys();
        return local == null
                ? 0
                : (int) host.readInterface(local.deviceInterface()).config().peers().stream()
                        .filter(peer -> !known.contains(PeerSectionReader.keyOf(peer)))
                        .count();
    }

    boolean masquerades() {
        return HookCommand.of(file).stream().anyMatch(hook -> hook.text().matches("(?i).*(masquerade|snat).*"));
    }

    /** Handles the cases in which the import itself, rather than the cutover, would disturb the old server. */
    void checkImmediateEffects(List<PoolUsage> pools, List<NodeInfo> members, boolean inPlace, MigrationPlan plan) {
        List<Address> agents = members.stream()
                .filter(node -> node.device() == null)
                .flatMap(node -> node.addresses().stream())
                .toList();
        for (PoolUsage usage : pools) {
            Prefix pool = usage.pool();
            if (server.pools().stream().anyMatch(subnet -> subnet.contains(pool) && !subnet.equals(pool))) {
                plan.error(
                        NO_LINE,
                        "the server's subnet includes pool " + pool + "; narrow it with --address and a longer prefix");
            }
            if (running != null
                    && server.pools().stream().anyMatch(pool::overlaps)
                    && agents.stream().anyMatch(pool::contains)) {
                plan.error(
                        NO_LINE,
                        "the server's subnet overlaps pool " + pool
                                + ", which nodes use; stop the server before you import it");
            }
        }
        for (ServerConfig.Client peer : server.clients()) {
            DeviceTunnelOptions tunnel = peer.peer().tunnel();
            if (!inPlace && tunnel != null && tunnel.endpoint() != null) {
                String message =
                        "a gateway on another host would compete with the old server for this peer; stop the server first";
                if (running != null) {
                    plan.error(peer.line(), message);
                } else {
                    plan.warn(peer.line(), message);
                }
            }
        }
    }

    /** Returns the destinations that clients reach through this host, and whether each uses source NAT. */
    Map<Prefix, Boolean> inspectHost(boolean inPlace, List<Prefix> extraRoutes, MigrationPlan plan) throws IOException {
        Set<String> agentSysctls = local == null
                ? Set.of()
                : new HostSettingsStore(local.store()).forwarding().load();
        var analyzer =
                new HostAnalyzer(server, host.snapshot(running == null ? "all" : running.name(), agentSysctls), plan);
        if (running == null) {
            plan.change(NO_LINE, "a container or another program has the port; the gateway opens it once that stops");
            analyzer.checkPort(List.of());
            analyzer.checkInput(Objects.requireNonNull(local).deviceInterface());
            return masquerades()
                    ? analyzer.routesOfContainer().stream()
                            .distinct()
                            .collect(Collectors.toMap(route -> route, route -> true))
                    : Map.of();
        }
        Map<Prefix, Boolean> routes = analyzer.routes(running.name());
        if (local != null && inPlace) {
            plan.change(
                    NO_LINE,
                    "interface " + running.name() + " is running; the cutover replaces it with "
                            + local.deviceInterface());
            analyzer.checkPort(HookCommand.of(file));
            analyzer.checkInterfaceRules(running.name(), local.deviceInterface());
            if (masquerades()) {
                analyzer.checkSiteNat(running.name(), routes.keySet());
            }
            if (host.resolverFilesNaming(local.deviceInterface()).isEmpty()) {
                host.resolverFilesNaming(running.name())
                        .forEach(path -> plan.warn(
                                NO_LINE,
                                path + " serves DNS on " + running.name() + "; add " + local.deviceInterface()
                                        + " and restart the resolver"));
            }
            analyzer.checkSockets(
                    running.name(),
                    host.sockets(),
                    Stream.concat(routes.keySet().stream(), extraRoutes.stream())
                            .toList());
        }
        return routes;
    }
}
