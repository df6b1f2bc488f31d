package io.wgfabric.core.state;

import io.wgfabric.api.Address;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command.ApproveRoutes;
import io.wgfabric.api.Command.SetHub;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeRouting;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Topology;
import io.wgfabric.core.state.InternalCommand.OfferRoutes;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The rules of who forwards for whom: the topology, its hubs, and the networks behind nodes. */
final class MeshRules {
    /**
     * The networks that are never routed: this host (RFC 1122 section 3.2.1.3), one link (RFC 3927, RFC 4291 section
     * 2.4), and multicast.
     */
    private static final List<Prefix> NOT_ROUTED = List.of(
            Prefix.parse("0.0.0.0/8"),
            Prefix.parse("127.0.0.0/8"),
            Prefix.parse("169.254.0.0/16"),
            Prefix.parse("224.0.0.0/4"),
            Prefix.parse("::/127"),
            Prefix.parse("fe80::/10"),
            Prefix.parse("ff00::/8"));

    private MeshRules() {}

    static Verdict setPolicy(Draft draft, SetMeshPolicy command) {
        Cluster cluster = draft.cluster;
        if (cluster == null) {
            throw new IllegalStateException("permissions ask for a cluster first");
        }
        boolean hubs = command.policy().topology() == Topology.HUB;
        if (hubs && draft.nodes().values().stream().noneMatch(MeshRules::isHub)) {
            return Verdict.refused(
                    "mesh",
                    Reason.INVALID,
                    "no node could be a hub: one that the others can reach has to be told so, with 'fabric node hub'");
        }
        if (!hubs && LevelRules.isAt(draft, Levels.TENANTS) && TenantRules.hasAny(cluster)) {
            return Verdict.refused(
                    "mesh",
                    Reason.INVALID,
                    "in a mesh the tenants would see each other; take their rules out of the access policy first");
        }
        draft.cluster = cluster.withMeshSettings(command.policy());
        draft.events.add(new Event.MeshPolicySet(command.policy()));
        return Verdict.accepted(
                "mesh",
                "topology " + command.policy().topology().text() + ", keys rotated "
                        + (command.policy().rotateEvery() == null
                                ? "when asked for"
                                : "every " + command.policy().rotateEvery().toSeconds() + " s"));
    }

    static Verdict setHub(Draft draft, SetHub command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return NodeRules.unknown(command.node());
        }
        if (command.hub() && node.endpoints().addresses().isEmpty()) {
            return Verdict.refused(
                    node.id(),
                    Reason.INVALID,
                    "node " + node.name() + " offers no address at which others reach it; a hub needs one");
        }
        if (command.hub() && LevelRules.isAt(draft, Levels.FAIR) && !isWilling(draft, node, node.routing())) {
            return Verdict.refused(
                    node.id(),
                    Reason.INVALID,
                    "node " + node.name() + " does not offer to forward for others; who runs that machine says"
                            + " 'fabric peer offer hub' there");
        }
        if (!command.hub() && isLastHub(draft, node)) {
            return lastHub(node);
        }
        draft.changeNode(node.withRouting(node.routing().withHub(command.hub())));
        return Verdict.accepted(node.id(), command.hub() ? "is a hub" : "is no hub");
    }

    static Verdict bypass(Draft draft, InternalCommand.BypassHub command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return NodeRules.unknown(command.node());
        }
        draft.changeNode(node.withRouting(node.routing().withBypassed(command.bypassed())));
        return Verdict.accepted(
                node.id(),
                command.bypassed() ? "its agent is silent, so spokes use other hubs" : "spokes may use it again");
    }

    private static Verdict lastHub(Node node) {
        return Verdict.refused(
                node.id(),
                Reason.INVALID,
                "node " + node.name() + " is the last hub of a cluster that needs one; make another one first");
    }

    /**
     * Whether a node's own administrator lets it forward between others: one who offers a pool does, and one who runs a
     * manager.
     */
    private static boolean isWilling(Draft draft, Node node, NodeRouting routes) {
        return node.isManager()
                || pools(draft).stream().anyMatch(pool -> routes.offered().contains(pool));
    }

    private static List<Prefix> pools(Draft draft) {
        return draft.cluster == null ? List.of() : draft.cluster.pools();
    }

    private static boolean isLastHub(Draft draft, Node node) {
        Cluster cluster = draft.cluster;
        return cluster != null
                && cluster.meshSettings().topology() == Topology.HUB
                && isHub(node)
                && draft.nodes().values().stream().filter(MeshRules::isHub).count() == 1;
    }

    private static boolean isHub(Node node) {
        return node.isActive() && node.isHub();
    }

    static Verdict offer(Draft draft, OfferRoutes command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return NodeRules.unknown(command.node());
        }
        String wrong = refusalOf(draft, command.networks());
        if (wrong != null) {
            return Verdict.refused(node.id(), Reason.INVALID, wrong);
        }
        NodeRouting routes = node.routing().withAdvertised(command.networks());
        boolean gaveUp = isWilling(draft, node, node.routing()) && !isWilling(draft, node, routes);
        if (gaveUp && isLastHub(draft, node)) {
            return lastHub(node);
        }
        draft.changeNode(node.withRouting(gaveUp ? routes.withHub(false) : routes));
        return Verdict.accepted(node.id(), "offers " + command.networks());
    }

    private static @Nullable String refusalOf(Draft draft, List<Prefix> networks) {
        if (networks.size() > Limits.MAX_ROUTES) {
            return "a node forwards to at most " + Limits.MAX_ROUTES + " networks";
        }
        if (new TreeSet<>(networks).size() < networks.size()) {
            return "a network is named twice";
        }
        List<Prefix> pools = pools(draft);
        boolean fair = LevelRules.isAt(draft, Levels.FAIR);
        for (Prefix network : networks) {
            if (network.length() == 0 || (fair && pools.contains(network))) {
                // This is an exit node, for all that is not nearer, so no pool is in its way; or a node that would be a
                // hub.
                continue;
            }
            for (Prefix pool : pools) {
                if (pool.overlaps(network)) {
                    return network + " overlaps with the cluster's pool " + pool;
                }
            }
            Address address = network.address();
            if (NOT_ROUTED.stream().anyMatch(never -> never.isV4() == network.isV4() && never.contains(address))) {
                return network + " is not routed between hosts";
            }
        }
        return null;
    }

    static Verdict approve(Draft draft, ApproveRoutes command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return NodeRules.unknown(command.node());
        }
        if (new TreeSet<>(command.networks()).size() < command.networks().size()) {
            return Verdict.refused(node.id(), Reason.INVALID, "a network is named twice");
        }
        if (node.isDevice()) {
            // A device cannot offer anything, so the operator does it in its place.
            String wrong = command.networks().stream().anyMatch(network -> network.length() == 0)
                    ? "an exit node needs an agent"
                    : refusalOf(draft, command.networks());
            if (wrong != null) {
                return Verdict.refused(node.id(), Reason.INVALID, wrong);
            }
            node = node.withRouting(node.routing().withAdvertised(command.networks()));
        }
        List<Prefix> standby = new ArrayList<>();
        for (Prefix network : command.networks()) {
            if (LevelRules.isAt(draft, Levels.FAIR) && pools(draft).contains(network)) {
                return Verdict.refused(
                        node.id(),
                        Reason.INVALID,
                        network + " is the fabric itself; to have " + node.name()
                                + " forward there for others: fabric node hub " + node.name());
            }
            if (!node.routing().offered().contains(network)) {
                return Verdict.refused(
                        node.id(),
                        Reason.INVALID,
                        "node " + node.name() + " does not offer " + network + "; it offers "
                                + node.routing().offered());
            }
            if (network.length() == 0 || node.routing().approved().contains(network)) {
                // There may be many exit nodes, since each machine chooses one for itself.
                continue;
            }
            for (Node other : draft.nodes().values()) {
                String overlap = command.sameSite() != null || other.id().equals(node.id())
                        ? null
                        : overlap(draft, network, other);
                if (overlap != null) {
                    return Verdict.refused(node.id(), Reason.ADDRESS_TAKEN, overlap);
                }
                if (other.routing().activeRoutes().contains(network)) {
                    standby.add(network);
                }
            }
        }
        NodeRouting routes = node.routing().withApproved(command.networks());
        for (Prefix network : standby) {
            routes = routes.withActiveRoute(network, false);
        }
        draft.changeNode(node.withRouting(routes));
        return Verdict.accepted(node.id(), "routes " + command.networks());
    }

    /** Returns why a network cannot be approved beside those of another node; null if it can. */
    private static @Nullable String overlap(Draft draft, Prefix network, Node other) {
        List<Prefix> approved = other.routing().approved();
        if (!LevelRules.isAt(draft, Levels.SITES)) {
            return approved.contains(network) ? network + " is routed through node " + other.id() + " already" : null;
        }
        return approved.stream()
                .filter(each -> each.length() > 0 && each.overlaps(network))
                .findFirst()
                .map(each -> network + " overlaps with " + each + " behind " + other.name()
                        + "; if both lead to the same machines, approve it with --same-site, else renumber one site")
                .orElse(null);
    }

    /**
     * Gives the networks of a router that goes to its standbys, in the same decision: a network that is in no
     * configuration is not routed into the fabric, and its packets would leave in the clear.
     */
    static void handOver(Draft draft, Node going) {
        for (Prefix network : going.routing().activeRoutes()) {
            draft.nodes().values().stream()
                    .filter(node -> node.isActive()
                            && node.routing().approved().contains(network)
                            && !node.routing().activeRoutes().contains(network))
                    .findFirst()
                    .ifPresent(standby -> use(draft, new InternalCommand.UseRouter(standby.id(), network)));
        }
    }

    static Verdict use(Draft draft, InternalCommand.UseRouter command) {
        Node node = draft.nodes().get(command.node());
        Prefix network = command.network();
        if (node == null
                || !node.isActive()
                || network.length() == 0
                || !node.routing().approved().contains(network)) {
            return Verdict.refused(
                    command.node(), Reason.NODE_WRONG_STATE, "this node does not stand by for " + network);
        }
        for (Node router : draft.nodes().values()) {
            if (router.routing().approved().contains(network)) {
                draft.changeNode(router.withRouting(
                        router.routing().withActiveRoute(network, router.id().equals(node.id()))));
            }
        }
        return Verdict.accepted(node.id(), "carries " + network);
    }

    /** Returns the approved network that a new pool would overlap with, or null. */
    static @Nullable Prefix overlapping(Draft draft, Prefix pool) {
        for (Node node : draft.nodes().values()) {
            for (Prefix network : node.routing().approved()) {
                if (network.length() > 0 && network.overlaps(pool)) {
                    return network;
                }
            }
        }
        return null;
    }
}
