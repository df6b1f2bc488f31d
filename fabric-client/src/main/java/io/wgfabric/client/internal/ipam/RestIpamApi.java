package io.wgfabric.client.internal.ipam;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.ipam.AddressAllocationInfo;
import io.wgfabric.api.ipam.IpamApi;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.client.internal.ipam.IpamMessages.AddPoolRequest;
import io.wgfabric.client.internal.ipam.IpamMessages.ReserveAddressRequest;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.List;

/** Implements {@link IpamApi} with REST requests. */
public record RestIpamApi(RestClient client) implements IpamApi {
    @Override
    public AddressAllocationInfo reserve(String name, String address) {
        var request = new ReserveAddressRequest(Address.parse(address), NodeName.parse(name));
        return client.call("POST", "/v1/ipam/reservations", request, AddressAllocationInfo.class);
    }

    @Override
    public AddressAllocationInfo release(String address) {
        return client.call(
                "DELETE",
                path("/v1/ipam/addresses", Address.parse(address).toString()),
                null,
                AddressAllocationInfo.class);
    }

    @Override
    public List<AddressAllocationInfo> addresses() {
        return client.list("/v1/ipam/addresses", AddressAllocationInfo.class);
    }

    @Override
    public List<PoolUsage> pools() {
        return client.list("/v1/ipam/pools", PoolUsage.class);
    }

    @Override
    public PoolUsage addPool(String pool) {
        return client.call("POST", "/v1/ipam/pools", new AddPoolRequest(Prefix.parse(pool)), PoolUsage.class);
    }

    @Override
    public void removePool(String pool) {
        client.call("DELETE", "/v1/ipam/pools/" + Prefix.parse(pool), null);
    }
}
