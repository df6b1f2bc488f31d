package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.policy.PolicySelector.Kind;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Selects the subnet routes that the access policy lets a node use. A route is usable if a rule allows a connection, in
 * either direction, between any part of it and the node or anything behind the node. A route to an upstream DNS server
 * always counts as usable, or queries for its private domain would leave unencrypted. Immutable.
 */
public final class SubnetRouteFilter {
    /** A rule with its address ranges parsed. */
    private record ParsedRule(AccessRule rule, List<Prefix> sources, List<Prefix> destinations) {}

    private final List<ParsedRule> rules;
    private final List<Prefix> dnsServers;

    /** @param rules the rules of the access policy, with groups expanded */
    SubnetRouteFilter(List<AccessRule> rules, DnsSettings dns) {
        dnsServers = upstreamServers(dns);
        this.rules = rules.stream()
                .map(rule -> new ParsedRule(rule, ranges(rule.from()), ranges(rule.to())))
                .filter(rule ->
                        !rule.sources().isEmpty() || !rule.destinations().isEmpty())
                .toList();
    }

    /**
     * Returns the subnet routes of other nodes that a node cannot use. Empty without a policy.
     */
    public static List<Prefix> unusableRoutes(Netmap netmap, Member self) {
        List<AccessRule> rules = netmap.rules();
        List<Prefix> routes = netmap.subnetsOfOthers(self);
        if (netmap.spoke() != null) {
            // The managers have already filtered the other routes.
            return Stream.ofNullable(netmap.hiddenRoutes())
                    .flatMap(List::stream)
                    .filter(route ->
                            upstreamServers(netmap.dnsOrDefault()).stream().noneMatch(route::contains))
                    .toList();
        }
        if (rules == null || routes.isEmpty()) {
            return List.of();
        }
        List<Member> users = netmap.members().stream()
                .filter(member -> member.id().equals(self.id())
                        || (member.isDevice() ? self.isGateway() : self.isHub() && netmap.isSpoke(member)))
                .toList();
        return routes.stream()
                .filter(new SubnetRouteFilter(rules, netmap.dnsOrDefault())
                        .usableBy(users)
                        .negate())
                .toList();
    }

    /**
     * Matches the routes that any of the members owns or can use. Default routes match, because nodes opt in to them.
     */
    Predicate<Prefix> usableBy(List<Member> users) {
        List<TrafficSourceOrDestination> nodes =
                users.stream().map(Member::flowEndpoint).toList();
        List<Prefix> owned =
                users.stream().flatMap(user -> user.subnetRoutes().stream()).toList();
        List<Prefix> sites = owned.stream().filter(route -> route.length() > 0).toList();
        boolean isExit = sites.size() < owned.size();
        List<Prefix> usable = new ArrayList<>(sites);
        usable.addAll(dnsServers);
        for (ParsedRule parsed : rules) {
            AccessRule rule = parsed.rule();
            if (overlap(parsed.sources(), sites) || nodes.stream().anyMatch(node -> node.matches(rule.from()))) {
                usable.addAll(parsed.destinations());
            }
            if (overlap(parsed.destinations(), sites)
                    || nodes.stream().anyMatch(node -> node.matches(rule.to()))
                    || (isExit && leadsToInternet(parsed))) {
                usable.addAll(parsed.sources());
            }
        }
        return route -> route.length() == 0 || usable.stream().anyMatch(route::overlaps);
    }

    /** Returns whether any rule has an address range that overlaps the route. */
    static boolean isNamedBy(List<AccessRule> rules, Prefix route) {
        return rules.stream()
                .anyMatch(rule ->
                        overlap(ranges(rule.from()), List.of(route)) || overlap(ranges(rule.to()), List.of(route)));
    }

    static List<Prefix> upstreamServers(DnsSettings dns) {
        return dns.upstreams().stream()
                .flatMap(upstream -> upstream.servers().stream())
                .map(server -> server.address().toPrefix())
                .toList();
    }

    private static boolean leadsToInternet(ParsedRule parsed) {
        return parsed.rule().to().contains(PolicySelector.INTERNET)
                || parsed.destinations().stream().anyMatch(SubnetRouteFilter::hasPublicAddresses);
    }

    static boolean hasPublicAddresses(Prefix range) {
        return TrafficSourceOrDestination.NON_INTERNET_PREFIXES.stream().noneMatch(other -> other.contains(range));
    }

    private static boolean overlap(List<Prefix> first, List<Prefix> second) {
        return first.stream().anyMatch(range -> second.stream().anyMatch(range::overlaps));
    }

    private static List<Prefix> ranges(List<PolicySelector> selectors) {
        return selectors.stream()
                .filter(selector -> selector.kind() == Kind.NETWORK)
                .map(PolicySelector::prefix)
                .toList();
    }
}
