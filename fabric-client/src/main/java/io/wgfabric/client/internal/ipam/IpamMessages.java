package io.wgfabric.client.internal.ipam;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;

/** The REST messages about address pools and reservations that the Java API does not expose. */
public final class IpamMessages {
    private IpamMessages() {}

    /**
     * A request to add an address pool.
     *
     * @param pool an IPv4 or IPv6 network that overlaps no other pool
     */
    public record AddPoolRequest(Prefix pool) {}

    /**
     * A request to reserve an overlay address for a node name.
     *
     * @param address an address in one of the pools
     * @param name the name of the node that gets the address when it joins
     */
    public record ReserveAddressRequest(Address address, NodeName name) {}
}
