package io.wgfabric.agent.internal.host;

import io.wgfabric.agent.internal.firewall.DropStatistics;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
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
        List<DropStatistics.DeniedConnection> denied) {
    /** The interface name that a userspace peer shows. */
    public static final String USERSPACE_NAME = "userspace";

    /** The tunnel of a userspace peer that is not running. */
    public static final TunnelView STOPPED_USERSPACE = new TunnelView(
            USERSPACE_NAME,
            "stopped",
            () -> new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent()),
            address -> false,
            List.of());

    /** Returns the UDP port on which the main interface listens, or 0 if there is no such interface. */
    public int listenPort() {
        return interfaces.get().main().listenPort();
    }
}
