package io.wgfabric.core.manager;

import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Topology;
import io.wgfabric.core.presence.Presence;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.Levels;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which router carries a network, which gateway a device, and which hubs the spokes use. The leader decides for all, since WireGuard takes
 * an address from one peer only. No network moves back by itself: a move ends the connections that the router had
 * translated. One instance serves one moment.
 */
public final class Failover {
    /** The pause between two heartbeats of a node whose work another one would take over. */
    public static final Duration HEARTBEAT = Duration.ofSeconds(1);

    /** The silence after which such a node has failed. It is longer than the node needs to turn from a dead manager. */
    static final Duration SILENT_AFTER = Duration.ofSeconds(6);

    /**
     * The silence after which spokes leave a hub. Its interface may go on answering, but learns no keys, so nodes that
     * join or rotate would reach nobody. This is longer than a restart, which costs no packet, and shorter than a
     * rotation waits ({@link Conductor#LEFT_BEHIND_AFTER}).
     */
    static final Duration BYPASS_AFTER = Duration.ofSeconds(40);

    /** The fitness of a router for a network, the worst first. */
    private enum Health {
        OUTSIDE,
        SILENT,
        CUT_OFF,
        WELL
    }

    private final FabricView view;
    private final Presence presence;

    public Failover(FabricView view, Presence presence) {
        this.view = view;
        this.presence = presence;
    }

    /** Returns whether a node has a {@linkplain #dutyOf duty}, or may get one without doing anything itself. */
    public static boolean mayGetDuty(Node node) {
        return node.isGateway()
                || !node.routing().offered().isEmpty()
                || !node.routing().approved().isEmpty();
    }

    /**
     * Returns what a node is asked to watch; null for nothing.
     *
     * @param led whether there is a leader; without one no route could follow a device that is called
     */
    public HeartbeatAnswer.@Nullable Duty dutyOf(Node node, boolean led) {
        List<Prefix> shared = node.routing().approved().stream()
                .filter(network -> network.length() > 0 && routersOf(network).size() > 1)
                .toList();
        if (!node.isActive() || (shared.isEmpty() && !node.isGateway())) {
            return null;
        }
        return new HeartbeatAnswer.Duty(shared, led && node.isGateway() ? calls(node) : List.of());
    }

    /**
     * Returns the devices of gateways that have gone. One gateway calls them all: two would take them from each other.
     */
    private List<HeartbeatAnswer.Call> calls(Node gateway) {
        List<NodeId> living = livingGateways();
        if (living.indexOf(gateway.id()) != 0) {
            return List.of();
        }
        return view.nodes().stream()
                .flatMap(node -> liveVisit(node).stream())
                .filter(visit -> !living.contains(visit.gateway()))
                .map(visit -> new HeartbeatAnswer.Call(
                        visit.report().device(), visit.report().endpoint()))
                .toList();
    }

    /** Returns the commands that are due. */
    List<Command> due() {
        List<Command> commands = new ArrayList<>();
        view.routers().stream()
                .flatMap(router -> Stream.ofNullable(router.routing().standby()))
                .flatMap(List::stream)
                .distinct()
                .forEach(network -> successor(network)
                        .ifPresent(router -> commands.add(new InternalCommand.UseRouter(router.id(), network))));
        for (NodeId gateway : livingGateways()) {
            List<NodeId> arrived = view.nodes().stream()
                    .filter(node -> !gateway.equals(node.routing().gateway())
                            && liveVisit(node)
                                    .filter(visit -> visit.gateway().equals(gateway))
                                    .isPresent())
                    .map(Node::id)
                    .toList();
            if (!arrived.isEmpty()) {
                commands.add(new InternalCommand.MoveDevices(gateway, arrived));
            }
        }
        commands.addAll(bypasses());
        return commands;
    }

    private List<Command> bypasses() {
        boolean wanted = view.cluster()
                .filter(cluster -> cluster.level() >= Levels.TENANTS
                        && cluster.meshSettings().topology() == Topology.HUB)
                .isPresent();
        boolean replaceable = wanted && view.routers().stream().anyMatch(this::isSteadyHub);
        List<Command> commands = new ArrayList<>();
        for (Node hub : view.routers()) {
            if (hub.routing().isBypassed()) {
                if (!wanted || hub.isGateway() || (presence.last(hub.id()).isPresent() && !isSilent(hub))) {
                    commands.add(new InternalCommand.BypassHub(hub.id(), false));
                }
            } else if (replaceable
                    && hub.isActive()
                    && hub.isHub()
                    && !hub.isGateway()
                    && presence.silence(hub.id()).compareTo(BYPASS_AFTER) >= 0) {
                commands.add(new InternalCommand.BypassHub(hub.id(), true));
            }
        }
        return commands;
    }

    /** Whether a hub forwards, and has been heard for so long that the others would have been heard too. */
    private boolean isSteadyHub(Node hub) {
        return hub.isActive()
                && hub.isHub()
                && !hub.routing().isBypassed()
                && !isSilent(hub)
                && presence.last(hub.id())
                        .filter(seen -> !seen.heartbeat().backend().equals(Heartbeat.NO_TUNNEL)
                                && !seen.since().plus(Presence.OFFLINE_AFTER).isAfter(seen.at()))
                        .isPresent();
    }

    /** Returns the router that is fitter for a network than the one that carries it. */
    private Optional<Node> successor(Prefix network) {
        List<Node> routers = routersOf(network);
        Health present = routers.stream()
                .filter(router -> router.routing().activeRoutes().contains(network))
                .map(router -> health(router, network))
                .findAny()
                .orElse(Health.OUTSIDE);
        return routers.stream()
                .max(Comparator.comparing(router -> health(router, network)))
                .filter(best ->
                        health(best, network).compareTo(present) > 0 && (present != Health.SILENT || isSteady(best)));
    }

    /**
     * Whether a router was heard just now, and for a while before. If both fall silent or come back together, the
     * managers' line has failed, and no router.
     */
    private boolean isSteady(Node router) {
        return router.isDevice()
                || presence.last(router.id())
                        .filter(seen -> presence.silence(router.id()).compareTo(HEARTBEAT.multipliedBy(2)) < 0
                                && !seen.since().plus(SILENT_AFTER).isAfter(seen.at()))
                        .isPresent();
    }

    private List<Node> routersOf(Prefix network) {
        return view.routers().stream()
                .filter(router -> router.routing().approved().contains(network))
                .toList();
    }

    private Health health(Node router, Prefix network) {
        if (!router.isActive()) {
            return Health.OUTSIDE;
        }
        if (router.isDevice() ? liveVisit(router).isEmpty() : isSilent(router)) {
            return Health.SILENT;
        }
        // A router that has not said that it has a line is no better than one that has none.
        return router.isDevice()
                        || carrying(router)
                                .filter(told -> !told.unreachable().contains(network))
                                .isPresent()
                        || isUnasked(router, network)
                ? Health.WELL
                : Health.CUT_OFF;
    }

    /** Whether a router carries a network and has said nothing of its line, as after a start of its agent. */
    private boolean isUnasked(Node router, Prefix network) {
        return carrying(router).isEmpty() && router.routing().activeRoutes().contains(network);
    }

    private Optional<Heartbeat.Carrying> carrying(Node node) {
        return presence.last(node.id()).map(seen -> seen.heartbeat().carrying());
    }

    private boolean isSilent(Node node) {
        return presence.silence(node.id()).compareTo(carrying(node).isPresent() ? SILENT_AFTER : Presence.OFFLINE_AFTER)
                >= 0;
    }

    private List<NodeId> livingGateways() {
        return view.routers().stream()
                .filter(node -> node.isActive() && node.isGateway() && !isSilent(node))
                .map(Node::id)
                .toList();
    }

    private Optional<Presence.Visit> liveVisit(Node node) {
        return node.isDevice() && node.isActive()
                ? presence.visit(node.id()).filter(visit -> visit.isLive(presence.now()))
                : Optional.empty();
    }
}
