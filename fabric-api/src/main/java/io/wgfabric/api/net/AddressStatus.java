package io.wgfabric.api.net;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.common.TokenId;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The allocation status of one overlay address.
 *
 * @param node the node that leases the address, or null
 * @param reservedFor the node name for which the address is reserved, or null
 * @param token the join token that holds it as a fixed address, while that token can still be used; otherwise null
 * @param usableFrom when the cooldown ends or the token expires, so that other nodes can get the address; null if
 *     neither applies or the address is reserved
 */
public record AddressStatus(
        Address address,
        State state,
        @Nullable NodeId node,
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
