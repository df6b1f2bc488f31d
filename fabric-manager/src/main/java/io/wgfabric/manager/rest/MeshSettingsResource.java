package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.node.MeshSettings;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.Topology;
import io.wgfabric.api.security.PresharedKeyState;
import io.wgfabric.core.presence.NodePresenceTracker;
import io.wgfabric.core.wire.ApiRequests.MeshSettingsRequest;
import io.wgfabric.core.wire.ApiRequests.SetPresharedKeysRequest;
import io.wgfabric.core.wire.ApiResponses.MeshResponse;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.time.Duration;

/** REST endpoints for the cluster-wide mesh settings. */
final class MeshSettingsResource {

    private final RestApiContext context;
    private final RestEndpointHelper support;

    MeshSettingsResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    void show(RestExchange exchange) {
        support.respondToRead(exchange, support.readLatest(), read -> toResponse(read.view(), context.presence()));
    }

    void update(RestExchange exchange) {
        MeshSettings settings = parseSettings(RestEndpointHelper.parseBody(exchange, MeshSettingsRequest.class));
        RequestId requestId = RestEndpointHelper.requestId(exchange);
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
        boolean enabled = RestEndpointHelper.parseBody(exchange, SetPresharedKeysRequest.class)
                .on();
        RequestId requestId = RestEndpointHelper.requestId(exchange);
        support.respondAsync(
                exchange,
                context.preshared().set(exchange.caller().actor(), requestId, enabled),
                200,
                keys -> toResponse(context.fabric().view(), context.presence()));
    }

    private static MeshSettings parseSettings(MeshSettingsRequest body) {
        if (body.topology() == null) {
            throw RestEndpointHelper.invalid("field 'topology' is required and must be mesh or hub");
        }
        try {
            return new MeshSettings(
                    Topology.parse(body.topology()),
                    body.rotateEverySeconds() == null ? null : Duration.ofSeconds(body.rotateEverySeconds()));
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static MeshResponse toResponse(FabricView view, NodePresenceTracker presence) {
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
