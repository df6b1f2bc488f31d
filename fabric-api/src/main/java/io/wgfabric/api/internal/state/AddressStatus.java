package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.ipam.AddressAllocationInfo.State;
import io.wgfabric.api.net.Address;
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
        @Nullable Instant usableFrom) {}
