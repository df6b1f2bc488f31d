package io.wgfabric.core;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Manages the cluster's overlay addresses (IP address management, IPAM). A node leases one address per address family
 * when it joins and keeps it until it is removed. A reservation determines which address it gets. Thread-safe.
 *
 * <p>Reads are linearizable. The result of a change shows the state at or after that change. See {@link EmbeddedFabric}
 * for request IDs and errors.
 */
public interface Ipam {
    /** Returns the usage of each address pool, in the order in which addresses are allocated from them. */
    CompletionStage<List<PoolUsage>> pools();

    /**
     * Adds an address pool: a private IPv4 prefix (/8 to /30), or a prefix within {@code fd00::/8} (/48 to /120).
     * Rejected with {@code INVALID} if the
     * prefix is not allowed or overlaps a pool, {@code ADDRESS_TAKEN} if it overlaps a subnet route, and {@code
     * LIMIT_REACHED} beyond {@value ClusterLimits#MAX_POOLS}.
     */
    CompletionStage<PoolUsage> addPool(Actor actor, RequestId request, Prefix pool);

    /**
     * Removes a pool with no leased, reserved or held address, and returns the remaining ones. Rejected with
     * {@code ADDRESS_UNKNOWN} if there is no such pool, {@code ADDRESS_TAKEN} if it is in use, and {@code INVALID} if
     * it is the last one.
     */
    CompletionStage<List<PoolUsage>> removePool(Actor actor, RequestId request, Prefix pool);

    /** Returns the addresses that are leased to nodes, in ascending order. */
    CompletionStage<List<AddressStatus>> leases();

    /** Returns the addresses that are reserved for node names, whether leased or not, in ascending order. */
    CompletionStage<List<AddressStatus>> reservations();

    /** Returns the status of an address. Rejected with {@code INVALID} if no pool can allocate it. */
    CompletionStage<AddressStatus> status(Address address);

    /**
     * Reserves an address for the node that joins with the given name. A node that has already joined keeps its current
     * address. Rejected with {@code INVALID} if no pool can allocate the address, {@code ADDRESS_TAKEN} if another node
     * or a token holds it or the name already has a reservation in this address family, and {@code LIMIT_REACHED} beyond
     * {@value ClusterLimits#MAX_RESERVATIONS}. Rejected with {@code NODE_WRONG_STATE} if a node chose the name for itself
     * and is not {@linkplain Membership#approve approved}. A new node needs approval or a token for that name.
     */
    CompletionStage<AddressStatus> reserve(Actor actor, RequestId request, Address address, NodeName name);

    /**
     * Deletes the reservation of an address or, if it has none, ends its cooldown. A lease ends only when its node is
     * removed. Rejected with {@code INVALID} if no pool can allocate the address, {@code ADDRESS_TAKEN} if a node or a
     * token holds it without a reservation, and {@code ADDRESS_UNKNOWN} if it is already free.
     */
    CompletionStage<AddressStatus> release(Actor actor, RequestId request, Address address);
}
