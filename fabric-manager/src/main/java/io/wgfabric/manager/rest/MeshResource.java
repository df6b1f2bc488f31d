package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.node.MeshSettings;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.Topology;
import io.wgfabric.api.security.PresharedKeyState;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.ApiRequests.MeshSettingsRequest;
import io.wgfabric.core.wire.ApiRequests.SetPresharedKeysRequest;
import io.wgfabric.core.wire.ApiResponses.MeshResponse;
import io.wgfabric.manager.rest.routing.RestExchange;
import io.wgfabric.manager.rest.routing.RouteSupport;
import java.time.Duration;

/** REST endpoints for the cluster-wide mesh settings. */
final class MeshResource {

    private final ManagerContext context;
    private final RouteSupport support;

    MeshResource(ManagerContext context, RouteSupport support) {
        this.context = context;
        this.support = support;
    }

    void show(RestExchange exchange) {
        support.respondToRead(exchange, support.readLatest(), read -> toResponse(read.view(), context.presence()));
    }

    void update(RestExchange exchange) {
        MeshSettings settings = parseSettings(RouteSupport.parseBody(exchange, MeshSettingsRequest.class));
        RequestId requestId = RouteSupport.requestId(exchange);
        support.respondAsync(
                exchange,
                context.fabric().submit(exchange.caller().actor(), requestId, new Command.SetMeshPolicy(settings)),
                200,
                outcome -> {
                    outcome.orThrow();
                    return toResponse(context.fabric().view(), context.presence());
                });
    }

    void setPresharedKeys(RestExchange exchange) {
        boolean enabled =
                RouteSupport.parseBody(exchange, SetPresharedKeysRequest.class).on();
        RequestId requestId = RouteSupport.requestId(exchange);
        support.respondAsync(
                exchange,
                context.preshared().set(exchange.caller().actor(), requestId, enabled),
                200,
                keys -> toResponse(context.fabric().view(), context.presence()));
    }

    private static MeshSettings parseSettings(MeshSettingsRequest body) {
        if (body.topology() == null) {
            throw RouteSupport.invalid("field 'topology' is required and must be mesh or hub");
        }
        try {
            return new MeshSettings(
                    Topology.parse(body.topology()),
                    body.rotateEverySeconds() == null ? null : Duration.ofSeconds(body.rotateEverySeconds()));
        } catch (IllegalArgumentException e) {
            throw RouteSupport.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static MeshResponse toResponse(FabricView view, PresenceTracker presence) {
        MeshSettings settings = view.cluster().map(Cluster::meshSettings).orElse(MeshSettings.DEFAULT);
        PresharedKeyState preshared = view.cluster().map(Cluster::presharedKeys).orElse(PresharedKeyState.INITIAL);
        Duration rotationInterval = settings.rotateEvery();
        return new MeshResponse(
                settings.topology().text(),
                rotationInterval == null ? null : rotationInterval.toSeconds(),
                view.nodes().stream()
                        .filter(node -> node.isActive() && node.isHub())
                        .map(Node::name)
                        .toList(),
                preshared.on(),
                view.nodes().stream()
                        .filter(node -> node.isActive() && !node.isDevice() && presence.hasTunnel(node.id()))
                        .filter(node -> !node.keys().equals(node.keys().withGeneration(preshared.activeGeneration())))
                        .count());
    }
}
