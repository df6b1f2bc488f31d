package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how this machine's packets are routed: into the fabric, past it, or to the internet through an exit node, as
 * its own administrator chose. Packets to managers stay on the underlay, so that the agent still hears from them while
 * the fabric, or the exit node, is dead. The thread that reconciles asks; another one resolves names.
 */
final class HostRouting {
    private static final Logger LOGGER = System.getLogger(HostRouting.class.getName());

    private final NodeStore store;
    private final Map<String, Set<Endpoint>> resolved = new ConcurrentHashMap<>();

    private @Nullable NodeId exit;
    private String said = "";

    HostRouting(NodeStore store) {
        this.store = store;
    }

    /** Returns the exit node to use; null for none. If the choice cannot be read, the one of before stays. */
    @Nullable NodeId exit(Member self) {
        try {
            exit = store.host().exit().map(HostMemory.Exit::node).orElse(null);
            if (exit != null && DesiredNetworks.isExit(self)) {
                say("this node leads others to the internet, so it uses no exit node itself");
                exit = null;
            }
        } catch (IOException e) {
            say("the exit node: " + e.getMessage());
        }
        return exit;
    }

    /**
     * Returns the facts by which this host routes its packets.
     *
     * @param desired what the interfaces shall be
     * @param lines the networks that this host is in by interfaces that are no tunnels
     * @param managers {@code HOST:PORT}
     */
    Ways ways(Netmap netmap, Member self, DesiredNetwork desired, Set<Prefix> lines, Collection<String> managers) {
        Set<Integer> ports = new TreeSet<>(ports(self));
        GatewaySettings shared = netmap.gateways();
        if (shared != null && self.isGateway()) {
            ports.add(shared.port());
        }
        Stream<Prefix> ofDevices = netmap.devices().stream()
                .filter(device -> self.id().equals(device.gateway()))
                .flatMap(device -> DesiredNetworks.routes(device).stream());
        List<Prefix> behind = Stream.concat(desired.pools().stream(), ofDevices)
                .filter(network -> network.length() > 0 && !netmap.pools().contains(network))
                .toList();
        return new Ways(
                desired.addresses(),
                netmap.pools(),
                behind,
                DesiredNetworks.routes(self).stream()
                        .filter(network -> network.length() > 0)
                        .toList(),
                lines,
                ports,
                self.api() == null ? Set.of() : Set.of(port(self.api())),
                reachedAt(netmap, self, managers),
                exit != null);
    }

    /** Returns the UDP ports from which WireGuard sends here. */
    static Set<Integer> ports(Member self) {
        return Set.of(
                self.endpoints().port(InterfaceSlot.MAIN), self.endpoints().port(InterfaceSlot.SPARE));
    }

    /** Returns the endpoints at which managers answer: the given ones, and those at their other addresses. */
    private Set<Endpoint> reachedAt(Netmap netmap, Member self, Collection<String> managers) {
        Set<Endpoint> found = new TreeSet<>();
        for (String manager : managers) {
            found.addAll(literal(manager).map(Set::of).orElse(resolved.getOrDefault(manager, Set.of())));
        }
        for (Member member : netmap.members()) {
            if (member.role() == Role.MGMT && member.api() != null) {
                int port = port(member.api());
                member.endpoints().addresses().forEach(address -> found.add(new Endpoint(address, port)));
            }
        }
        found.removeIf(each -> self.endpoints().addresses().contains(each.address()));
        return found;
    }

    /** Resolves the names of managers. Blocks; a name that cannot be resolved keeps the addresses that it had. */
    void resolve(Collection<String> managers) {
        resolved.keySet().retainAll(managers);
        for (String manager : managers) {
            if (literal(manager).isEmpty()) {
                try {
                    Set<Endpoint> found = new TreeSet<>();
                    String host = manager.substring(0, manager.lastIndexOf(':'));
                    for (InetAddress address : InetAddress.getAllByName(host)) {
                        found.add(new Endpoint(Address.of(address), port(manager)));
                    }
                    resolved.put(manager, found);
                } catch (UnknownHostException e) {
                    LOGGER.log(Level.DEBUG, "no address of manager {0} is known now", manager);
                }
            }
        }
    }

    private static Optional<Endpoint> literal(String manager) {
        try {
            return Optional.of(Endpoint.parse(manager));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    static int port(String hostAndPort) {
        return Integer.parseInt(hostAndPort.substring(hostAndPort.lastIndexOf(':') + 1));
    }

    private void say(String line) {
        if (!line.equals(said)) {
            LOGGER.log(Level.WARNING, line);
            said = line;
        }
    }
}
