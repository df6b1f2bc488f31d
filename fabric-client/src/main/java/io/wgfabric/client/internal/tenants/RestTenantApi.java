package io.wgfabric.client.internal.tenants;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.tenants.TenantApi;
import io.wgfabric.client.internal.nodes.RestNodeApi;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.List;

/** Implements {@link TenantApi} with REST requests. */
public record RestTenantApi(RestClient client) implements TenantApi {
    @Override
    public void create(String name) {
        var unused = TenantName.toTag(name);
        client.call("PUT", path("/v1/tenants", name), null);
    }

    @Override
    public List<NodeInfo> nodes(String name) {
        String tag = TenantName.toTag(name);
        return new RestNodeApi(client)
                .list().stream().filter(node -> node.tags().contains(tag)).toList();
    }
}
