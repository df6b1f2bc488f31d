package io.wgfabric.client.internal.services;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.services.ServiceApi;
import io.wgfabric.api.services.ServiceInfo;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.client.internal.services.ServiceMessages.SetServiceRequest;
import java.util.List;
import java.util.Objects;

/** Implements {@link ServiceApi} with REST requests. */
public record RestServiceApi(RestClient client) implements ServiceApi {
    @Override
    public List<ServiceInfo> list() {
        return client.list("/v1/services", ServiceInfo.class);
    }

    @Override
    public ServiceInfo set(String name, String tag) {
        return client.call(
                "PUT",
                path("/v1/services", name),
                new SetServiceRequest(Objects.requireNonNull(tag)),
                ServiceInfo.class);
    }

    @Override
    public void remove(String name) {
        client.call("DELETE", path("/v1/services", name), null);
    }
}
