package io.wgfabric.manager.client.model;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus;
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
        @TextOf(AddressStatus.State.class) String state,
        @Nullable NodeId node,
        @Nullable NodeName name,
        @Nullable NodeName reservedFor,
        @Nullable TokenId token,
        @Nullable Instant usableFrom) {}
