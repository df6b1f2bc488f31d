package io.wgfabric.protocol.internal.access;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.policy.PolicySelector.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compiles an access policy into per-node packet filters for a fixed set of nodes. Not thread-safe. */
public final class PacketFilterCompiler {
    private static final List<Prefix> DEFAULT_ROUTES = List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"));

    /** All addresses. A /0 cannot express this, because in a {@link FilterRule} it stands for the internet. */
    private static final List<Prefix> ALL_ADDRESSES = Stream.of("0.0.0.0/1", "128.0.0.0/1", "::/1", "8000::/1")
            .map(Prefix::parse)
            .toList();

    private final List<AccessRule> rules;
    private final List<AccessRule> selfRules;
    private final Collection<TrafficSourceOrDestination> nodes;
    private final List<Prefix> pools;

    /**
     * Whether an address of the pools can belong to a tenant. If so, {@code *} and address ranges stand for the addresses
     * of the nodes that they match, and not for whole parts of the pools.
     */
    private final boolean hasTenants;

    private final Map<Integer, List<Prefix>> sourcesByRuleIndex = new HashMap<>();
    private final Map<Integer, List<Prefix>> destinationsByRuleIndex = new HashMap<>();
    private final Map<PolicySelector, List<TrafficSourceOrDestination>> nodesBySelector = new HashMap<>();
    private final Map<String, List<TrafficSourceOrDestination>> nodesByOwner = new LinkedHashMap<>();

    /** Creates a compiler for ACL rules whose groups are already expanded. The pools must cover all nodes. */
    public PacketFilterCompiler(
            List<AccessRule> rules, Collection<TrafficSourceOrDestination> nodes, List<Prefix> pools) {
        this.rules = List.copyOf(rules);
        selfRules = rules.stream()
                .filter(rule -> rule.to().contains(PolicySelector.SELF))
                .toList();
        this.nodes = nodes;
        this.pools = List.copyOf(pools);
        hasTenants = nodes.stream().anyMatch(node -> node.tenant() != null)
                || rules.stream()
                        .flatMap(rule -> Stream.concat(rule.from().stream(), rule.to().stream()))
                        .anyMatch(selector -> selector.tenant() != null);
        // Each tenant has its own selectors, so a search of all nodes per selector would take quadratic time.
        for (TrafficSourceOrDestination node : nodes) {
            node.labelSelectors()
                    .forEach(selector -> nodesBySelector
                            .computeIfAbsent(selector, key -> new ArrayList<>())
                            .add(node));
            if (node.owner() != null) {
                nodesByOwner
                        .computeIfAbsent(node.owner(), key -> new ArrayList<>())
                        .add(node);
            }
        }
    }

    /**
     * Returns the firewall allow rules for connections to and from a node and its subnets. The subnet routes of an exit
     * node include a /0.
     */
    public List<FilterRule> compile(TrafficSourceOrDestination node, List<Prefix> subnetRoutes) {
        return Stream.of(compileInbound(node, subnetRoutes), compileOutbound(node, subnetRoutes), compileSelf(node))
                .flatMap(List::stream)
                .toList();
    }

    /** Returns what the rules with the destination {@code self} allow between a node and the others of its owner. */
    private List<FilterRule> compileSelf(TrafficSourceOrDestination node) {
        List<TrafficSourceOrDestination> own = nodesByOwner.getOrDefault(node.owner(), List.of());
        List<FilterRule> filter = new ArrayList<>();
        for (AccessRule rule : own.isEmpty() ? List.<AccessRule>of() : selfRules) {
            List<Prefix> sources = sourcesAmong(own, rule);
            if (!sources.isEmpty()) {
                filter.add(new FilterRule(sources, null, rule.ports().orElse(null)));
            }
            if (node.matches(rule.from())) {
                filter.add(new FilterRule(
                        prefixesOf(Stream.of(node)),
                        prefixesOf(own.stream()),
                        rule.ports().orElse(null)));
            }
        }
        return filter;
    }

    /**
     * Returns what the rules with the destination {@code self} allow a hub or gateway to forward. That takes rules for
     * each owner, so owners are omitted unless the hub forwards for one of their nodes.
     */
    public List<FilterRule> compileSelfForHub(Predicate<TrafficSourceOrDestination> isForwarded) {
        return nodesByOwner.values().stream()
                .filter(own -> own.size() > 1 && own.stream().anyMatch(isForwarded))
                .flatMap(own -> selfRules.stream()
                        .map(rule -> new FilterRule(
                                sourcesAmong(own, rule),
                                prefixesOf(own.stream()),
                                rule.ports().orElse(null))))
                .filter(rule -> !rule.from().isEmpty())
                .toList();
    }

    private static List<Prefix> sourcesAmong(List<TrafficSourceOrDestination> nodes, AccessRule rule) {
        return prefixesOf(nodes.stream().filter(node -> node.matches(rule.from())));
    }

    private static List<Prefix> prefixesOf(Stream<TrafficSourceOrDestination> nodes) {
        return nodes.flatMap(node -> node.prefixes().stream()).sorted().toList();
    }

    private List<FilterRule> compileInbound(TrafficSourceOrDestination node, List<Prefix> subnetRoutes) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            boolean targetsNode = node.matches(rule.to());
            List<Prefix> networks = subnetRoutes.isEmpty() ? List.of() : matchingSubnets(rule.to(), subnetRoutes);
            if ((targetsNode || !networks.isEmpty()) && !sources(i).isEmpty()) {
                if (targetsNode) {
                    filter.add(new FilterRule(sources(i), null, rule.ports().orElse(null)));
                }
                if (!networks.isEmpty()) {
                    filter.add(new FilterRule(sources(i), networks, rule.ports().orElse(null)));
                }
            }
        }
        return filter;
    }

    private List<FilterRule> compileOutbound(TrafficSourceOrDestination node, List<Prefix> subnetRoutes) {
        List<Prefix> sites =
                subnetRoutes.stream().filter(route -> route.length() > 0).toList();
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            TreeSet<Prefix> from = new TreeSet<>(matchingSubnets(rule.from(), sites));
            if (node.matches(rule.from())) {
                from.addAll(node.prefixes());
            }
            if (!from.isEmpty() && !destinations(i).isEmpty()) {
                filter.add(new FilterRule(
                        List.copyOf(from), destinations(i), rule.ports().orElse(null)));
            }
        }
        return filter;
    }

    private List<Prefix> destinations(int ruleIndex) {
        return destinationsByRuleIndex.computeIfAbsent(ruleIndex, i -> {
            List<PolicySelector> to = rules.get(i).to();
            TreeSet<Prefix> prefixes = new TreeSet<>(addressesOf(to));
            prefixes.addAll(matchingSubnets(to, ALL_ADDRESSES));
            if (to.contains(PolicySelector.INTERNET)) {
                prefixes.addAll(DEFAULT_ROUTES);
            }
            return List.copyOf(prefixes);
        });
    }

    /** Returns the firewall allow rules for traffic that a hub or gateway forwards to any node or these subnets. */
    public List<FilterRule> compileForHub(List<Prefix> subnetRoutes) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            List<Prefix> targets = new ArrayList<>(matchingSubnets(rule.to(), subnetRoutes));
            targets.addAll(addressesOf(rule.to()));
            if (!targets.isEmpty() && !sources(i).isEmpty()) {
                filter.add(new FilterRule(sources(i), targets, rule.ports().orElse(null)));
            }
        }
        return filter;
    }

    private List<Prefix> matchingSubnets(List<PolicySelector> to, List<Prefix> subnetRoutes) {
        TreeSet<Prefix> matches = new TreeSet<>();
        for (PolicySelector selector : to) {
            for (Prefix network : subnetRoutes) {
                if (selector.kind() == Kind.INTERNET && network.length() == 0) {
                    matches.add(network);
                } else if (selector.kind() == Kind.NETWORK && selector.prefix().overlaps(network)) {
                    Prefix selected = selector.prefix();
                    Prefix match = network.contains(selected) ? selected : network;
                    // As a destination, a /0 is the internet, which does not include the pools.
                    matches.addAll(match.length() == 0 ? List.of(match) : withoutTenants(match));
                }
            }
        }
        return List.copyOf(matches);
    }

    private List<Prefix> withoutTenants(Prefix range) {
        return hasTenants ? range.minus(pools) : List.of(range);
    }

    private List<Prefix> sources(int ruleIndex) {
        return sourcesByRuleIndex.computeIfAbsent(
                ruleIndex, i -> resolveSources(rules.get(i).from()));
    }

    private List<Prefix> addressesOf(List<PolicySelector> selectors) {
        return !hasTenants && selectors.contains(PolicySelector.ANY)
                ? pools
                : selectors.stream()
                        .flatMap(selector -> nodesMatching(selector).stream())
                        .flatMap(node -> node.prefixes().stream())
                        .distinct()
                        .toList();
    }

    private List<TrafficSourceOrDestination> nodesMatching(PolicySelector selector) {
        return nodesBySelector.computeIfAbsent(
                selector,
                key -> nodes.stream().filter(node -> node.matches(key)).toList());
    }

    private List<Prefix> resolveSources(List<PolicySelector> from) {
        TreeSet<Prefix> prefixes = new TreeSet<>(addressesOf(from));
        from.stream()
                .filter(selector -> selector.kind() == Kind.NETWORK)
                .forEach(selector -> prefixes.addAll(withoutTenants(selector.prefix())));
        return List.copyOf(prefixes);
    }
}
