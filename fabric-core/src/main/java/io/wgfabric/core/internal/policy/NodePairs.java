package io.wgfabric.core.internal.policy;

import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Groups pairs of nodes by the rules that apply to them, under a policy and under its predecessor. A cluster has up to
 * 100 million pairs, but usually few groups. Immutable.
 */
final class NodePairs {
    private static final List<PortRange> ALL_PORTS =
            List.of(PortRange.parse("tcp"), PortRange.parse("udp"), PortRange.parse("icmp"));

    /** The current rules, followed by the previous ones. */
    private final List<AccessRule> rules;

    private final int currentRules;
    private final BitSet selfRules = new BitSet();

    record Pair(TrafficSourceOrDestination source, TrafficSourceOrDestination target) {}

    /**
     * The pairs of these sources and targets that have the same owner, or all the others.
     *
     * @param size the number of pairs, at least one
     * @param ports what the current rules allow from source to target
     */
    record Group(
            List<TrafficSourceOrDestination> sources,
            List<TrafficSourceOrDestination> targets,
            boolean hasSameOwner,
            long size,
            List<PortRange> ports,
            List<PortRange> previousPorts) {
        /** Returns one of the pairs, of two different nodes if possible. */
        Pair example() {
            Pair loop = null;
            for (TrafficSourceOrDestination source : sources) {
                for (TrafficSourceOrDestination target : targets) {
                    if (source.hasSameOwner(target) == hasSameOwner) {
                        if (!source.equals(target)) {
                            return new Pair(source, target);
                        }
                        loop = new Pair(source, target);
                    }
                }
            }
            return Objects.requireNonNull(loop);
        }
    }

    /** The nodes that one side of the same rules matches. */
    private record Side(BitSet rules, List<TrafficSourceOrDestination> nodes, Map<String, Long> countsByOwner) {}

    /** Both lists of rules must have their groups expanded. */
    NodePairs(List<AccessRule> current, List<AccessRule> previous) {
        rules = Stream.concat(current.stream(), previous.stream()).toList();
        currentRules = current.size();
        for (int i = 0; i < rules.size(); i++) {
            selfRules.set(i, rules.get(i).to().contains(PolicySelector.SELF));
        }
    }

    static List<PortRange> portsOf(AccessRule rule) {
        return rule.ports().orElse(ALL_PORTS);
    }

    /** Returns about how many groups {@link #between} would return. */
    long countGroups(List<TrafficSourceOrDestination> from, List<TrafficSourceOrDestination> to) {
        return (long) sides(from, AccessRule::from).size()
                * sides(to, AccessRule::to).size();
    }

    /** Returns all pairs of a source and a target, including those of a node with itself. */
    Stream<Group> between(List<TrafficSourceOrDestination> from, List<TrafficSourceOrDestination> to) {
        return between(from, to, (source, target) -> true);
    }

    /** Like {@link #between}, but much faster because it may omit the pairs to which no rule applies. */
    Stream<Group> connected(List<TrafficSourceOrDestination> from, List<TrafficSourceOrDestination> to) {
        return between(from, to, (source, target) -> source.intersects(target) || source.intersects(selfRules));
    }

    private Stream<Group> between(
            List<TrafficSourceOrDestination> from,
            List<TrafficSourceOrDestination> to,
            BiPredicate<BitSet, BitSet> isWanted) {
        if (from.isEmpty() || to.isEmpty()) {
            return Stream.empty();
        }
        Collection<Side> targets = sides(to, AccessRule::to);
        return sides(from, AccessRule::from).stream()
                .flatMap(source -> targets.stream()
                        .filter(target -> isWanted.test(source.rules(), target.rules()))
                        .flatMap(target -> groups(source, target)));
    }

    private Stream<Group> groups(Side source, Side target) {
        long own = countOwnPairs(source.countsByOwner(), target.countsByOwner());
        long others = (long) source.nodes().size() * target.nodes().size() - own;
        return Stream.concat(
                others == 0 ? Stream.empty() : Stream.of(group(source, target, false, others)),
                own == 0 ? Stream.empty() : Stream.of(group(source, target, true, own)));
    }

    private static long countOwnPairs(Map<String, Long> first, Map<String, Long> second) {
        if (first.size() > second.size()) {
            return countOwnPairs(second, first);
        }
        return first.entrySet().stream()
                .mapToLong(owner -> owner.getValue() * second.getOrDefault(owner.getKey(), 0L))
                .sum();
    }

    private Group group(Side source, Side target, boolean hasSameOwner, long size) {
        BitSet matching = (BitSet) target.rules().clone();
        if (hasSameOwner) {
            matching.or(selfRules);
        }
        matching.and(source.rules());
        List<PortRange> ports = new ArrayList<>();
        List<PortRange> previousPorts = new ArrayList<>();
        matching.stream().forEach(i -> (i < currentRules ? ports : previousPorts).addAll(portsOf(rules.get(i))));
        return new Group(source.nodes(), target.nodes(), hasSameOwner, size, ports, previousPorts);
    }

    private Collection<Side> sides(
            List<TrafficSourceOrDestination> nodes, Function<AccessRule, List<PolicySelector>> selectors) {
        Map<BitSet, Side> sides = new LinkedHashMap<>();
        for (TrafficSourceOrDestination node : nodes) {
            BitSet matching = new BitSet(rules.size());
            for (int i = 0; i < rules.size(); i++) {
                matching.set(i, node.matches(selectors.apply(rules.get(i))));
            }
            Side side = sides.computeIfAbsent(matching, key -> new Side(key, new ArrayList<>(), new HashMap<>()));
            side.nodes().add(node);
            if (node.owner() != null) {
                side.countsByOwner().merge(node.owner(), 1L, Long::sum);
            }
        }
        return sides.values();
    }
}
