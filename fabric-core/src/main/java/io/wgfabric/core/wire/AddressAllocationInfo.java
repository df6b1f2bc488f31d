package io.wgfabric.core.wire;

import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.node.Node;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The allocation status of an overlay address, as shown to operators.
 *
 * @param state {@code leased}, {@code reserved}, {@code held} (for a token), {@code resting} (in cool-down) or
 *     {@code free}
 * @param node the node that leases the address
 * @param reservedFor the node name for which it is reserved
 * @param usableFrom when it becomes available to other nodes, if that is in the future
 */
public record AddressAllocationInfo(
        Address address,
        String state,
        @Nullable NodeId node,
        @Nullable NodeName name,
        @Nullable NodeName reservedFor,
        @Nullable TokenId token,
        @Nullable Instant usableFrom) {

    public static AddressAllocationInfo of(AddressStatus usage, FabricStateView view) {
        return new AddressAllocationInfo(
                usage.address(),
                usage.state().name().toLowerCase(Locale.ROOT),
                usage.node(),
                Optional.ofNullable(usage.node())
                        .flatMap(view::node)
                        .map(Node::name)
                        .orElse(null),
                usage.reservedFor(),
                usage.token(),
                usage.usableFrom());
    }
}
