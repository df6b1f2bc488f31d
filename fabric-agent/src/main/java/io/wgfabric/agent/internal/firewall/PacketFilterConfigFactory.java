package io.wgfabric.agent.internal.firewall;

import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Derives a node's packet filter configuration from the netmap. Has no side effects. */
public final class PacketFilterConfigFactory {
    private static final List<PortRange> DNS_PORTS = ClusterServices.PORTS.stream()
            .filter(ports -> ports.first() == ClusterServices.DNS_PORT)
            .toList();

    private PacketFilterConfigFactory() {}

    public static PacketFilter.Config of(Netmap netmap, Member self, ForwardingConfigurator.Config forwarding) {
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        List<Prefix> own = prefixes(self.addresses());
        List<Prefix> shared = gateways == null ? List.of() : prefixes(gateways.addresses());
        List<Prefix> devices = gateways == null
                ? List.of()
                : netmap.devices().stream()
                        .flatMap(device -> prefixes(device.addresses()).stream())
                        .toList();
        PacketFilter.Policy policy = rules(netmap, self)
                .map(rules -> rules.stream().map(rule -> withAliases(rule, own, shared)))
                .map(rules -> new PacketFilter.Policy(rules.toList(), serviceRules(netmap, self)))
                .orElse(null);
        return new PacketFilter.Config(
                own, shared, devices, forwarding, policy, netmap.hasFlowLogs() ? clusterTraffic(netmap, self) : null);
    }

    /** Returns the cluster's own traffic: pings between nodes, DNS queries to agents, and the managers' API. */
    public static List<FilterRule> clusterTraffic(Netmap netmap, Member self) {
        List<Prefix> pools = netmap.pools();
        List<Prefix> anywhere = List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"));
        List<Prefix> gateways = addressesOf(netmap, member -> false);
        return Stream.concat(
                        Stream.of(
                                new FilterRule(pools, pools, ClusterServices.PINGS),
                                new FilterRule(anywhere, pools, DNS_PORTS),
                                new FilterRule(
                                        anywhere,
                                        gateways,
                                        List.of(PortRange.parse("udp/53"), PortRange.parse("tcp/53")))),
                        apiRules(netmap, self))
                .toList();
    }

    /** Returns a node's rules, including those for the managers' API and the exit nodes' DNS. Empty without a policy. */
    public static Optional<List<FilterRule>> rules(Netmap netmap, Member self) {
        return netmap.filterRulesFor(self)
                .map(rules -> Stream.of(rules.stream(), apiRules(netmap, self), exitDnsRules(netmap, self))
                        .flatMap(Function.identity())
                        .toList());
    }

    /**
     * Returns which nodes may use each other's {@link ClusterServices}, as rules without ports. In a mesh, WireGuard drops
     * the packets of hidden nodes. A hub can forward between any two spokes, so there a rule must connect them.
     */
    public static List<FilterRule> serviceRules(Netmap netmap, Member self) {
        List<Prefix> pools = netmap.pools();
        if (!netmap.isHubAndSpoke()) {
            // A gateway forwards too, and as an exit node it gets the packets from and to any address.
            boolean reachesHiddenNodes =
                    netmap.members().stream().anyMatch(member -> member.isGateway() && isExitNode(member));
            List<Prefix> nodes = reachesHiddenNodes ? addressesOf(netmap, member -> true) : pools;
            return List.of(new FilterRule(nodes, nodes, null));
        }
        List<Prefix> infrastructure = addressesOf(netmap, Member::isInfrastructure);
        Set<FilterRule> rules = new LinkedHashSet<>(
                List.of(new FilterRule(infrastructure, pools, null), new FilterRule(pools, infrastructure, null)));
        for (FilterRule rule : netmap.filterRulesFor(self).orElse(List.of())) {
            List<Prefix> from = within(pools, rule.from());
            List<Prefix> to = within(pools, Objects.requireNonNullElse(rule.to(), prefixes(self.addresses())));
            // A rule from a group of nodes to itself already allows the services in both directions.
            boolean isRedundant = rule.ports() == null && from.equals(to);
            if (!isRedundant && !from.isEmpty() && !to.isEmpty()) {
                rules.add(new FilterRule(from, to, null));
                rules.add(new FilterRule(to, from, null));
            }
        }
        return List.copyOf(rules);
    }

    /** Returns the addresses of the matching members, and those that the gateways share. */
    private static List<Prefix> addressesOf(Netmap netmap, Predicate<Member> predicate) {
        return prefixes(Stream.concat(
                        netmap.members().stream().filter(predicate).map(Member::addresses),
                        Stream.ofNullable(netmap.gateways()).map(GatewaySettings::addresses))
                .flatMap(List::stream)
                .toList());
    }

    private static boolean isExitNode(Member member) {
        return member.subnetRoutes().stream().anyMatch(route -> route.length() == 0);
    }

    private static List<Prefix> within(List<Prefix> pools, List<Prefix> prefixes) {
        return prefixes.stream()
                .filter(prefix -> pools.stream().anyMatch(pool -> pool.contains(prefix)))
                .sorted()
                .toList();
    }

    /** Returns the rules that let this node and its subnets send DNS queries to exit nodes, which decide whom they serve. */
    private static Stream<FilterRule> exitDnsRules(Netmap netmap, Member self) {
        List<Prefix> local = self.prefixes().stream()
                .filter(prefix -> prefix.length() > 0)
                .sorted()
                .toList();
        return netmap.members().stream()
                .filter(member -> !member.id().equals(self.id()) && isExitNode(member))
                .map(exit -> new FilterRule(local, prefixes(exit.addresses()), DNS_PORTS));
    }

    /** Extends a rule that names this gateway as a source to the shared addresses, from which it reaches devices. */
    private static FilterRule withAliases(FilterRule rule, List<Prefix> own, List<Prefix> shared) {
        return shared.isEmpty() || Collections.disjoint(own, rule.from())
                ? rule
                : new FilterRule(
                        Stream.concat(rule.from().stream(), shared.stream())
                                .sorted()
                                .toList(),
                        rule.to(),
                        rule.ports());
    }

    /** Returns the rules that let all nodes reach the API of the managers. */
    private static Stream<FilterRule> apiRules(Netmap netmap, Member self) {
        return netmap.members().stream()
                .flatMap(member -> member.apiPort().stream()
                        .map(port -> new FilterRule(
                                netmap.pools(),
                                member.equals(self) ? null : prefixes(member.addresses()),
                                List.of(port))));
    }

    private static List<Prefix> prefixes(List<Address> addresses) {
        return addresses.stream().map(Address::toPrefix).toList();
    }
}
