package io.wgfabric.api;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An access policy says who may reach what. Without a policy every node reaches every other; with one, what no rule
 * opens is closed. The fabric's own traffic is always open. Immutable.
 *
 * @param groups names for several selectors; null if there are none
 * @param rules their order means nothing
 * @param tests conditions that the policy must meet, or it is refused; null if there are none
 */
public record AccessPolicy(
        @Nullable SortedMap<String, List<Selector>> groups,
        List<AccessRule> rules,
        @Nullable List<AccessTest> tests) {

    /**
     * A test of a policy: the ports that must be open, and those that must not.
     *
     * @param from the sources; the test is about each of them
     * @param to the targets; the test is about each of them
     * @param allow all of these ports are open; null for none
     * @param deny none of these ports is open; null for none
     */
    public record AccessTest(
            Selector from,
            Selector to,
            @Nullable List<Ports> allow,
            @Nullable List<Ports> deny) {
        public AccessTest {
            allow = allow == null || allow.isEmpty() ? null : List.copyOf(allow);
            deny = deny == null || deny.isEmpty() ? null : List.copyOf(deny);
        }
    }

    public AccessPolicy {
        groups = groups == null || groups.isEmpty() ? null : Collections.unmodifiableSortedMap(copy(groups));
        rules = List.copyOf(rules);
        tests = tests == null || tests.isEmpty() ? null : List.copyOf(tests);
    }

    private static SortedMap<String, List<Selector>> copy(SortedMap<String, List<Selector>> groups) {
        SortedMap<String, List<Selector>> copy = new TreeMap<>();
        groups.forEach((name, members) -> copy.put(name, List.copyOf(members)));
        return copy;
    }

    /** Returns one line that says what is wrong with the policy by itself and what to do; nothing if it can be used. */
    public Optional<String> problem() {
        if (rules.size() > Limits.POLICY_RULES || tests().size() > Limits.POLICY_TESTS) {
            return Optional.of("a policy has at most " + Limits.POLICY_RULES + " rules and " + Limits.POLICY_TESTS
                    + " tests; say more with each, by groups and tags");
        }
        SortedMap<String, List<Selector>> known = groups == null ? Collections.emptySortedMap() : groups;
        for (String name : known.keySet()) {
            if (!isGroup(name)) {
                return Optional.of(
                        "'" + name + "' is no name of a group; use a-z 0-9 _ and -, and begin with a letter");
            }
            if (known.get(name).stream().anyMatch(member -> member.kind() == Selector.Kind.GROUP)) {
                return Optional.of("group " + name + " has a group in it; name its members instead");
            }
        }
        Optional<String> missing = selectors()
                .filter(selector -> selector.kind() == Selector.Kind.GROUP && !known.containsKey(selector.value()))
                .map(selector -> "there is no group " + selector + " in this policy; a node is written as node:"
                        + selector + ", a tag as tag:" + selector)
                .findFirst();
        if (missing.isPresent()) {
            return missing;
        }
        for (AccessRule rule : rules) {
            if (rule.from().isEmpty() || rule.to().isEmpty()) {
                return Optional.of("a rule says from whom and to whom; * is every node");
            }
            if (rule.from().contains(Selector.INTERNET)) {
                return Optional.of("nothing comes into the fabric from the internet, so no rule opens it from there");
            }
        }
        long selectors = rules.stream()
                .flatMap(rule -> Stream.concat(rule.from().stream(), rule.to().stream()))
                .mapToLong(selector -> selector.kind() == Selector.Kind.GROUP
                        ? known.getOrDefault(selector.value(), List.of()).size()
                        : 1)
                .sum();
        return selectors <= Limits.POLICY_SELECTORS
                ? Optional.empty()
                : Optional.of("with its groups put in, this policy names " + selectors + " nodes, tags and networks; "
                        + Limits.POLICY_SELECTORS + " is the limit: use tags for large groups");
    }

    /** Returns every selector of the rules, the tests and the groups. */
    Stream<Selector> selectors() {
        return Stream.of(
                        rules.stream().flatMap(rule -> Stream.concat(rule.from().stream(), rule.to().stream())),
                        tests().stream().flatMap(test -> Stream.of(test.from(), test.to())),
                        Stream.ofNullable(groups)
                                .flatMap(all -> all.values().stream())
                                .flatMap(List::stream))
                .flatMap(part -> part);
    }

    private static boolean isGroup(String name) {
        try {
            return Selector.parse(name).kind() == Selector.Kind.GROUP;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns the rules with each group's members in its place. */
    public List<AccessRule> resolved() {
        List<AccessRule> resolved = new ArrayList<>();
        for (AccessRule rule : rules) {
            resolved.add(new AccessRule(members(rule.from()), members(rule.to()), rule.ports()));
        }
        return resolved;
    }

    /** Returns the selectors with each group's members in its place. */
    public List<Selector> members(List<Selector> selectors) {
        if (groups == null) {
            return selectors;
        }
        return selectors.stream()
                .flatMap(selector -> selector.kind() == Selector.Kind.GROUP
                        ? groups.getOrDefault(selector.value(), List.of()).stream()
                        : Stream.of(selector))
                .distinct()
                .toList();
    }

    @Override
    public List<AccessTest> tests() {
        return tests == null ? List.of() : tests;
    }
}
