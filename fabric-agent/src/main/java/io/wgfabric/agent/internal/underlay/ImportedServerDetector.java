package io.wgfabric.agent.internal.underlay;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that an imported WireGuard server still runs on this host, and hides its subnets and clients from the agent
 * until it stops. An import thus disturbs nothing, and a gateway takes over as soon as the server is gone.
 *
 * <p>The server counts as running while another tunnel, or the loopback interface, has an address of the gateways. A
 * rollback uses the loopback interface to make the gateway release the server's port. Not thread-safe.
 */
public final class ImportedServerDetector {
    private static final Logger LOGGER = System.getLogger(ImportedServerDetector.class.getName());

    private final @Nullable String interfaceName;
    private boolean running;

    /** @param interfaceName the overlay interface, or null if the node has none */
    public ImportedServerDetector(@Nullable String interfaceName) {
        this.interfaceName = interfaceName;
    }

    /** Returns the part of a netmap that the agent may configure now. */
    public Netmap restrict(Netmap netmap) {
        Optional<String> server = interfaceName == null ? Optional.empty() : find(netmap, interfaceName);
        if (server.isPresent() != running) {
            running = server.isPresent();
            LOGGER.log(
                    Level.INFO,
                    server.map(name -> "Not serving the imported devices while their server runs on " + name)
                            .orElse("No longer waiting for an imported server to stop"));
        }
        return running ? netmap.withoutImportedServer() : netmap;
    }

    /** Returns the interface of the imported server if it runs on this host. */
    public static Optional<String> find(Netmap netmap, String interfaceName) {
        GatewaySettings gateways = netmap.gateways();
        if (gateways == null || netmap.importedPools().isEmpty()) {
            return Optional.empty();
        }
        Set<String> overlay = new HostResources(interfaceName).wireGuardInterfaces();
        return gateways.addresses().stream()
                .flatMap(ImportedServerDetector::interfacesWith)
                .filter(name -> !overlay.contains(name))
                .findFirst();
    }

    private static Stream<String> interfacesWith(Address address) {
        List<String> names = new ArrayList<>();
        try {
            for (NetworkInterface link : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (link.inetAddresses().map(Address::of).anyMatch(address::equals)
                        && (link.isPointToPoint() || link.isLoopback())) {
                    names.add(link.getName());
                }
            }
        } catch (SocketException e) {
            throw new NetworkConfigException("cannot list the network interfaces: " + e.getMessage(), e);
        }
        return names.stream();
    }
}
