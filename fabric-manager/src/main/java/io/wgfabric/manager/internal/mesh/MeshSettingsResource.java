package io.wgfabric.manager.internal.mesh;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.api.mesh.MeshApi.MeshStatus;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.client.internal.mesh.MeshMessages.SetPresharedKeysRequest;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.state.EntityTags;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.List;

/** REST endpoints for the cluster-wide mesh settings. */
public final class MeshSettingsResource {

    private final RestApiDependencies context;

    public MeshSettingsResource(RestApiDependencies context) {
        this.context = context;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/mesh", this::show, VIEWER, MANAGER)
                        .named(ApiTag.MESH, "getMeshSettings")
                        .describedAs("Returns the mesh settings, the hubs and the state of the PSKs.")
                        .returns(MeshStatus.class),
                route(PUT, "/v1/mesh", this::update, ADMIN)
                        .named(ApiTag.MESH, "setMeshSettings")
                        .describedAs("Replaces the mesh settings. An omitted setting gets its default.")
                        .accepts(MeshSettings.class)
                        .conditional()
                        .returns(MeshStatus.class),
                route(PUT, "/v1/mesh/preshared-keys", this::setPresharedKeys, ADMIN)
                        .named(ApiTag.MESH, "setPresharedKeys")
                        .describedAs("Enables or disables a separate WireGuard preshared key (PSK) for"
                                + " each pair of nodes. This rotates the keys of every node.")
                        .accepts(SetPresharedKeysRequest.class)
                        .returns(MeshStatus.class));
    }

    private MeshStatus show(RestExchange exchange) {
        MeshStatus mesh = toResponse(exchange.read().view());
        exchange.setEntityTag(mesh.etag());
        return mesh;
    }

    private MeshStatus update(RestExchange exchange) {
        MeshSettings settings = exchange.parseBody(MeshSettings.class);
        exchange.call().submit(new SetMeshSettings(settings, exchange.ifMatch()));
        return toResponse(context.fabric().view());
    }

    private MeshStatus setPresharedKeys(RestExchange exchange) {
        boolean enabled = exchange.parseBody(SetPresharedKeysRequest.class).enabled();
        context.preshared().set(exchange.call(), enabled);
        return toResponse(context.fabric().view());
    }

    private MeshStatus toResponse(FabricStateView view) {
        NodePresenceTracker presence = context.presence();
        MeshSettings settings = view.cluster().map(Cluster::meshSettings).orElse(MeshSettings.DEFAULT);
        PresharedKeyState preshared = view.cluster().map(Cluster::presharedKeys).orElse(PresharedKeyState.INITIAL);

        return new MeshStatus(
                settings,
                view.nodes().stream()
                        .filter(node -> node.isActive() && node.isHub() && presence.hasTunnel(node.id()))
                        .map(Node::name)
                        .toList(),
                preshared.enabled(),
                view.nodes().stream()
                        .filter(node -> node.isActive() && node.hasAgent() && presence.hasTunnel(node.id()))
                        .filter(node -> !node.keys().equals(node.keys().withGeneration(preshared.activeGeneration())))
                        .count(),
                EntityTags.of(settings));
    }
}
