package io.wgfabric.client.internal.tenants;

import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.tenants.TenantApi;
import io.wgfabric.api.tenants.TenantInfo;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.List;
import java.util.Objects;

/** Implements {@link TenantApi} with REST requests. */
public record RestTenantApi(RestClient client) implements TenantApi {
    @Override
    public TenantInfo create(String name) {
        return client.call("PUT", pathOf(name), null, TenantInfo.class);
    }

    @Override
    public List<TenantInfo> list() {
        return client.list("/v1/tenants", TenantInfo.class);
    }

    @Override
    public TenantInfo get(String name) {
        return client.get(pathOf(name), TenantInfo.class);
    }

    @Override
    public List<NodeInfo> nodes(String name) {
        return client.list(pathOf(name) + "/nodes", NodeInfo.class);
    }

    @Override
    public TenantInfo setPolicy(String name, AccessPolicy policy) {
        return client.call("PUT", pathOf(name) + "/policy", Objects.requireNonNull(policy), TenantInfo.class);
    }

    @Override
    public void remove(String name) {
        client.call("DELETE", pathOf(name), null);
    }

    private static String pathOf(String name) {
        return RestClient.path("/v1/tenants", TenantName.requireValid(name));
    }
}
