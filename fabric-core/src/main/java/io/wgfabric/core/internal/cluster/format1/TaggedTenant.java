package io.wgfabric.core.internal.cluster.format1;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.policy.PolicySelector.Kind;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A tenant of format 1, which is only a tag and a rule of the cluster's policy.
 *
 * @param tag the tag after {@link TagRenamer} has renamed it
 * @param members its nodes, and those that its tokens can still admit
 */
record TaggedTenant(
        String name, String tag, List<Node> nodes, List<Token> tokens, List<TrafficSourceOrDestination> members) {

    static TaggedTenant of(String name, String tag, FabricState state) {
        List<Node> nodes = state.nodes().values().stream()
                .filter(node -> node.tags().contains(tag))
                .toList();
        List<Token> tokens = state.tokens().values().stream()
                .filter(token -> token.tags().contains(tag))
                .toList();
        Stream<TrafficSourceOrDestination> future = tokens.stream()
                .filter(token -> token.isUsableAt(state.time()))
                .map(token -> new TrafficSourceOrDestination(
                        state.nodes().values().stream()
                                        .anyMatch(node -> node.name().equals(token.name()))
                                ? null
                                : token.name(),
                        token.role(),
                        token.tags(),
                        Stream.ofNullable(token.address())
                                .map(Address::toPrefix)
                                .toList(),
                        null));
        return new TaggedTenant(
                name,
                tag,
                nodes,
                tokens,
                Stream.concat(nodes.stream().map(TrafficSourceOrDestination::of), future)
                        .toList());
    }

    PolicySelector selector() {
        return new PolicySelector(Kind.TAG, tag);
    }

    static boolean matchesAllPeers(PolicySelector selector) {
        return selector.kind() == Kind.ANY || (selector.kind() == Kind.ROLE && selector.matchesRole(NodeRole.PEER));
    }

    boolean isMatchedBy(PolicySelector selector) {
        return matchesAllPeers(selector)
                || selector.equals(selector())
                || members.stream().anyMatch(member -> member.matches(selector));
    }

    /**
     * Returns why this cannot become a tenant of format 2 with the same access, apart from connections to other tenants.
     *
     * @param rules the cluster's rules, with their groups expanded
     */
    Optional<String> findObstacle(FabricState state, List<AccessRule> rules) {
        DnsSettings dns = Objects.requireNonNull(state.cluster()).dns();
        if (!hasValidName() || dns.subdomains().anyMatch(name::equals)) {
            return Optional.of("its name is not an unused DNS label");
        }
        if (!rules.contains(new AccessRule(List.of(selector()), List.of(selector()), null))) {
            return Optional.of("no rule lets its nodes reach each other on all ports");
        }
        if (nodes.stream().anyMatch(node -> node.role() != NodeRole.PEER || node.owner() != null)
                || tokens.stream().anyMatch(token -> token.role() != NodeRole.PEER || token.owner() != null)) {
            return Optional.of("it has a manager, a device or a node with an owner");
        }
        if (nodes.stream()
                .anyMatch(node ->
                        node.isRouter() || Boolean.TRUE.equals(node.routing().hub()))) {
            return Optional.of("it has a hub, subnet router or exit node");
        }
        if (dns.services().containsValue(tag)
                || members.stream()
                        .anyMatch(member -> !Collections.disjoint(
                                member.tags(), dns.services().values()))
                || dns.records().stream()
                        .flatMap(record -> record.host().stream())
                        .anyMatch(this::hasNode)) {
            return Optional.of("a service or DNS record refers to its nodes");
        }
        if (state.access().joinRules().stream()
                        .anyMatch(stored -> stored.rule().tags().contains(tag))
                || state.access().tagGrants().stream()
                        .anyMatch(grant -> grant.tag().equals(tag))
                || state.operators().values().stream()
                        .anyMatch(operator ->
                                operator.tags() != null && operator.tags().contains(tag))) {
            return Optional.of("a join rule, temporary tag or operator credential refers to it");
        }
        boolean isSelectedByAddress = rules.stream()
                .flatMap(rule -> Stream.concat(rule.from().stream(), rule.to().stream()))
                .anyMatch(selector -> selector.kind() == Kind.NETWORK && isMatchedBy(selector));
        return isSelectedByAddress ? Optional.of("a rule selects its nodes by address") : Optional.empty();
    }

    boolean hasNode(NodeName nodeName) {
        return members.stream().anyMatch(member -> nodeName.equals(member.name()));
    }

    private boolean hasValidName() {
        try {
            TenantName.requireValid(name);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
