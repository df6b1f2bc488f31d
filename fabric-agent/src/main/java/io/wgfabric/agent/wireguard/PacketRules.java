package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Address;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.PortRange.Protocol;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.access.FlowEndpoint;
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
 * Writes the rules in the table of {@link PacketFilter}, in the language of nftables. A packet is looked up by its
 * port, and its source in the set of that port: a thousand rules cost it hardly more than one, as long as their ranges
 * of ports do not overlap. Used once.
 */
final class PacketRules {
    /**
     * The rules that let in the fabric's own packets. Nodes watch the paths to each other with echo requests; where
     * those are not allowed, Java asks TCP's echo port.
     */
    private static final String OF_THE_FABRIC = """
                icmp type echo-request accept
                icmpv6 type echo-request accept
                tcp dport 7 accept
            """;

    private final Map<List<Prefix>, String> sets = new LinkedHashMap<>();

    /** The names of the chains for ports, by the sources that they let in. */
    private final Map<Set<Prefix>, String> ofPorts = new HashMap<>();

    private final StringBuilder definitions = new StringBuilder();
    private final StringBuilder chains = new StringBuilder();

    private PacketRules() {}

    /** @param interfaces the names of the fabric's, as a set */
    static String of(PacketFilter.Scope wanted, String interfaces) {
        return new PacketRules().text(wanted, interfaces);
    }

    private String text(PacketFilter.Scope wanted, String interfaces) {
        StringBuilder itself = ofTheFabric(wanted);
        Map<List<Prefix>, List<FilterRule>> beyond = new LinkedHashMap<>();
        List<FilterRule> own = new ArrayList<>();
        for (FilterRule rule : wanted.rules()) {
            List<Prefix> to = rule.to();
            (to == null ? own : beyond.computeIfAbsent(to, networks -> new ArrayList<>())).add(rule);
        }
        open(itself, own);
        StringBuilder behind = new StringBuilder();
        beyond.forEach((to, rules) -> {
            String name = "behind" + chains.length();
            targets(to)
                    .forEach(target ->
                            behind.append(target).append(" jump ").append(name).append('\n'));
            StringBuilder chain = new StringBuilder();
            open(chain, rules);
            chain(name, chain);
        });
        List<Prefix> shared = wanted.shared().stream().map(Address::toPrefix).toList();
        List<Prefix> here = Stream.concat(wanted.own().stream().map(Address::toPrefix), shared.stream())
                .toList();
        StringBuilder arriving = hook("prerouting", interfaces);
        to(arriving, shared, "meta l4proto { tcp, udp } th dport 53 accept");
        to(arriving, here, "goto itself");
        to(arriving, wanted.behind(), "goto behind");
        to(arriving, wanted.elsewhere(), "accept");
        arriving.append("    goto behind\n");
        if (!wanted.elsewhere().isEmpty()) {
            // A hub may itself have an address in another node's network. Packets for it were let in only to be passed
            // on.
            StringBuilder staying = hook("input", interfaces);
            to(staying, here, "accept");
            to(staying, wanted.behind(), "accept");
            to(staying, wanted.elsewhere(), "drop");
            chain("staying", staying);
        }
        chain("itself", itself.append("    drop\n"));
        chain("behind", behind.append("    drop\n"));
        chain("arriving", arriving);
        return definitions.append(chains).toString();
    }

    /** Returns the rules that let in the fabric's own packets, whatever the policy says. */
    private StringBuilder ofTheFabric(PacketFilter.Scope wanted) {
        StringBuilder rules = new StringBuilder(OF_THE_FABRIC);
        rules.append("    udp dport ")
                .append(braces(new TreeSet<>(wanted.signals())))
                .append(" accept\n");
        if (!wanted.services().isEmpty()) {
            rules.append("    tcp dport ").append(braces(wanted.services())).append(" accept\n");
        }
        List<Prefix> known = wanted.known();
        if (known == null) {
            return rules;
        }
        chain("fabric", rules);
        StringBuilder jumps = new StringBuilder();
        match(jumps, "saddr", known, "jump fabric");
        return jumps;
    }

    /** Begins a chain that looks at the packets from the fabric that are no answers. */
    private static StringBuilder hook(String name, String interfaces) {
        return new StringBuilder("    type filter hook " + name + " priority mangle; policy accept;\n    iifname != "
                + interfaces + " accept\n    ct direction reply accept\n    ct state related accept\n");
    }

    private void chain(String name, StringBuilder rules) {
        chains.append("  chain ").append(name).append(" {\n").append(rules).append("  }\n");
    }

    private void to(StringBuilder rules, List<Prefix> networks, String verdict) {
        match(rules, "daddr", networks, verdict);
    }

    private void match(StringBuilder rules, String field, List<Prefix> networks, String verdict) {
        for (boolean v4 : new boolean[] {true, false}) {
            String set = set(networks, v4);
            if (!set.isEmpty()) {
                rules.append("    " + family(v4) + " " + field + " " + set);
                rules.append(' ').append(verdict).append('\n');
            }
        }
    }

    /**
     * Returns the conditions for these destinations: networks by the names of their sets, and the internet as all that
     * is no private network.
     */
    private List<String> targets(List<Prefix> to) {
        List<String> targets = new ArrayList<>();
        for (boolean v4 : new boolean[] {true, false}) {
            String daddr = "    " + family(v4) + " daddr ";
            String named =
                    set(to.stream().filter(network -> network.length() > 0).toList(), v4);
            if (!named.isEmpty()) {
                targets.add(daddr + named);
            }
            if (to.stream().anyMatch(network -> network.length() == 0 && network.isV4() == v4)) {
                targets.add(daddr + "!= " + set(FlowEndpoint.NON_INTERNET_PREFIXES, v4));
            }
        }
        return targets;
    }

    /**
     * Adds rules to a chain that let in what the access policy allows, wherever it goes; all else comes to the end of
     * the chain.
     */
    private void open(StringBuilder chain, List<FilterRule> rules) {
        accept(chain, sources(rules, rule -> rule.ports() == null), "", "");
        Map<PortRange, Set<Prefix>> byPorts = new HashMap<>();
        for (FilterRule rule : rules) {
            for (PortRange ports : rule.ports() == null ? List.<PortRange>of() : rule.ports()) {
                byPorts.computeIfAbsent(ports, each -> new TreeSet<>()).addAll(rule.from());
            }
        }
        for (Protocol protocol : Protocol.values()) {
            List<PortRange> named = byPorts.keySet().stream()
                    .filter(ports -> ports.protocol() == protocol)
                    .sorted(Comparator.comparing(PortRange::first).thenComparing(PortRange::last))
                    .toList();
            Set<PortRange> overlapping = overlapping(named);
            List<String> alone = new ArrayList<>();
            for (PortRange ports : named) {
                Set<Prefix> sources = byPorts.getOrDefault(ports, Set.of());
                if (protocol == Protocol.ICMP) {
                    accept(chain, sources, " meta l4proto icmp", " meta l4proto ipv6-icmp");
                } else if (ports.isAllPorts()) {
                    accept(chain, sources, " meta l4proto " + protocol.text(), " meta l4proto " + protocol.text());
                } else if (overlapping.contains(ports)) {
                    String match = " " + protocol.text() + " dport " + range(ports);
                    accept(chain, sources, match, match);
                } else {
                    alone.add(range(ports) + " : jump " + chainOf(sources));
                }
            }
            if (!alone.isEmpty()) {
                chain.append("    ").append(protocol.text()).append(" dport vmap ");
                chain.append(braces(alone)).append('\n');
            }
        }
    }

    private static Set<Prefix> sources(List<FilterRule> rules, Predicate<FilterRule> meant) {
        return rules.stream()
                .filter(meant)
                .flatMap(rule -> rule.from().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** @param sorted the ranges in the order of their first ports */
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

    /** Returns the name of a chain that accepts packets from these sources; all others return from it. */
    private String chainOf(Set<Prefix> sources) {
        String known = ofPorts.get(sources);
        if (known == null) {
            known = "from" + ofPorts.size();
            ofPorts.put(sources, known);
            StringBuilder rules = new StringBuilder();
            accept(rules, sources, "", "");
            chain(known, rules);
        }
        return known;
    }

    private void accept(StringBuilder chain, Set<Prefix> sources, String more4, String more6) {
        for (boolean v4 : new boolean[] {true, false}) {
            String set = set(sources, v4);
            if (!set.isEmpty()) {
                chain.append("    ").append(family(v4)).append(" saddr ").append(set);
                chain.append(v4 ? more4 : more6).append(" accept\n");
            }
        }
    }

    private static String family(boolean v4) {
        return v4 ? "ip" : "ip6";
    }

    private static String braces(Collection<?> elements) {
        return elements.stream().map(Object::toString).collect(Collectors.joining(", ", "{ ", " }"));
    }

    /**
     * Returns the name by which rules refer to the set of these addresses, which is defined once; empty if nothing is
     * in it.
     */
    private String set(Collection<Prefix> prefixes, boolean v4) {
        List<Prefix> inside = Prefix.outermost(
                prefixes.stream().filter(prefix -> prefix.isV4() == v4).toList());
        if (inside.isEmpty()) {
            return "";
        }
        String known = sets.get(inside);
        if (known == null) {
            known = "addresses" + sets.size();
            sets.put(inside, known);
            definitions.append("  set ").append(known).append(" {\n    type ");
            definitions.append(v4 ? "ipv4_addr" : "ipv6_addr").append("; flags interval;\n    elements = ");
            definitions.append(braces(inside)).append("\n  }\n");
        }
        return "@" + known;
    }
}
