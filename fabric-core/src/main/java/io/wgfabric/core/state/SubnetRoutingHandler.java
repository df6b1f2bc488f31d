package io.wgfabric.core.state;

import static io.wgfabric.core.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.state.CommandHandlerResult.rejected;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command.ApproveRoutes;
import io.wgfabric.api.Command.SetHub;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.Event;
import io.wgfabric.api.common.ClusterLimits;
import io.wgfabric.api.common.TemplatedMessage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressRanges;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.NodeRoutingConfig;
import io.wgfabric.api.node.Topology;
import io.wgfabric.core.state.InternalCommand.OfferRoutes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Handles the commands for mesh settings, hubs and subnet routes. */
final class SubnetRoutingHandler {

    private SubnetRoutingHandler() {}

    static CommandHandlerResult setMeshSettings(StateTransaction tx, SetMeshPolicy command) {
        Cluster cluster = tx.requireCluster();
        boolean hubTopology = command.policy().topology() == Topology.HUB;
        if (hubTopology && tx.nodes().values().stream().noneMatch(SubnetRoutingHandler::isHub)) {
            String message = "the hub-and-spoke topology needs at least one hub; choose one with 'fabric node hub'";
            return rejected("mesh", Reason.INVALID, message);
        }
        if (!hubTopology
                && FeatureLevelUpgradeHandler.isAtLeast(tx, FeatureLevels.TENANTS)
                && TenantIsolationHandler.hasAnyTenant(cluster)) {
            String message =
                    "the mesh topology cannot isolate tenants; remove the 'tenant:' rules from the access policy first";
            return rejected("mesh", Reason.INVALID, message);
        }
        tx.cluster = cluster.withMeshSettings(command.policy());
        tx.events.add(new Event.MeshPolicySet(command.policy()));
        Duration every = command.policy().rotateEvery();
        Object schedule = every == null ? TemplatedMessage.of("on demand") : "every " + every.toSeconds() + " s";
        return accepted(
                "mesh",
                "topology %s, keys rotated %s",
                command.policy().topology().text(),
                schedule);
    }

    static CommandHandlerResult setHub(StateTransaction tx, SetHub command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (command.hub() && node.endpoints().addresses().isEmpty()) {
            String template = "node %s cannot be a hub because it advertises no endpoint";
            return rejected(node.id(), Reason.INVALID, template, node.name());
        }
        if (command.hub()
                && FeatureLevelUpgradeHandler.isAtLeast(tx, FeatureLevels.PRIVILEGE_SEPARATION)
                && !consentsToHubRole(tx, node, node.routing())) {
            String template =
                    "node %s has not offered to be a hub; run 'fabric peer advertise-routes hub' on that node";
            return rejected(node.id(), Reason.INVALID, template, node.name());
        }
        if (!command.hub() && isLastHub(tx, node)) {
            return lastHubRejection(node);
        }
        tx.updateNode(node.withRouting(node.routing().withHub(command.hub())));
        return accepted(node.id(), command.hub() ? "hub role enabled" : "hub role disabled");
    }

    static CommandHandlerResult bypass(StateTransaction tx, InternalCommand.BypassHub command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        tx.updateNode(node.withRouting(node.routing().withBypassed(command.bypassed())));
        String message = command.bypassed()
                ? "the agent on this hub is not responding, so nodes relay their traffic through other hubs"
                : "other nodes can relay traffic through this hub again";
        return accepted(node.id(), message);
    }

    private static CommandHandlerResult lastHubRejection(Node node) {
        String template = "node %s is the last hub, and the hub topology requires one; add another hub first";
        return rejected(node.id(), Reason.INVALID, template, node.name());
    }

    /**
     * Returns whether a node agrees to act as a hub. Managers always do. Other nodes agree by advertising a route to an
     * address pool.
     */
    private static boolean consentsToHubRole(StateTransaction tx, Node node, NodeRoutingConfig routing) {
        return node.isManager()
                || pools(tx).stream().anyMatch(pool -> routing.offered().contains(pool));
    }

    private static List<Prefix> pools(StateTransaction tx) {
        return tx.cluster == null ? List.of() : tx.cluster.pools();
    }

    private static boolean isLastHub(StateTransaction tx, Node node) {
        Cluster cluster = tx.cluster;
        return cluster != null
                && cluster.meshSettings().topology() == Topology.HUB
                && isHub(node)
                && tx.nodes().values().stream()
                                .filter(SubnetRoutingHandler::isHub)
                                .count()
                        == 1;
    }

    private static boolean isHub(Node node) {
        return node.isActive() && node.isHub();
    }

    static CommandHandlerResult advertise(StateTransaction tx, OfferRoutes command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        TemplatedMessage error = validateRoutes(tx, command.networks());
        if (error != null) {
            return rejected(node.id(), Reason.INVALID, error);
        }
        for (Prefix network : command.networks()) {
            if (!node.routing().offered().contains(network) && !pools(tx).contains(network)) {
                CommandHandlerResult rejection = SubnetRouteChecker.checkRange(tx, node, network);
                if (rejection != null) {
                    return rejection;
                }
            }
        }
        NodeRoutingConfig routing = node.routing().withAdvertised(command.networks());
        boolean withdrewConsent = consentsToHubRole(tx, node, node.routing()) && !consentsToHubRole(tx, node, routing);
        if (withdrewConsent && isLastHub(tx, node)) {
            return lastHubRejection(node);
        }
        tx.updateNode(node.withRouting(withdrewConsent ? routing.withHub(false) : routing));
        return accepted(node.id(), "advertises %s", command.networks());
    }

    private static @Nullable TemplatedMessage validateRoutes(StateTransaction tx, List<Prefix> networks) {
        if (networks.size() > ClusterLimits.MAX_ROUTES) {
            return TemplatedMessage.of("a node can advertise at most %s routes", ClusterLimits.MAX_ROUTES);
        }
        if (new TreeSet<>(networks).size() < networks.size()) {
            return TemplatedMessage.of("the list of routes contains a duplicate");
        }
        List<Prefix> pools = pools(tx);
        boolean poolAdvertisementAllowed = FeatureLevelUpgradeHandler.isAtLeast(tx, FeatureLevels.PRIVILEGE_SEPARATION);
        for (Prefix network : networks) {
            if (network.length() == 0 || (poolAdvertisementAllowed && pools.contains(network))) {
                // A default route (exit node) yields to more specific routes, so it may overlap pools. Advertising a
                // pool itself signals consent to be a hub.
                continue;
            }
            for (Prefix pool : pools) {
                if (pool.overlaps(network)) {
                    return TemplatedMessage.of("%s overlaps with the cluster's pool %s", network, pool);
                }
            }
            Address address = network.address();
            if (AddressRanges.NON_ROUTABLE.stream()
                    .anyMatch(nonRoutable -> nonRoutable.isV4() == network.isV4() && nonRoutable.contains(address))) {
                return TemplatedMessage.of("%s is not a routable subnet", network);
            }
        }
        return null;
    }

    static CommandHandlerResult approve(StateTransaction tx, ApproveRoutes command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (new TreeSet<>(command.networks()).size() < command.networks().size()) {
            return rejected(node.id(), Reason.INVALID, "the list of routes contains a duplicate");
        }
        if (node.isDevice()) {
            // A device cannot advertise routes, so the operator's approval also advertises them.
            TemplatedMessage error = command.networks().stream().anyMatch(network -> network.length() == 0)
                    ? TemplatedMessage.of("an agentless device (a plain WireGuard client) cannot be an"
                            + " exit node; choose a node that runs the agent")
                    : validateRoutes(tx, command.networks());
            if (error != null) {
                return rejected(node.id(), Reason.INVALID, error);
            }
            node = node.withRouting(node.routing().withAdvertised(command.networks()));
        }
        List<Prefix> standby = new ArrayList<>();
        for (Prefix network : command.networks()) {
            if (FeatureLevelUpgradeHandler.isAtLeast(tx, FeatureLevels.PRIVILEGE_SEPARATION)
                    && pools(tx).contains(network)) {
                String template =
                        "%s is the cluster's address pool, not a subnet route; to let %s relay cluster traffic,"
                                + " run 'fabric node hub %s'";
                return rejected(node.id(), Reason.INVALID, template, network, node.name(), node.name());
            }
            if (!node.routing().offered().contains(network)) {
                String template = "node %s does not advertise %s; it advertises %s";
                return rejected(
                        node.id(),
                        Reason.INVALID,
                        template,
                        node.name(),
                        network,
                        node.routing().offered());
            }
            if (network.length() == 0 || node.routing().approved().contains(network)) {
                // Multiple exit nodes are allowed, because each node selects its own.
                continue;
            }
            CommandHandlerResult rejection = SubnetRouteChecker.checkApproval(tx, node, network);
            if (rejection != null) {
                return rejection;
            }
            for (Node other : tx.nodes().values()) {
                TemplatedMessage overlap =
                        command.sameSite() != null || other.id().equals(node.id())
                                ? null
                                : checkOverlap(tx, network, other);
                if (overlap != null) {
                    return rejected(node.id(), Reason.ADDRESS_TAKEN, overlap);
                }
                if (other.routing().activeRoutes().contains(network)) {
                    standby.add(network);
                }
            }
        }
        NodeRoutingConfig routing = node.routing().withApproved(command.networks());
        for (Prefix network : standby) {
            routing = routing.withActiveRoute(network, false);
        }
        tx.updateNode(node.withRouting(routing));
        return accepted(node.id(), "routes %s", command.networks());
    }

    private static @Nullable TemplatedMessage checkOverlap(StateTransaction tx, Prefix network, Node other) {
        List<Prefix> approved = other.routing().approved();
        if (!FeatureLevelUpgradeHandler.isAtLeast(tx, FeatureLevels.SITES)) {
            return approved.contains(network)
                    ? TemplatedMessage.of("%s is already routed through node %s", network, other.id())
                    : null;
        }
        return approved.stream()
                .filter(route -> route.length() > 0 && route.overlaps(network))
                .findFirst()
                .map(route -> TemplatedMessage.of(
                        "route %s overlaps with route %s of node %s; if both lead to the same hosts, approve"
                                + " the new route with --standby; otherwise renumber one of the subnets",
                        network, route, other.name()))
                .orElse(null);
    }

    /**
     * Moves a departing router's active subnet routes to standby routers. This happens in the same transaction. A
     * subnet that is missing from the netmap is not routed into the fabric, so its packets would leave unencrypted.
     */
    static void failOverRoutes(StateTransaction tx, Node departing) {
        for (Prefix network : departing.routing().activeRoutes()) {
            tx.nodes().values().stream()
                    .filter(node -> node.isActive()
                            && node.routing().approved().contains(network)
                            && !node.routing().activeRoutes().contains(network))
                    .findFirst()
                    .ifPresent(standby -> activateRouter(tx, new InternalCommand.UseRouter(standby.id(), network)));
        }
    }

    static CommandHandlerResult activateRouter(StateTransaction tx, InternalCommand.UseRouter command) {
        Node node = tx.nodes().get(command.node());
        Prefix network = command.network();
        if (node == null
                || !node.isActive()
                || network.length() == 0
                || !node.routing().approved().contains(network)) {
            return rejected(
                    command.node(),
                    Reason.NODE_WRONG_STATE,
                    "cannot fail over subnet %s to this node: it is not an approved standby "
                            + "router for that subnet",
                    network);
        }
        for (Node router : tx.nodes().values()) {
            if (router.routing().approved().contains(network)) {
                tx.updateNode(router.withRouting(
                        router.routing().withActiveRoute(network, router.id().equals(node.id()))));
            }
        }
        return accepted(node.id(), "active router for %s", network);
    }

    static @Nullable Prefix findOverlappingRoute(StateTransaction tx, Prefix pool) {
        for (Node node : tx.nodes().values()) {
            for (Prefix network : node.routing().approved()) {
                if (network.length() > 0 && network.overlaps(pool)) {
                    return network;
                }
            }
        }
        return null;
    }
}
