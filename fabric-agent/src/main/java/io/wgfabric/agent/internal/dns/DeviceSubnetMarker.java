package io.wgfabric.agent.internal.dns;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes the devices' pools appear as subnets of a gateway's device interface, as on a plain WireGuard server. With its
 * option {@code local-service}, the default of Debian and Pi-hole, dnsmasq ignores clients outside such subnets. Not
 * thread-safe.
 */
final class DeviceSubnetMarker {
    private static final Logger LOGGER = System.getLogger(DeviceSubnetMarker.class.getName());

    private record State(int interfaceIndex, List<Prefix> subnets) {}

    private final Iproute2Client ip = new Iproute2Client(new ProcessRunner(List.of()));
    private @Nullable State applied;

    /** Marks the pools that contain the gateways' shared addresses. */
    void apply(NetworkInterface link, Netmap netmap, List<Address> shared) {
        List<Prefix> subnets = netmap.pools().stream()
                .filter(pool -> shared.stream().anyMatch(pool::contains))
                // An interface can have one address with two prefix lengths only in IPv4.
                .filter(pool -> pool.isV4() || !netmap.isOverlayAddress(pool.address()))
                .toList();
        State desired = new State(link.getIndex(), subnets);
        if (!desired.equals(applied)) {
            applied = desired;
            try {
                ip.setSubnets(link.getName(), subnets);
            } catch (NetworkConfigException e) {
                LOGGER.log(Level.WARNING, "A DNS server on this host may ignore devices: {0}", e.getMessage());
            }
        }
    }
}
