package io.wgfabric.agent.internal.host;

import io.wgfabric.agent.internal.firewall.DropStatistics;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.net.Address;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Access to a node's tunnel, from which its status is read.
 *
 * @param interfaceName the name to show
 * @param ping sends one ping, like {@link HostNetwork#ping}
 * @param denied the connections that the access policy has recently denied
 */
public record TunnelView(
        String interfaceName,
        String backend,
        Supplier<ObservedWireGuardState> interfaces,
        Predicate<Address> ping,
        List<DropStatistics.DeniedConnection> denied) {}
