package io.wgfabric.peer.internal.netstack;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of the helper, apart from WireGuard's own configuration. Immutable.
 *
 * @param slots the WireGuard interfaces that exist
 * @param routes the first match applies
 * @param listeners the TCP ports whose connections wait to be accepted
 * @param servers the TCP ports whose connections go to a Unix socket, with its path
 */
@RecordBuilder
public record NetstackConfig(
        List<Integer> slots,
        int mtu,
        List<Address> addresses,
        List<Route> routes,
        List<SharedPort> sharedPorts,
        Set<Integer> listeners,
        Map<Integer, String> servers,
        Access access)
        implements NetstackConfigBuilder.With {
    private static final Prefix UNKNOWN_OWNER = Prefix.parse("::/0");

    static final NetstackConfig EMPTY = new NetstackConfig(
            List.of(),
            Netmap.DEFAULT_MTU,
            List.of(),
            List.of(),
            List.of(),
            Set.of(),
            Map.of(),
            new Access(List.of(), Map.of(), List.of(), List.of(), null));

    /** @param mtu 0 for that of the interfaces */
    public record Route(Prefix destination, int slot, int mtu) {}

    /** A WireGuard port, the loopback port of the agent that shares it, and the senders whose packets all go to the agent. */
    public record SharedPort(int wireGuard, int agent, List<Endpoint> diverted) {}

    /**
     * The connections to allow. All others are denied.
     *
     * @param pools the ranges in which each address belongs to one node
     * @param owners maps the addresses and subnets of each known node to its first address
     * @param unrecorded null if flow logs are off
     */
    public record Access(
            List<Prefix> pools,
            Map<Prefix, Prefix> owners,
            List<Rule> inbound,
            List<Rule> outbound,
            @Nullable Unrecorded unrecorded) {}

    /** The allowed connections that flow logs omit. */
    public record Unrecorded(List<Rule> inbound, List<Rule> outbound) {}

    /** Allows connections from or to remote addresses, by the server's port. An empty list matches nothing. */
    public record Rule(List<Prefix> remotes, List<Prefix> except, List<Ports> ports) {
        public static Rule of(List<Prefix> remotes, List<Prefix> except, List<PortRange> ranges) {
            return new Rule(
                    remotes,
                    except,
                    ranges.stream()
                            .map(range -> new Ports(range.protocol().text(), range.first(), range.last()))
                            .toList());
        }
    }

    public record Ports(String protocol, int first, int last) {}

    public NetstackConfig withLinks(
            List<Integer> newSlots, int newMtu, List<Address> newAddresses, List<Route> newRoutes) {
        return with().slots(newSlots)
                .mtu(newMtu)
                .addresses(newAddresses)
                .routes(newRoutes)
                .build();
    }

    public NetstackConfig withoutLinks() {
        return withLinks(List.of(), mtu, List.of(), List.of());
    }

    public NetstackConfig withListener(int port) {
        var next = new HashSet<>(listeners);
        next.add(port);
        return withPorts(next, servers);
    }

    public NetstackConfig withServer(int port, Path socket) {
        var next = new HashMap<>(servers);
        next.put(port, socket.toString());
        return withPorts(listeners, next);
    }

    public NetstackConfig withoutPorts(Set<Integer> ports) {
        var nextListeners = new HashSet<>(listeners);
        var nextServers = new HashMap<>(servers);
        nextListeners.removeAll(ports);
        nextServers.keySet().removeAll(ports);
        return withPorts(nextListeners, nextServers);
    }

    NetstackConfig withPorts(Set<Integer> newListeners, Map<Integer, String> newServers) {
        return with().listeners(Set.copyOf(newListeners))
                .servers(Map.copyOf(newServers))
                .build();
    }

    public boolean hasRouteTo(Address address) {
        return routes.stream().anyMatch(route -> route.destination().contains(address));
    }

    /** Identifies the node that can send from an address. A spoke does not know which addresses another spoke has. */
    public Prefix ownerOf(Address address) {
        if (access.pools().stream().anyMatch(pool -> pool.contains(address))) {
            return access.owners().getOrDefault(address.toPrefix(), address.toPrefix());
        }
        for (int length = address.bits(); length > 0; length--) {
            Prefix owner = access.owners().get(Prefix.of(address, length));
            if (owner != null) {
                return owner;
            }
        }
        return UNKNOWN_OWNER;
    }
}
