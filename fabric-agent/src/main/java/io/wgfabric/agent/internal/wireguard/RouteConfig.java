package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The addresses, subnets and ports from which this node's policy routing rules are built. The rules determine whether a
 * packet enters the overlay or bypasses it.
 *
 * @param addresses this node's overlay addresses
 * @param remoteSubnets the subnets behind other nodes, excluding /0
 * @param bypassedSubnets the parts of the remote subnets to which only packets from a tunnel are routed
 * @param localSubnets the subnets that this node routes for other nodes, excluding /0
 * @param attachedSubnets the subnets attached to this host's non-tunnel interfaces
 * @param agentPorts the UDP ports from which the agent sends on WireGuard's behalf
 * @param apiPorts the TCP ports on which this host serves as a manager
 * @param managers the managers' underlay endpoints
 * @param useExitNode whether traffic without a more specific route must use an exit node or be dropped
 * @param exitDns where DNS queries go while an exit node is in use
 */
public record RouteConfig(
        List<Address> addresses,
        List<Prefix> pools,
        List<Prefix> remoteSubnets,
        List<Prefix> bypassedSubnets,
        List<Prefix> localSubnets,
        Set<Prefix> attachedSubnets,
        Set<Integer> wireGuardPorts,
        Set<Integer> agentPorts,
        Set<Integer> apiPorts,
        Set<Endpoint> managers,
        boolean useExitNode,
        ExitDns exitDns) {
    /**
     * The destinations of a host's DNS queries while it uses an exit node.
     *
     * @param servers the exit node's DNS servers, at most one per family; empty if there is no usable exit node
     * @param directNames the names of the managers or their proxy, which the host's own servers must resolve so that the
     *     agent can recover while the exit node is down; in lower case and without a trailing dot
     */
    public record ExitDns(List<Endpoint> servers, List<String> directNames) {
        public static final ExitDns NONE = new ExitDns(List.of(), List.of());

        public ExitDns {
            servers = List.copyOf(servers);
            directNames = List.copyOf(directNames);
        }
    }

    public RouteConfig {
        agentPorts = sorted(agentPorts);
        addresses = List.copyOf(addresses);
        pools = List.copyOf(pools);
        remoteSubnets = List.copyOf(remoteSubnets);
        bypassedSubnets = List.copyOf(bypassedSubnets);
        localSubnets = List.copyOf(localSubnets);
        attachedSubnets = sorted(attachedSubnets);
        wireGuardPorts = sorted(wireGuardPorts);
        apiPorts = sorted(apiPorts);
        managers = sorted(managers);
    }

    /** Creates the configuration of a node that is not a subnet router. */
    public RouteConfig(
            List<Address> addresses,
            List<Prefix> pools,
            List<Prefix> remoteSubnets,
            Set<Prefix> attachedSubnets,
            Set<Integer> wireGuardPorts,
            Set<Integer> apiPorts,
            Set<Endpoint> managers,
            boolean useExitNode) {
        this(
                addresses,
                pools,
                remoteSubnets,
                List.of(),
                List.of(),
                attachedSubnets,
                wireGuardPorts,
                Set.of(),
                apiPorts,
                managers,
                useExitNode,
                ExitDns.NONE);
    }

    private static <T extends Comparable<T>> Set<T> sorted(Collection<T> values) {
        return Collections.unmodifiableSet(new TreeSet<>(values));
    }

    /** Returns the configuration of a node that is no longer a cluster member. */
    public static RouteConfig empty(Set<Integer> wireGuardPorts) {
        return new RouteConfig(List.of(), List.of(), List.of(), Set.of(), wireGuardPorts, Set.of(), Set.of(), false);
    }

    private boolean hasAddress(boolean v4) {
        return addresses.stream().anyMatch(address -> address.isV4() == v4);
    }

    /** Returns the IPv4 or IPv6 address pools. Empty if this node has no address in that family. */
    public List<Prefix> pools(boolean v4) {
        return filterByFamily(pools, v4);
    }

    /** Returns the IPv4 or IPv6 subnets behind other nodes. Empty if this node has no address in that family. */
    public List<Prefix> remoteSubnets(boolean v4) {
        return filterByFamily(remoteSubnets, v4);
    }

    /** Returns the IPv4 or IPv6 bypassed subnets. Empty if this node has no address in that family. */
    public List<Prefix> bypassedSubnets(boolean v4) {
        return filterByFamily(bypassedSubnets, v4);
    }

    /** Returns this node's IPv4 or IPv6 subnets. Empty if the node has no address in that family. */
    public List<Prefix> localSubnets(boolean v4) {
        return filterByFamily(localSubnets, v4);
    }

    /**
     * Returns the host's local subnets that lie inside an overlay address pool. Traffic to these directly attached
     * subnets bypasses the overlay.
     */
    public List<Prefix> attachedSubnetsInPools(boolean v4) {
        return attachedSubnets.stream()
                .filter(subnet -> pools(v4).stream()
                        .anyMatch(pool -> pool.length() <= subnet.length() && pool.contains(subnet.address())))
                .toList();
    }

    private List<Prefix> filterByFamily(List<Prefix> networks, boolean v4) {
        return networks.stream()
                .filter(network -> network.isV4() == v4 && hasAddress(v4))
                .distinct()
                .toList();
    }
}
