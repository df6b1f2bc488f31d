package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import org.jspecify.annotations.Nullable;

/**
 * A route through one of this node's interfaces, with an optional preferred source address.
 *
 * @param mtu 0 for that of the interface
 */
public record IpRoute(Prefix destination, @Nullable Address source, int mtu) {}
