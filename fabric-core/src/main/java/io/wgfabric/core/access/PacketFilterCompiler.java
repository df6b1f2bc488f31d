package io.wgfabric.core.access;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.Selector;
import io.wgfabric.api.policy.Selector.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compiles an access policy into per-node packet filters for a fixed set of nodes. The sources of each rule are
 * resolved once and cached. Not thread-safe.
 */
public final class PacketFilterCompiler {
    private final List<AccessRule> rules;
    private final Collection<FlowEndpoint> nodes;
    private final List<Prefix> pools;

    /** The source prefixes of each access rule, cached by rule index. An element is null until it is first needed. */
    private final List<@Nullable List<Prefix>> sourceCache = new ArrayList<>();

    /**
     * Creates a compiler for the given rules and nodes.
     *
     * @param rules the rules, with groups expanded
     * @param pools the address pools, which cover all nodes
     */
    public PacketFilterCompiler(List<AccessRule> rules, Collection<FlowEndpoint> nodes, List<Prefix> pools) {
        this.rules = List.copyOf(rules);
        this.nodes = nodes;
        this.pools = List.copyOf(pools);
        rules.forEach(rule -> sourceCache.add(null));
    }

    /**
     * Returns the allow rules for a node's inbound traffic. The node drops all other traffic from the fabric.
     *
     * @param subnetRoutes the node's subnet routes, including a /0 if it is an exit node
     */
    public List<FilterRule> compile(FlowEndpoint node, List<Prefix> subnetRoutes) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            boolean targetsNode = node.matches(rule.to());
            List<Prefix> networks = subnetRoutes.isEmpty() ? List.of() : matchingSubnets(rule.to(), subnetRoutes);
            if ((targetsNode || !networks.isEmpty()) && !sources(i).isEmpty()) {
                if (targetsNode) {
                    filter.add(new FilterRule(sources(i), null, rule.ports()));
                }
                if (!networks.isEmpty()) {
                    filter.add(new FilterRule(sources(i), networks, rule.ports()));
                }
            }
        }
        return filter;
    }

    /**
     * Returns the allow rules that a gateway applies on behalf of devices, which have no packet filter of their own.
     *
     * @param subnetRoutes the subnet routes of those devices
     */
    public List<FilterRule> compileForDevices(List<FlowEndpoint> devices, List<Prefix> subnetRoutes) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            List<Prefix> targets = new ArrayList<>(matchingSubnets(rule.to(), subnetRoutes));
            devices.stream()
                    .filter(device -> device.matches(rule.to()))
                    .forEach(device -> targets.addAll(device.prefixes()));
            if (!targets.isEmpty() && !sources(i).isEmpty()) {
                filter.add(new FilterRule(sources(i), targets, rule.ports()));
            }
        }
        return filter;
    }

    /** Returns the parts of a node's subnet routes that the selectors match. */
    private static List<Prefix> matchingSubnets(List<Selector> to, List<Prefix> subnetRoutes) {
        TreeSet<Prefix> matches = new TreeSet<>();
        for (Selector selector : to) {
            for (Prefix network : subnetRoutes) {
                if (selector.kind() == Kind.INTERNET && network.length() == 0) {
                    matches.add(network);
                } else if (selector.kind() == Kind.NETWORK && selector.prefix().overlaps(network)) {
                    Prefix selected = selector.prefix();
                    matches.add(network.contains(selected) ? selected : network);
                }
            }
        }
        return List.copyOf(matches);
    }

    private List<Prefix> sources(int ruleIndex) {
        List<Prefix> cached = sourceCache.get(ruleIndex);
        if (cached == null) {
            List<Selector> from = rules.get(ruleIndex).from();
            TreeSet<Prefix> prefixes = new TreeSet<>();
            if (from.contains(Selector.ANY)) {
                prefixes.addAll(pools);
            } else {
                nodes.stream().filter(node -> node.matches(from)).forEach(node -> prefixes.addAll(node.prefixes()));
            }
            from.stream()
                    .filter(selector -> selector.kind() == Kind.NETWORK)
                    .forEach(selector -> prefixes.add(selector.prefix()));
            cached = List.copyOf(prefixes);
            sourceCache.set(ruleIndex, cached);
        }
        return cached;
    }
}
