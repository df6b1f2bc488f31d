package io.wgfabric.peer.internal.node;

import io.wgfabric.agent.internal.firewall.PacketFilterConfigFactory;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.peer.internal.netstack.NetstackConfig;
import io.wgfabric.peer.internal.netstack.NetstackConfig.Access;
import io.wgfabric.peer.internal.netstack.NetstackConfig.Rule;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Translates a node's packet filter into rules for the userspace stack. Has no side effects. */
final class NetstackAccessFactory {
    private static final PortRange ICMP = PortRange.parse("icmp");

    private static final List<PortRange> ALL_PORTS = List.of(PortRange.parse("tcp"), PortRange.parse("udp"), ICMP);

    /** The cluster services without DNS. There is no DNS server, so its port could belong to the application. */
    private static final List<PortRange> PINGS = ClusterServices.PINGS;

    private static final List<Prefix> ANYWHERE = List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"));

    private NetstackAccessFactory() {}

    static Access of(Netmap netmap, Member self) {
        Optional<List<FilterRule>> policy = PacketFilterConfigFactory.rules(netmap, self);
        if (policy.isEmpty()) {
            List<Rule> all = List.of(Rule.of(ANYWHERE, List.of(), ALL_PORTS));
            return new Access(netmap.pools(), owners(netmap), all, all, unrecorded(netmap, self));
        }
        List<Prefix> own = self.addresses().stream().map(Address::toPrefix).toList();

        List<Prefix> serviceClients = PacketFilterConfigFactory.serviceRules(netmap, self).stream()
                .filter(rule -> !Prefix.intersection(Objects.requireNonNull(rule.to()), own)
                        .isEmpty())
                .flatMap(rule -> rule.from().stream())
                .distinct()
                .toList();
        Rule loopback = Rule.of(own, List.of(), ALL_PORTS);
        List<Rule> inbound = new ArrayList<>(List.of(loopback, Rule.of(serviceClients, List.of(), PINGS)));
        List<Rule> outbound =
                new ArrayList<>(List.of(loopback, Rule.of(netmap.pools(), List.of(), ClusterServices.PORTS)));
        List<Prefix> nonInternet = Stream.of(
                        TrafficSourceOrDestination.NON_INTERNET_PREFIXES, netmap.pools(), netmap.subnetsOfOthers(self))
                .flatMap(List::stream)
                .toList();
        // A userspace peer forwards nothing, so it is the source of every rule that has other destinations.
        for (FilterRule rule : policy.get()) {
            List<PortRange> ports = Objects.requireNonNullElse(rule.ports(), ALL_PORTS);
            List<Prefix> to = rule.to();
            if (to == null) {
                inbound.add(Rule.of(rule.from(), List.of(), ports));
            } else {
                outbound.add(Rule.of(
                        to.stream().filter(prefix -> prefix.length() > 0).toList(), List.of(), ports));
                if (!Collections.disjoint(to, ANYWHERE)) {
                    outbound.add(Rule.of(ANYWHERE, nonInternet, ports));
                }
            }
        }
        return new Access(
                netmap.pools(), owners(netmap), List.copyOf(inbound), List.copyOf(outbound), unrecorded(netmap, self));
    }

    private static NetstackConfig.@Nullable Unrecorded unrecorded(Netmap netmap, Member self) {
        if (!netmap.hasFlowLogs()) {
            return null;
        }
        return new NetstackConfig.Unrecorded(
                List.of(Rule.of(netmap.pools(), List.of(), PINGS)),
                PacketFilterConfigFactory.clusterTraffic(netmap, self).stream()
                        .map(rule -> Rule.of(
                                Objects.requireNonNull(rule.to()), List.of(), Objects.requireNonNull(rule.ports())))
                        .toList());
    }

    private static Map<Prefix, Prefix> owners(Netmap netmap) {
        Map<Prefix, Prefix> owners = new HashMap<>();
        for (Member member : netmap.members()) {
            List<Prefix> prefixes = member.prefixes();
            prefixes.stream()
                    .filter(prefix -> prefix.length() > 0)
                    .forEach(prefix -> owners.put(prefix, prefixes.get(0)));
        }
        return Map.copyOf(owners);
    }
}
