package io.wgfabric.client.internal.routes;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.routes.RouteApi;
import io.wgfabric.client.internal.nodes.NodeMessages.SetHubRequest;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements {@link RouteApi} with REST requests. */
public record RestRouteApi(RestClient client) implements RouteApi {
    @Override
    public NodeInfo approve(String node, Collection<String> routes, boolean standby, @Nullable String etag) {
        var request = new SetRoutesRequest(routes.stream().map(Prefix::parse).toList());
        return (etag == null ? client : client.ifMatch(etag))
                .call("PUT", path("/v1/nodes", node) + "/routes?same-site=" + standby, request, NodeInfo.class);
    }

    @Override
    public TagRoutes approveForTag(String tag, Collection<String> routes) {
        var request = new TagRoutes(tag, routes.stream().map(Prefix::parse).toList());
        return client.call("POST", "/v1/tag-routes", request, TagRoutes.class);
    }

    @Override
    public List<TagRoutes> tagRoutes() {
        return client.list("/v1/tag-routes", TagRoutes.class);
    }

    @Override
    public NodeInfo setHub(String node, boolean hub) {
        return client.call("PUT", path("/v1/nodes", node) + "/hub", new SetHubRequest(hub), NodeInfo.class);
    }
}
