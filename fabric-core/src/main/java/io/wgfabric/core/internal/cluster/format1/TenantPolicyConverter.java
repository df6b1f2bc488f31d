package io.wgfabric.core.internal.cluster.format1;

import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessPolicy.AccessTest;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.policy.PolicySelector.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Rewrites the cluster's policy for nodes that move into tenants. In format 1, selectors such as {@code *} matched those
 * nodes too, so a rule becomes up to three: between the other nodes, to tenants, and from tenants. Connections within a
 * tenant are left to its own policy.
 */
final class TenantPolicyConverter {
    private static final String ALL_TENANTS = "*";

    private final List<TaggedTenant> tenants;

    TenantPolicyConverter(Collection<TaggedTenant> tenants) {
        this.tenants = List.copyOf(tenants);
    }

    AccessPolicy convert(AccessPolicy policy) {
        SortedMap<String, List<PolicySelector>> groups = new TreeMap<>();
        policy.groups().forEach((name, members) -> groups.put(name, outsideTenants(policy, members)));
        List<AccessRule> rules = new ArrayList<>();
        for (AccessRule rule : policy.rules()) {
            List<PolicySelector> from = outsideTenants(policy, rule.from());
            List<PolicySelector> to = outsideTenants(policy, rule.to());
            int first = rules.size();
            BiConsumer<List<PolicySelector>, List<PolicySelector>> add = (sources, destinations) -> {
                if (!sources.isEmpty() && !destinations.isEmpty()) {
                    // Names are unique.
                    String name = rules.size() == first ? rule.name() : null;
                    rules.add(new AccessRule(name, sources, destinations, rule.ports()));
                }
            };
            add.accept(from, to);
            add.accept(from, inTenants(policy, rule.to()));
            add.accept(inTenants(policy, rule.from()), to);
        }
        List<AccessTest> tests = new ArrayList<>();
        for (AccessTest test : policy.tests()) {
            for (PolicySelector from : convertTested(policy, test.from())) {
                for (PolicySelector to : convertTested(policy, test.to())) {
                    if (from.tenant() == null || to.tenant() == null) {
                        tests.add(new AccessTest(from, to, test.allow(), test.deny()));
                    }
                }
            }
        }
        return new AccessPolicy(groups, rules, tests);
    }

    private List<PolicySelector> convertTested(AccessPolicy policy, PolicySelector selector) {
        List<PolicySelector> outside = outsideTenants(policy, List.of(selector));
        return outside.isEmpty() ? inTenants(policy, List.of(selector)) : outside;
    }

    /** Omits the selectors that can match only the nodes of tenants. */
    private List<PolicySelector> outsideTenants(AccessPolicy policy, List<PolicySelector> selectors) {
        return selectors.stream()
                .filter(selector -> {
                    List<PolicySelector> members = policy.expandGroups(List.of(selector));
                    return members.isEmpty() || !members.stream().allMatch(this::matchesOnlyTenants);
                })
                .toList();
    }

    private boolean matchesOnlyTenants(PolicySelector selector) {
        return tenants.stream()
                .anyMatch(tenant -> selector.equals(tenant.selector())
                        || (selector.kind() == Kind.NODE && tenant.isMatchedBy(selector)));
    }

    private List<PolicySelector> inTenants(AccessPolicy policy, List<PolicySelector> selectors) {
        return policy.expandGroups(selectors).stream()
                .flatMap(selector -> tenants.stream()
                        .filter(tenant -> tenant.isMatchedBy(selector))
                        .flatMap(tenant -> inTenant(selector, tenant).stream()))
                .distinct()
                .toList();
    }

    private static Optional<PolicySelector> inTenant(PolicySelector selector, TaggedTenant tenant) {
        if (TaggedTenant.matchesAllPeers(selector)) {
            return Optional.of(PolicySelector.ANY.withTenant(ALL_TENANTS));
        }
        if (selector.equals(tenant.selector())) {
            return Optional.of(PolicySelector.ANY.withTenant(tenant.name()));
        }
        return switch (selector.kind()) {
            case TAG -> Optional.of(selector.withTenant(ALL_TENANTS));
            case NODE -> Optional.of(selector.withTenant(tenant.name()));
            default -> Optional.empty();
        };
    }
}
