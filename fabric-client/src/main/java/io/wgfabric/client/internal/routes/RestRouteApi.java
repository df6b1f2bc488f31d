package io.wgfabric.client.internal.routes;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.routes.RouteApi;
import io.wgfabric.client.internal.nodes.NodeMessages.SetHubRequest;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.util.Collection;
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
    public NodeInfo setHub(String node, boolean hub) {
        return client.call("PUT", path("/v1/nodes", node) + "/hub", new SetHubRequest(hub), NodeInfo.class);
    }
}
