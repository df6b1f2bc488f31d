package io.wgfabric.agent.firewall;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.PortRange.Protocol;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.access.TrafficSourceOrDestination;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the nftables table of a {@link PacketFilter}. Packets are dispatched by port through a verdict map and then
 * matched against that port's source set, so the per-packet cost barely grows with the number of rules unless their
 * port ranges overlap. Each instance renders once.
 */
final class PacketFilterRenderer {
    /** The nftables rules that allow pings. Java pings TCP port 7 when it cannot use ICMP. */
    private static final String ECHO_RULES = """
                icmp type echo-request accept
                icmpv6 type echo-request accept
                tcp dport 7 accept
            """;

    private final Map<List<Prefix>, String> sets = new LinkedHashMap<>();

    /** Maps each set of allowed source prefixes to the name of its nftables chain. */
    private final Map<Set<Prefix>, String> chainsBySources = new HashMap<>();

    private final StringBuilder definitions = new StringBuilder();
    private final StringBuilder chains = new StringBuilder();

    private PacketFilterRenderer() {}

    /**
     * Returns the body of the packet filter's nftables table. {@code interfaces} is an nftables set of the interface
     * names to filter.
     */
    static String render(PacketFilter.Config config, String interfaces) {
        return new PacketFilterRenderer().renderTable(config, interfaces);
    }

    private String renderTable(PacketFilter.Config config, String interfaces) {
        StringBuilder localChain = clusterServiceRules(config);
        Map<List<Prefix>, List<FilterRule>> rulesByDestination = new LinkedHashMap<>();
        List<FilterRule> localRules = new ArrayList<>();
        for (FilterRule rule : config.rules()) {
            List<Prefix> destinations = rule.to();
            (destinations == null
                            ? localRules
                            : rulesByDestination.computeIfAbsent(destinations, networks -> new ArrayList<>()))
                    .add(rule);
        }
        appendPolicyRules(localChain, localRules);
        StringBuilder subnetChain = new StringBuilder();
        rulesByDestination.forEach((destinations, rules) -> {
            String name = "behind" + chains.length();
            destinationMatches(destinations).forEach(match -> subnetChain.append(match + " jump " + name + "\n"));
            StringBuilder chain = new StringBuilder();
            appendPolicyRules(chain, rules);
            addChain(name, chain);
        });
        List<Prefix> gatewayAddresses =
                config.gatewayAddresses().stream().map(Address::toPrefix).toList();
        List<Prefix> localAddresses = Stream.concat(
                        config.addresses().stream().map(Address::toPrefix), gatewayAddresses.stream())
                .toList();
        StringBuilder prerouting = baseChain("prerouting", interfaces);
        matchDestination(prerouting, gatewayAddresses, "meta l4proto { tcp, udp } th dport 53 accept");
        matchDestination(prerouting, localAddresses, "goto itself");
        matchDestination(prerouting, config.localSubnets(), "goto behind");
        matchDestination(prerouting, config.relayedPrefixes(), "accept");
        prerouting.append("    goto behind\n");
        if (!config.relayedPrefixes().isEmpty()) {
            // A hub may have an address in another node's subnet. Prerouting accepted such packets only for relaying,
            // so drop them on input.
            StringBuilder input = baseChain("input", interfaces);
            matchDestination(input, localAddresses, "accept");
            matchDestination(input, config.localSubnets(), "accept");
            matchDestination(input, config.relayedPrefixes(), "drop");
            addChain("staying", input);
        }
        addChain("itself", localChain.append("    drop\n"));
        addChain("behind", subnetChain.append("    drop\n"));
        addChain("arriving", prerouting);
        return definitions.append(chains).toString();
    }

    /** Returns the rules that accept cluster-internal traffic regardless of the access policy. */
    private StringBuilder clusterServiceRules(PacketFilter.Config config) {
        StringBuilder rules = new StringBuilder(ECHO_RULES);
        rules.append("    udp dport " + anonymousSet(new TreeSet<>(config.udpServicePorts())) + " accept\n");
        if (!config.tcpServicePorts().isEmpty()) {
            rules.append("    tcp dport " + anonymousSet(config.tcpServicePorts()) + " accept\n");
        }
        List<Prefix> sources = config.serviceSources();
        if (sources == null) {
            return rules;
        }
        addChain("fabric", rules);
        StringBuilder jumps = new StringBuilder();
        match(jumps, "saddr", sources, "jump fabric");
        return jumps;
    }

    /** Returns the first lines of an nftables base chain. They accept non-overlay, reply and related packets. */
    private static StringBuilder baseChain(String name, String interfaces) {
        return new StringBuilder("    type filter hook " + name + " priority mangle; policy accept;\n    iifname != "
                + interfaces + " accept\n    ct direction reply accept\n    ct state related accept\n");
    }

    private void addChain(String name, StringBuilder rules) {
        chains.append("  chain ").append(name).append(" {\n").append(rules).append("  }\n");
    }

    private void matchDestination(StringBuilder rules, List<Prefix> networks, String verdict) {
        match(rules, "daddr", networks, verdict);
    }

    private void match(StringBuilder rules, String field, List<Prefix> networks, String verdict) {
        for (boolean v4 : new boolean[] {true, false}) {
            String set = namedSet(networks, v4);
            if (!set.isEmpty()) {
                rules.append("    " + family(v4) + " " + field + " " + set + " " + verdict + "\n");
            }
        }
    }

    /** Returns the nftables matches for the destinations. A /0 means the internet, without private networks. */
    private List<String> destinationMatches(List<Prefix> destinations) {
        List<String> matches = new ArrayList<>();
        List<Prefix> specific =
                destinations.stream().filter(network -> network.length() > 0).toList();
        for (boolean v4 : new boolean[] {true, false}) {
            String daddr = "    " + family(v4) + " daddr ";
            String subnets = namedSet(specific, v4);
            if (!subnets.isEmpty()) {
                matches.add(daddr + subnets);
            }
            if (destinations.stream().anyMatch(network -> network.length() == 0 && network.isV4() == v4)) {
                matches.add(daddr + "!= " + namedSet(TrafficSourceOrDestination.NON_INTERNET_PREFIXES, v4));
            }
        }
        return matches;
    }

    /** Appends nftables accept rules for the access policy. They match sources and ports, but not destinations. */
    private void appendPolicyRules(StringBuilder chain, List<FilterRule> rules) {
        appendAccept(chain, sources(rules, rule -> rule.ports() == null), "", "");
        Map<PortRange, Set<Prefix>> byPorts = new HashMap<>();
        for (FilterRule rule : rules) {
            for (PortRange ports : rule.ports() == null ? List.<PortRange>of() : rule.ports()) {
                byPorts.computeIfAbsent(ports, key -> new TreeSet<>()).addAll(rule.from());
            }
        }
        for (Protocol protocol : Protocol.values()) {
            List<PortRange> ranges = byPorts.keySet().stream()
                    .filter(ports -> ports.protocol() == protocol)
                    .sorted(Comparator.comparing(PortRange::first).thenComparing(PortRange::last))
                    .toList();
            Set<PortRange> overlapping = overlapping(ranges);
            List<String> vmapEntries = new ArrayList<>();
            for (PortRange ports : ranges) {
                Set<Prefix> sources = byPorts.getOrDefault(ports, Set.of());
                if (protocol == Protocol.ICMP) {
                    appendAccept(chain, sources, " meta l4proto icmp", " meta l4proto ipv6-icmp");
                } else if (ports.isAllPorts()) {
                    String match = " meta l4proto " + protocol.text();
                    appendAccept(chain, sources, match, match);
                } else if (overlapping.contains(ports)) {
                    String match = " " + protocol.text() + " dport " + range(ports);
                    appendAccept(chain, sources, match, match);
                } else {
                    vmapEntries.add(range(ports) + " : jump " + sourceChain(sources));
                }
            }
            if (!vmapEntries.isEmpty()) {
                chain.append("    " + protocol.text() + " dport vmap " + anonymousSet(vmapEntries) + "\n");
            }
        }
    }

    private static Set<Prefix> sources(List<FilterRule> rules, Predicate<FilterRule> filter) {
        return rules.stream()
                .filter(filter)
                .flatMap(rule -> rule.from().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the port ranges that overlap another range. The input must be sorted by first port. */
    private static Set<PortRange> overlapping(List<PortRange> sorted) {
        Set<PortRange> overlapping = new HashSet<>();
        PortRange widest = null;
        for (PortRange ports : sorted) {
            if (widest != null && ports.first() <= widest.last()) {
                overlapping.add(widest);
                overlapping.add(ports);
            }
            widest = widest == null || ports.last() > widest.last() ? ports : widest;
        }
        return overlapping;
    }

    private static String range(PortRange ports) {
        return ports.first() == ports.last() ? "" + ports.first() : ports.first() + "-" + ports.last();
    }

    /** Returns the name of an nftables chain that accepts packets from the given sources, creating it if needed. */
    private String sourceChain(Set<Prefix> sources) {
        String name = chainsBySources.get(sources);
        if (name == null) {
            name = "from" + chainsBySources.size();
            chainsBySources.put(sources, name);
            StringBuilder rules = new StringBuilder();
            appendAccept(rules, sources, "", "");
            addChain(name, rules);
        }
        return name;
    }

    private void appendAccept(StringBuilder chain, Set<Prefix> sources, String extraV4, String extraV6) {
        for (boolean v4 : new boolean[] {true, false}) {
            String set = namedSet(sources, v4);
            if (!set.isEmpty()) {
                chain.append("    " + family(v4) + " saddr " + set + (v4 ? extraV4 : extraV6) + " accept\n");
            }
        }
    }

    private static String family(boolean v4) {
        return v4 ? "ip" : "ip6";
    }

    private static String anonymousSet(Collection<?> elements) {
        return elements.stream().map(Object::toString).collect(Collectors.joining(", ", "{ ", " }"));
    }

    /**
     * Returns a reference to an nftables set of these prefixes. The set is defined on first use. The result is empty if
     * there are no prefixes of this address family.
     */
    private String namedSet(Collection<Prefix> prefixes, boolean v4) {
        List<Prefix> elements = Prefix.outermost(
                prefixes.stream().filter(prefix -> prefix.isV4() == v4).toList());
        if (elements.isEmpty()) {
            return "";
        }
        String name = sets.get(elements);
        if (name == null) {
            name = "addresses" + sets.size();
            sets.put(elements, name);
            definitions.append("  set ").append(name).append(" {\n    type ");
            definitions.append(v4 ? "ipv4_addr" : "ipv6_addr").append("; flags interval;\n    elements = ");
            definitions.append(anonymousSet(elements)).append("\n  }\n");
        }
        return "@" + name;
    }
}
