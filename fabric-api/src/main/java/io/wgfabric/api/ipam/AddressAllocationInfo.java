package io.wgfabric.api.ipam;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The allocation status of an overlay address, as shown to operators.
 *
 * @param address an address in one of the pools
 * @param state whether and how the address is in use
 * @param node the node that leases the address
 * @param name the name of the node that leases the address
 * @param reservedFor the node name for which it is reserved
 * @param token the usable join token that holds it as a fixed address
 * @param usableFrom when it becomes available to other nodes, if that is in the future
 */
public record AddressAllocationInfo(
        Address address,
        State state,
        @Nullable NodeId node,
        @Nullable NodeName name,
        @Nullable NodeName reservedFor,
        @Nullable TokenId token,
        @Nullable Instant usableFrom) {

    /** The allocation state of an overlay address. */
    public enum State implements TextEnum {
        /** The address is leased to a node. It may also be reserved. */
        LEASED,
        /** The address is reserved for a node name and not currently leased. */
        RESERVED,
        /** The address is reserved for a join token. The node that joins with that token gets it. */
        HELD,
        /**
         * The address was released recently and is not reused until 1 hour has passed.
         */
        COOLDOWN,
        /** The address can be allocated to any node. */
        FREE
    }
}
