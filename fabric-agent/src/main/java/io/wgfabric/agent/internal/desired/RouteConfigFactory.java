package io.wgfabric.agent.internal.desired;

import io.wgfabric.agent.internal.firewall.NftablesFirewall;
import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.internal.underlay.RoutedNetworkLocator;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.SubnetRouteFilter;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds this host's policy routing configuration. Traffic to managers and their proxy stays on the underlay, so that the agent can
 * reach them while the overlay or the exit node is down. Only {@link #resolve} may be called from another thread.
 */
public final class RouteConfigFactory {
    private static final Logger LOGGER = System.getLogger(RouteConfigFactory.class.getName());

    private final LocalNodeStore store;
    private final ProxySettings proxies;
    private final boolean userspace;

    private final RoutedNetworkLocator locator;
    private final Map<String, Set<Endpoint>> resolved = new ConcurrentHashMap<>();

    private @Nullable NodeId exitNode;
    private List<Prefix> declined = List.of();

    /** The ranges that this host declines, and the subnet routes that the policy does not let it use. */
    private List<Prefix> unwanted = List.of();

    private String lastWarning = "";

    public RouteConfigFactory(LocalNodeStore store) throws IOException {
        this.store = store;
        proxies = ProxySettings.forRole(store.identity().role());
        userspace = store.identity().runsInUserspace();
        locator = new RoutedNetworkLocator(store.files());
    }

    /** Returns the exit node to use, or null for none. Keeps the previous value if the setting cannot be read. */
    public @Nullable NodeId loadExitNode(Netmap netmap, Member self) {
        try {
            exitNode = new HostSettingsStore(store).selectedExitNode(netmap);
            if (exitNode != null && DesiredTunnelStateFactory.isExitNode(self)) {
                warnOnce("Ignoring the exit node setting because this node is itself an exit node");
                exitNode = null;
            }
        } catch (IOException e) {
            warnOnce("Cannot read the exit node setting: " + FileErrors.describe(e));
        }
        return exitNode;
    }

    /**
     * Returns the ranges whose subnet routes this node does not install: attached, declined and unusable ones. A hub
     * may have to relay to any subnet, so it installs the latter two, and only its own traffic bypasses them.
     */
    public Collection<Prefix> loadExcludedRanges(Netmap netmap, Member self, Set<Prefix> attached) {
        try {
            declined = new HostSettingsStore(store).declinedRoutes();
        } catch (IOException e) {
            warnOnce("Cannot read the declined routes: " + FileErrors.describe(e));
        }
        unwanted = Stream.concat(declined.stream(), SubnetRouteFilter.unusableRoutes(netmap, self).stream())
                .toList();
        return self.isHub()
                ? attached
                : Stream.concat(attached.stream(), unwanted.stream()).toList();
    }

    public RoutedNetworkLocator locator() {
        return locator;
    }

    public RouteConfig create(
            Netmap netmap,
            Member self,
            DesiredWireGuardState desired,
            LocalNetworkMonitor networks,
            Set<Integer> agentPorts,
            Collection<String> managers) {
        Set<Integer> ports = new TreeSet<>(ports(self));
        GatewaySettings gateways = netmap.gateways();
        if (gateways != null && self.isGateway()) {
            ports.add(gateways.port());
        }
        Stream<Prefix> deviceRoutes = netmap.devices().stream()
                .filter(device -> self.id().equals(device.gateway()))
                .flatMap(device -> device.subnetRoutes().stream());
        List<Prefix> remoteSubnets = Stream.concat(desired.pools().stream(), deviceRoutes)
                .filter(network -> network.length() > 0 && !netmap.pools().contains(network))
                .toList();
        List<Prefix> localRanges = locator.localRanges(netmap, self, networks.ownAddresses());
        return new RouteConfig(
                desired.addresses(),
                netmap.pools(),
                remoteSubnets,
                Prefix.intersection(
                        remoteSubnets,
                        Stream.concat(unwanted.stream(), localRanges.stream()).toList()),
                self.subnetRoutes().stream()
                        .filter(network -> network.length() > 0)
                        .toList(),
                networks.physicalNetworks(),
                ports,
                agentPorts,
                self.api() == null ? Set.of() : Set.of(port(self.api())),
                managerEndpoints(netmap, self, managers),
                exitNode != null,
                exitDns(netmap, desired, managers));
    }

    private RouteConfig.ExitDns exitDns(Netmap netmap, DesiredWireGuardState desired, Collection<String> managers) {
        if (exitNode == null) {
            return RouteConfig.ExitDns.NONE;
        }
        if (!userspace && !NftablesFirewall.isInstalled()) {
            warnOnce("DNS queries to local servers bypass the exit node; install the package nftables");
            return RouteConfig.ExitDns.NONE;
        }
        List<Endpoint> servers = netmap.member(exitNode).filter(DesiredTunnelStateFactory::isExitNode).stream()
                .flatMap(exit -> exit.addresses().stream())
                .filter(address -> desired.addresses().stream().anyMatch(own -> own.isV4() == address.isV4()))
                .map(address -> new Endpoint(address, ClusterServices.DNS_PORT))
                .toList();
        List<String> names = nextHops(managers).stream()
                .filter(hop -> parseLiteral(hop).isEmpty())
                .map(hop -> UnderlayAddressFinder.hostOf(hop)
                        .toLowerCase(Locale.ROOT)
                        .replaceFirst("\\.$", ""))
                .distinct()
                .sorted()
                .toList();
        return new RouteConfig.ExitDns(servers, names);
    }

    public static Set<Integer> ports(Member self) {
        return Set.of(
                self.endpoints().port(InterfaceSlot.MAIN), self.endpoints().port(InterfaceSlot.SPARE));
    }

    private List<String> nextHops(Collection<String> managers) {
        return managers.stream().map(proxies::nextHop).distinct().toList();
    }

    /** Returns the endpoints of the given managers or their proxy, and those of the managers in the netmap. */
    private Set<Endpoint> managerEndpoints(Netmap netmap, Member self, Collection<String> managers) {
        Set<Endpoint> endpoints = new TreeSet<>();
        for (String manager : nextHops(managers)) {
            endpoints.addAll(endpointsOf(manager));
        }
        for (Member member : netmap.members()) {
            if (member.role() == NodeRole.MGMT && member.api() != null) {
                int port = port(member.api());
                member.endpoints().addresses().forEach(address -> endpoints.add(new Endpoint(address, port)));
            }
        }
        endpoints.removeIf(endpoint -> netmap.isOverlayAddress(endpoint.address())
                || self.endpoints().addresses().contains(endpoint.address()));
        return endpoints;
    }

    private Set<Endpoint> endpointsOf(String nextHop) {
        return parseLiteral(nextHop).map(Set::of).orElse(resolved.getOrDefault(nextHop, Set.of()));
    }

    /** Returns the addresses from which this host would now connect to the managers or their proxy. Does not block. */
    public Set<Address> sourceAddresses(Collection<String> managers) {
        return nextHops(managers).stream()
                .flatMap(hop -> endpointsOf(hop).stream())
                .flatMap(hop -> UnderlayAddressFinder.route(hop.address().toInetAddress(), hop.port()).stream())
                .map(route -> Address.of(route.source()))
                .collect(Collectors.toSet());
    }

    /** Resolves the names of the managers or their proxy. Blocks; a name that fails to resolve keeps its previous addresses. */
    public void resolve(Collection<String> managers) {
        List<String> nextHops = nextHops(managers);
        resolved.keySet().retainAll(nextHops);
        for (String manager : nextHops) {
            if (parseLiteral(manager).isEmpty()) {
                try {
                    Set<Endpoint> endpoints = new TreeSet<>();
                    String host = manager.substring(0, manager.lastIndexOf(':'));
                    for (InetAddress address : InetAddress.getAllByName(host)) {
                        endpoints.add(new Endpoint(Address.of(address), port(manager)));
                    }
                    resolved.put(manager, endpoints);
                } catch (UnknownHostException e) {
                    LOGGER.log(Level.DEBUG, "Cannot resolve manager address {0}", manager);
                }
            }
        }
    }

    private static Optional<Endpoint> parseLiteral(String manager) {
        try {
            return Optional.of(Endpoint.parse(manager));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    static int port(String hostAndPort) {
        return Integer.parseInt(hostAndPort.substring(hostAndPort.lastIndexOf(':') + 1));
    }

    private void warnOnce(String message) {
        if (!message.equals(lastWarning)) {
            LOGGER.log(Level.WARNING, message);
            lastWarning = message;
        }
    }
}
