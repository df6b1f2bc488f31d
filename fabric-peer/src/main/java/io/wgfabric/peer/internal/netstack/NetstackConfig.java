package io.wgfabric.peer.internal.netstack;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.List;

/**
 * The desired state of the helper, apart from WireGuard's own configuration. Immutable.
 *
 * @param slots the WireGuard interfaces that exist
 * @param routes the first match applies
 * @param listeners the TCP ports that accept connections
 * @param rules the inbound connections to allow; all others are dropped
 */
public record NetstackConfig(
        List<Integer> slots,
        int mtu,
        List<Address> addresses,
        List<Route> routes,
        List<SharedPort> sharedPorts,
        List<Integer> listeners,
        List<Rule> rules) {
    static final NetstackConfig EMPTY =
            new NetstackConfig(List.of(), Netmap.DEFAULT_MTU, List.of(), List.of(), List.of(), List.of(), List.of());

    public record Route(Prefix destination, int slot) {}

    /** A WireGuard port, and the loopback port of the agent that shares it. */
    public record SharedPort(int wireGuard, int agent) {}

    /** Allows sources to reach ports of this node. An empty list matches nothing. */
    public record Rule(List<Prefix> from, List<Ports> ports) {
        public static Rule of(List<Prefix> from, List<PortRange> ranges) {
            return new Rule(
                    from,
                    ranges.stream()
                            .map(range -> new Ports(range.protocol().text(), range.first(), range.last()))
                            .toList());
        }
    }

    public record Ports(String protocol, int first, int last) {}

    public NetstackConfig withLinks(
            List<Integer> newSlots, int newMtu, List<Address> newAddresses, List<Route> newRoutes) {
        return new NetstackConfig(newSlots, newMtu, newAddresses, newRoutes, sharedPorts, listeners, rules);
    }

    public NetstackConfig withoutLinks() {
        return withLinks(List.of(), mtu, List.of(), List.of());
    }

    public NetstackConfig withSharedPorts(List<SharedPort> ports) {
        return new NetstackConfig(slots, mtu, addresses, routes, ports, listeners, rules);
    }

    public NetstackConfig withListeners(List<Integer> ports) {
        return new NetstackConfig(slots, mtu, addresses, routes, sharedPorts, ports, rules);
    }

    public NetstackConfig withRules(List<Rule> newRules) {
        return new NetstackConfig(slots, mtu, addresses, routes, sharedPorts, listeners, newRules);
    }

    public boolean hasRouteTo(Address address) {
        return routes.stream().anyMatch(route -> route.destination().contains(address));
    }
}
