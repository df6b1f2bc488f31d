package io.wgfabric.core.access;

import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Selector;
import io.wgfabric.api.Selector.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Makes the packet filter of each node, by the rules of an access policy and the nodes of one moment. The sources of a
 * rule are looked up once, whoever asks for them. Not thread-safe.
 */
public final class PacketFilters {
    private final List<AccessRule> rules;
    private final Collection<Party> nodes;
    private final List<Prefix> pools;

    /** The sources of each rule, by the place of the rule; null until somebody needs them. */
    private final List<@Nullable List<Prefix>> sources = new ArrayList<>();

    /**
     * @param rules with each group's members in its place
     * @param pools the addresses of all nodes
     */
    public PacketFilters(List<AccessRule> rules, Collection<Party> nodes, List<Prefix> pools) {
        this.rules = List.copyOf(rules);
        this.nodes = nodes;
        this.pools = List.copyOf(pools);
        rules.forEach(rule -> sources.add(null));
    }

    /**
     * Returns the rules by which a node lets packets in; all others from the fabric it drops.
     *
     * @param behind the networks behind it, a /0 if it leads to the internet
     */
    public List<FilterRule> of(Party node, List<Prefix> behind) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            boolean itself = node.isMeantBy(rule.to());
            List<Prefix> networks = behind.isEmpty() ? List.of() : networks(rule.to(), behind);
            if ((itself || !networks.isEmpty()) && !sources(i).isEmpty()) {
                if (itself) {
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
     * Returns the rules by which a gateway lets packets through to devices, which have no filter of their own.
     *
     * @param behind the networks behind those devices
     */
    public List<FilterRule> ofDevices(List<Party> devices, List<Prefix> behind) {
        List<FilterRule> filter = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            List<Prefix> targets = new ArrayList<>(networks(rule.to(), behind));
            devices.stream()
                    .filter(device -> device.isMeantBy(rule.to()))
                    .forEach(device -> targets.addAll(device.prefixes()));
            if (!targets.isEmpty() && !sources(i).isEmpty()) {
                filter.add(new FilterRule(sources(i), targets, rule.ports()));
            }
        }
        return filter;
    }

    /** Returns the networks behind a node that selectors mean. */
    private static List<Prefix> networks(List<Selector> to, List<Prefix> behind) {
        TreeSet<Prefix> meant = new TreeSet<>();
        for (Selector selector : to) {
            for (Prefix network : behind) {
                if (selector.kind() == Kind.INTERNET && network.length() == 0) {
                    meant.add(network);
                } else if (selector.kind() == Kind.NETWORK && selector.prefix().overlaps(network)) {
                    Prefix named = selector.prefix();
                    meant.add(network.contains(named) ? named : network);
                }
            }
        }
        return List.copyOf(meant);
    }

    private List<Prefix> sources(int rule) {
        List<Prefix> known = sources.get(rule);
        if (known == null) {
            List<Selector> from = rules.get(rule).from();
            TreeSet<Prefix> found = new TreeSet<>();
            if (from.contains(Selector.ANY)) {
                found.addAll(pools);
            } else {
                nodes.stream().filter(node -> node.isMeantBy(from)).forEach(node -> found.addAll(node.prefixes()));
            }
            from.stream()
                    .filter(selector -> selector.kind() == Kind.NETWORK)
                    .forEach(selector -> found.add(selector.prefix()));
            known = List.copyOf(found);
            sources.set(rule, known);
        }
        return known;
    }
}
