package io.wgfabric.api.ipam;

import java.util.List;

/**
 * Manages the overlay addresses (IP address management, IPAM). A node gets one address per address family from a pool
 * when it joins, and keeps it until it is removed. See {@code Fabric} for the conventions. Thread-safe.
 */
public interface IpamApi {
    /**
     * Reserves an address for the node that joins with a name. That node needs approval, or a token for the name. A node
     * that has already joined keeps its address.
     *
     * <p>Fails with {@code INVALID} if no pool has the address, {@code ADDRESS_TAKEN} if it is in use or the name has a
     * reservation in this address family, and {@code NODE_WRONG_STATE} if a node chose the name and is not approved.
     */
    AddressAllocationInfo reserve(String name, String address);

    /**
     * Deletes the reservation of an address or, if it has none, ends its cooldown. Fails with {@code ADDRESS_TAKEN} if a
     * node or a token holds it without a reservation, and with {@code ADDRESS_UNKNOWN} if it is free.
     */
    AddressAllocationInfo release(String address);

    /** Lists the addresses that are not free, in ascending order. */
    List<AddressAllocationInfo> addresses();

    /** Lists the pools in the order in which addresses are allocated from them. */
    List<PoolUsage> pools();

    /**
     * Adds a pool. Needs the admin role. Fails with {@code INVALID} if it overlaps a pool, and with {@code ADDRESS_TAKEN}
     * if it overlaps a subnet route.
     *
     * @param pool a private IPv4 prefix from /8 to /30, or a prefix within {@code fd00::/8} from /48 to /120
     */
    PoolUsage addPool(String pool);

    /** Removes a pool. Needs the admin role. Fails with {@code ADDRESS_TAKEN} if it is in use, and for the last pool. */
    void removePool(String pool);
}
