package io.wgfabric.core.internal.policy;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessPolicy.AccessTest;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Evaluates an access policy against a fixed set of nodes. Immutable. */
public final class PolicyEvaluator {
    /**
     * The maximum number of node equivalence classes to analyze. Nodes that match the same rules form one class. More
     * classes would take seconds.
     */
    private static final int MAX_NODE_CLASSES = 2_000;

    private static final String PLACEHOLDER = "policy-test-placeholder";

    private static final List<PortRange> ALL_PORTS =
            List.of(PortRange.parse("tcp"), PortRange.parse("udp"), PortRange.parse("icmp"));

    private final AccessPolicy policy;
    private final List<AccessRule> rules;
    private final Collection<TrafficSourceOrDestination> nodes;

    /** Creates an evaluator for an access policy. The policy must have no {@link AccessPolicy#validationError}. */
    public PolicyEvaluator(AccessPolicy policy, Collection<TrafficSourceOrDestination> nodes) {
        this.policy = policy;
        rules = policy.expandedRules();
        this.nodes = List.copyOf(nodes);
    }

    public AccessPolicy policy() {
        return policy;
    }

    /** Returns the nodes to which a policy applies. */
    public static List<TrafficSourceOrDestination> activeNodes(FabricStateView view) {
        return view.nodes().stream()
                .filter(Node::isActive)
                .map(TrafficSourceOrDestination::of)
                .toList();
    }

    /**
     * The effect of replacing one access policy with another.
     *
     * @param pairs the number of ordered node pairs
     * @param newlyDenied the number of pairs for which some previously allowed traffic is now denied
     * @param newlyAllowed the number of pairs for which some previously denied traffic is now allowed
     */
    public record ConnectivityChange(long pairs, long newlyDenied, long newlyAllowed) {}

    /**
     * Returns the zero-based index of the first rule that allows the traffic on all of the given ports. The approved
     * subnets of {@code routers} are not part of the internet, even if their addresses are public.
     */
    public OptionalInt firstMatchingRule(
            TrafficSourceOrDestination from, TrafficSourceOrDestination to, PortRange ports, Collection<Node> routers) {
        Predicate<PolicySelector> isDestination = selector ->
                to.matches(selector) && !(selector.equals(PolicySelector.INTERNET) && isInApprovedSubnet(to, routers));
        return IntStream.range(0, rules.size())
                .filter(i -> from.matches(rules.get(i).from())
                        && rules.get(i).to().stream().anyMatch(isDestination)
                        && rules.get(i).allows(ports))
                .findFirst();
    }

    private static boolean isInApprovedSubnet(TrafficSourceOrDestination end, Collection<Node> routers) {
        return routers.stream()
                .flatMap(router -> router.routing().approved().stream())
                .anyMatch(route -> route.length() > 0 && end.prefixes().stream().anyMatch(route::contains));
    }

    /** Runs the policy's tests and returns one message per failure. */
    public List<String> runTests() {
        List<String> failures = new ArrayList<>();
        int number = 0;
        for (AccessTest test : policy.tests()) {
            number++;
            String failed = "test " + number + " failed: " + test.from();
            List<TrafficSourceOrDestination> from = resolve(test.from());
            List<TrafficSourceOrDestination> to = resolve(test.to());
            for (PortRange ports : test.allow()) {
                if (!isAllowed(from, to, ports, true)) {
                    failures.add(failed + " cannot reach " + test.to() + " on " + ports);
                }
            }
            for (PortRange ports : test.deny()) {
                if (isAllowed(from, to, ports, false)) {
                    failures.add(failed + " can reach " + test.to() + " on " + ports);
                }
            }
        }
        return failures;
    }

    /** Returns the nodes or subnets that an ACL selector matches. A selector without a match yields a placeholder. */
    private List<TrafficSourceOrDestination> resolve(PolicySelector selector) {
        List<TrafficSourceOrDestination> endpoints = new ArrayList<>();
        for (PolicySelector member : policy.expandGroups(List.of(selector))) {
            List<TrafficSourceOrDestination> matchingNodes =
                    nodes.stream().filter(node -> node.matches(member)).toList();
            endpoints.addAll(matchingNodes.isEmpty() ? List.of(placeholder(member)) : matchingNodes);
        }
        return endpoints;
    }

    private static TrafficSourceOrDestination placeholder(PolicySelector selector) {
        String tenant = selector.tenant();
        if (tenant != null) {
            String label = selector.kind() == PolicySelector.Kind.NODE ? selector.value() : PLACEHOLDER;
            return new TrafficSourceOrDestination(
                    new NodeName(label, tenant.equals("*") ? PLACEHOLDER : tenant),
                    NodeRole.PEER,
                    selector.label() == null ? Set.of() : Set.of(selector.label()),
                    List.of());
        }
        return switch (selector.kind()) {
            case TAG, USER, USER_GROUP ->
                new TrafficSourceOrDestination(
                        null, NodeRole.PEER, Set.of(Objects.requireNonNull(selector.label())), List.of());
            case NODE ->
                new TrafficSourceOrDestination(new NodeName(selector.value()), NodeRole.PEER, Set.of(), List.of());
            case ROLE -> new TrafficSourceOrDestination(null, selector.role(), Set.of(), List.of());
            case NETWORK -> TrafficSourceOrDestination.of(selector.prefix());
            case INTERNET -> new TrafficSourceOrDestination(null, null, Set.of(), List.of());
            case ANY, GROUP -> new TrafficSourceOrDestination(null, NodeRole.PEER, Set.of(), List.of());
        };
    }

    /**
     * Returns whether the policy allows the given traffic. A partial match suffices unless {@code requireAll} is set.
     */
    private boolean isAllowed(
            List<TrafficSourceOrDestination> from,
            List<TrafficSourceOrDestination> to,
            PortRange ports,
            boolean requireAll) {
        List<AccessRule> relevantRules = rules.stream()
                .filter(rule -> orAll(rule.ports().orElse(null)).stream().anyMatch(ports::overlaps))
                .toList();
        Set<BitSet> sources = distinctMatches(relevantRules, from, true);
        Set<BitSet> targets = distinctMatches(relevantRules, to, false);
        if (!requireAll) {
            return sources.stream().anyMatch(source -> targets.stream().anyMatch(source::intersects));
        }
        return sources.stream()
                .allMatch(source -> targets.stream()
                        .allMatch(target -> ports.isCoveredBy(allowedPorts(relevantRules, source, target))));
    }

    private static Set<BitSet> distinctMatches(
            List<AccessRule> rules, List<TrafficSourceOrDestination> ends, boolean asSource) {
        return ends.stream().map(end -> matchingRules(rules, end, asSource)).collect(Collectors.toSet());
    }

    private static List<PortRange> orAll(@Nullable List<PortRange> ports) {
        return ports == null ? ALL_PORTS : ports;
    }

    /**
     * Returns the indexes of the rules that match an endpoint. {@code asSource} selects whether to match each rule's
     * source or its destination.
     */
    private static BitSet matchingRules(List<AccessRule> rules, TrafficSourceOrDestination endpoint, boolean asSource) {
        BitSet matches = new BitSet(rules.size());
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            matches.set(i, endpoint.matches(asSource ? rule.from() : rule.to()));
        }
        return matches;
    }

    /** A group of nodes that match the same ACL rules. This holds for both the old and the new policy. */
    private record EquivalentNodeGroup(
            BitSet newSourceRules, BitSet newTargetRules, BitSet oldSourceRules, BitSet oldTargetRules) {}

    /**
     * Computes the connectivity changes between the previous policy and this policy. Returns null if that is too
     * costly. A null {@code previous} policy allowed all traffic.
     */
    public @Nullable ConnectivityChange impactComparedTo(@Nullable AccessPolicy previous) {
        List<AccessRule> oldRules = previous == null
                ? List.of(new AccessRule(List.of(PolicySelector.ANY), List.of(PolicySelector.ANY), null))
                : previous.expandedRules();
        Map<EquivalentNodeGroup, Integer> classSizes = new HashMap<>();
        for (TrafficSourceOrDestination node : nodes) {
            EquivalentNodeGroup nodeClass = new EquivalentNodeGroup(
                    matchingRules(rules, node, true),
                    matchingRules(rules, node, false),
                    matchingRules(oldRules, node, true),
                    matchingRules(oldRules, node, false));
            classSizes.merge(nodeClass, 1, Integer::sum);
        }
        if (classSizes.size() > MAX_NODE_CLASSES) {
            return null;
        }
        long newlyDenied = 0;
        long newlyAllowed = 0;
        for (Map.Entry<EquivalentNodeGroup, Integer> from : classSizes.entrySet()) {
            for (Map.Entry<EquivalentNodeGroup, Integer> to : classSizes.entrySet()) {
                boolean same = from.getKey().equals(to.getKey());
                long pairs = (long) from.getValue() * (same ? to.getValue() - 1 : to.getValue());
                List<PortRange> newPorts = allowedPorts(
                        rules, from.getKey().newSourceRules(), to.getKey().newTargetRules());
                List<PortRange> oldPorts = allowedPorts(
                        oldRules, from.getKey().oldSourceRules(), to.getKey().oldTargetRules());
                newlyDenied += covers(newPorts, oldPorts) ? 0 : pairs;
                newlyAllowed += covers(oldPorts, newPorts) ? 0 : pairs;
            }
        }
        return new ConnectivityChange((long) nodes.size() * (nodes.size() - 1), newlyDenied, newlyAllowed);
    }

    private static List<PortRange> allowedPorts(List<AccessRule> rules, BitSet sourceRules, BitSet targetRules) {
        BitSet both = (BitSet) sourceRules.clone();
        both.and(targetRules);
        return both.stream()
                .boxed()
                .flatMap(i -> orAll(rules.get(i).ports().orElse(null)).stream())
                .distinct()
                .toList();
    }

    private static boolean covers(List<PortRange> allowed, List<PortRange> ranges) {
        return ranges.stream().allMatch(range -> range.isCoveredBy(allowed));
    }
}
