package io.wgfabric.core.access;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessPolicy.AccessTest;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Role;
import io.wgfabric.api.Selector;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds out what an access policy means for the nodes of one moment. Immutable. */
public final class PolicyCheck {
    /** The greatest number of kinds of nodes that are compared with each other: more would take seconds. */
    private static final int MOST_KINDS = 2_000;

    private static final List<PortRange> ALL =
            List.of(PortRange.parse("tcp"), PortRange.parse("udp"), PortRange.parse("icmp"));

    private final AccessPolicy policy;
    private final List<AccessRule> rules;
    private final Collection<Party> nodes;

    /** @param policy a policy that has no {@link AccessPolicy#validationError} */
    public PolicyCheck(AccessPolicy policy, Collection<Party> nodes) {
        this.policy = policy;
        rules = policy.expandedRules();
        this.nodes = List.copyOf(nodes);
    }

    /**
     * The changes that another policy makes.
     *
     * @param pairs the number of pairs of nodes, each in both directions
     * @param closed the number of pairs between which something is closed that was open
     * @param opened the number of pairs between which something is open that was closed
     */
    public record Change(long pairs, long closed, long opened) {}

    /** Returns the first rule that lets one reach ports of another, counted from 0; empty if none does. */
    public OptionalInt ruleFor(Party from, Party to, PortRange ports) {
        return IntStream.range(0, rules.size())
                .filter(i -> rules.get(i).allows(ports)
                        && from.isMeantBy(rules.get(i).from())
                        && to.isMeantBy(rules.get(i).to()))
                .findFirst();
    }

    /** Returns the tests that the policy does not pass, one line for each. */
    public List<String> failures() {
        List<String> failures = new ArrayList<>();
        int number = 0;
        for (AccessTest test : policy.tests()) {
            number++;
            List<Party> from = meant(test.from());
            List<Party> to = meant(test.to());
            for (PortRange ports : orNone(test.allow())) {
                if (!isOpen(from, to, ports, true)) {
                    failures.add("test " + number + " fails: " + test.from() + " does not reach " + test.to() + " on "
                            + ports);
                }
            }
            for (PortRange ports : orNone(test.deny())) {
                if (isOpen(from, to, ports, false)) {
                    failures.add(
                            "test " + number + " fails: " + test.from() + " reaches " + test.to() + " on " + ports);
                }
            }
        }
        return failures;
    }

    private static List<PortRange> orNone(@Nullable List<PortRange> ports) {
        return ports == null ? List.of() : ports;
    }

    /** Returns the parties that a selector means; where there is none yet, an example stands in. */
    private List<Party> meant(Selector selector) {
        List<Party> meant = new ArrayList<>();
        for (Selector member : policy.expandGroups(List.of(selector))) {
            List<Party> found =
                    nodes.stream().filter(node -> node.isMeantBy(member)).toList();
            meant.addAll(found.isEmpty() ? List.of(example(member)) : found);
        }
        return meant;
    }

    private static Party example(Selector selector) {
        return switch (selector.kind()) {
            case TAG -> new Party(null, Role.PEER, Set.of(selector.value()), List.of());
            case NODE -> new Party(new NodeName(selector.value()), Role.PEER, Set.of(), List.of());
            case ROLE -> new Party(null, selector.role(), Set.of(), List.of());
            case NETWORK -> Party.of(selector.prefix());
            case INTERNET -> new Party(null, null, Set.of(), List.of());
            case ANY, GROUP -> new Party(null, Role.PEER, Set.of(), List.of());
        };
    }

    /** @param all whether all of the ports must be open between all of them, or any between any */
    private boolean isOpen(List<Party> from, List<Party> to, PortRange ports, boolean all) {
        List<AccessRule> opening = rules.stream()
                .filter(rule -> orAll(rule.ports()).stream().anyMatch(ports::overlaps))
                .toList();
        Set<BitSet> begins = Set.copyOf(
                from.stream().map(party -> matches(opening, party, true)).toList());
        Set<BitSet> takes = Set.copyOf(
                to.stream().map(party -> matches(opening, party, false)).toList());
        return all
                ? begins.stream()
                        .allMatch(one -> takes.stream().allMatch(other -> ports.isCoveredBy(open(opening, one, other))))
                : begins.stream().anyMatch(one -> takes.stream().anyMatch(one::intersects));
    }

    private static List<PortRange> orAll(@Nullable List<PortRange> ports) {
        return ports == null ? ALL : ports;
    }

    /** Returns the rules by which a party may begin, or by which it is reached. */
    private static BitSet matches(List<AccessRule> rules, Party party, boolean begins) {
        BitSet matches = new BitSet(rules.size());
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            matches.set(i, party.isMeantBy(begins ? rule.from() : rule.to()));
        }
        return matches;
    }

    /** Nodes that no rule tells apart: by which rules they begin, and by which they are reached, before and after. */
    private record Kind(BitSet begins, BitSet taken, BitSet begun, BitSet took) {}

    /**
     * Returns what changes when this policy follows another one; null if there are too many kinds of nodes to say.
     *
     * @param before null for none, by which all is open
     */
    public @Nullable Change since(@Nullable AccessPolicy before) {
        List<AccessRule> old = before == null
                ? List.of(new AccessRule(List.of(Selector.ANY), List.of(Selector.ANY), null))
                : before.expandedRules();
        Map<Kind, Integer> kinds = new HashMap<>();
        for (Party node : nodes) {
            Kind kind = new Kind(
                    matches(rules, node, true),
                    matches(rules, node, false),
                    matches(old, node, true),
                    matches(old, node, false));
            kinds.merge(kind, 1, Integer::sum);
        }
        if (kinds.size() > MOST_KINDS) {
            return null;
        }
        long closed = 0;
        long opened = 0;
        for (Map.Entry<Kind, Integer> from : kinds.entrySet()) {
            for (Map.Entry<Kind, Integer> to : kinds.entrySet()) {
                boolean same = from.getKey().equals(to.getKey());
                long pairs = (long) from.getValue() * (same ? to.getValue() - 1 : to.getValue());
                List<PortRange> now =
                        open(rules, from.getKey().begins(), to.getKey().taken());
                List<PortRange> then =
                        open(old, from.getKey().begun(), to.getKey().took());
                closed += covers(now, then) ? 0 : pairs;
                opened += covers(then, now) ? 0 : pairs;
            }
        }
        return new Change((long) nodes.size() * (nodes.size() - 1), closed, opened);
    }

    private static List<PortRange> open(List<AccessRule> rules, BitSet begins, BitSet taken) {
        BitSet both = (BitSet) begins.clone();
        both.and(taken);
        return both.stream()
                .boxed()
                .flatMap(i -> orAll(rules.get(i).ports()).stream())
                .distinct()
                .toList();
    }

    private static boolean covers(List<PortRange> whole, List<PortRange> parts) {
        return parts.stream().allMatch(part -> part.isCoveredBy(whole));
    }
}
