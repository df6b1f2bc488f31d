package io.wgfabric.protocol.internal.access;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A traffic source or destination in an access policy check. It is a node, a routed subnet or the internet.
 *
 * @param name the node name; null for a subnet
 * @param role the node role; null for a subnet
 * @param tags see {@link Node#labels}
 * @param prefixes the addresses of the node or subnet
 * @param owner identifies the node's owner, and is only compared with that of other nodes; null if it has none
 */
public record TrafficSourceOrDestination(
        @Nullable NodeName name,
        @Nullable NodeRole role,
        Set<String> tags,
        List<Prefix> prefixes,
        @Nullable String owner) {
    /**
     * The IP ranges that are not part of the public internet. They are not reachable through an exit node: "this
     * network", loopback, private, link-local and multicast ranges (RFC 6890), and all of IPv6 except global unicast
     * (RFC 4291 section 2.4).
     */
    public static final List<Prefix> NON_INTERNET_PREFIXES = List.of(
            Prefix.parse("0.0.0.0/8"),
            Prefix.parse("10.0.0.0/8"),
            Prefix.parse("100.64.0.0/10"),
            Prefix.parse("127.0.0.0/8"),
            Prefix.parse("169.254.0.0/16"),
            Prefix.parse("172.16.0.0/12"),
            Prefix.parse("192.168.0.0/16"),
            Prefix.parse("224.0.0.0/3"),
            Prefix.parse("::/3"),
            Prefix.parse("4000::/2"),
            Prefix.parse("8000::/1"));

    public TrafficSourceOrDestination {
        tags = Set.copyOf(tags);
        prefixes = List.copyOf(prefixes);
    }

    public static TrafficSourceOrDestination of(Node node) {
        NodeOwner owner = node.owner();
        return of(node.name(), node.role(), node.labels(), node.addresses())
                .withOwner(owner == null ? null : owner.id());
    }

    /** Returns a node without an owner. */
    public static TrafficSourceOrDestination of(
            NodeName name, NodeRole role, Set<String> tags, List<Address> addresses) {
        return new TrafficSourceOrDestination(
                name, role, tags, addresses.stream().map(Address::toPrefix).toList(), null);
    }

    /** Returns one end of a recorded connection, as it was at that time. Its owner is identified by name. */
    public static TrafficSourceOrDestination of(FlowRecord.Party party) {
        NodeOwner owner = party.owner() == null
                ? null
                : new NodeOwner("", party.owner(), true, new TreeSet<>(party.groups()), null);
        NodeRole role = party.role() == null && party.node() != null ? NodeRole.PEER : party.role();
        return new TrafficSourceOrDestination(
                party.name(),
                role,
                PolicySelector.labelsOf(Set.copyOf(party.tags()), owner),
                List.of(party.address().toPrefix()),
                party.owner());
    }

    public static TrafficSourceOrDestination of(Prefix network) {
        return new TrafficSourceOrDestination(null, null, Set.of(), List.of(network), null);
    }

    public TrafficSourceOrDestination withOwner(@Nullable String newOwner) {
        return newOwner == null && owner == null
                ? this
                : new TrafficSourceOrDestination(name, role, tags, prefixes, newOwner);
    }

    /** Returns the tenant of the node. Null if it has none, and for a subnet. */
    public @Nullable String tenant() {
        return name == null ? null : name.tenant();
    }

    /** Returns the selectors that match by a label, the tenant or having an owner, so that callers can index the nodes. */
    public Stream<PolicySelector> labelSelectors() {
        Stream<PolicySelector> labels = Stream.concat(
                tags.stream().map(PolicySelector::ofLabel),
                owner == null ? Stream.empty() : Stream.of(PolicySelector.ANY_USER));
        String tenant = tenant();
        return tenant == null
                ? labels
                : Stream.concat(Stream.of(PolicySelector.ANY), labels)
                        .flatMap(selector -> Stream.of(selector.withTenant(tenant), selector.withTenant("*")));
    }

    /**
     * Returns whether an ACL selector matches this source or destination. A group or service never matches, so expand
     * them first. Nor does {@code self}, which depends on the source; see {@link #isDestinationOf}. The node of a tenant matches only selectors that name its tenant.
     */
    public boolean matches(PolicySelector selector) {
        if (!selector.coversTenant(tenant())) {
            return false;
        }
        return switch (selector.kind()) {
            case ANY -> role != null;
            case TAG, USER, USER_GROUP -> tags.contains(selector.label());
            case ANY_USER -> owner != null;
            // No node has such a tag. It marks the placeholder with which a test checks a service that does not exist
            // yet.
            case SERVICE -> tags.contains(selector.toString());
            case ROLE -> role != null && selector.matchesRole(role);
            case NODE -> name != null && name.label().equals(selector.value());
            case NETWORK ->
                prefixes.stream().anyMatch(prefix -> selector.prefix().contains(prefix));
            case INTERNET -> role == null && prefixes.stream().allMatch(TrafficSourceOrDestination::isInternet);
            case GROUP, SELF -> false;
        };
    }

    public boolean matches(List<PolicySelector> selectors) {
        return selectors.stream().anyMatch(this::matches);
    }

    /** Returns whether the destinations of a rule match this end of a connection from the given source. */
    public boolean isDestinationOf(List<PolicySelector> to, TrafficSourceOrDestination source) {
        return matches(to) || (hasSameOwner(source) && to.contains(PolicySelector.SELF));
    }

    /** Returns whether a rule, with its groups expanded, allows any connection from this source to a destination. */
    public boolean mayReach(TrafficSourceOrDestination destination, AccessRule rule) {
        return matches(rule.from()) && destination.isDestinationOf(rule.to(), this);
    }

    public boolean hasSameOwner(TrafficSourceOrDestination other) {
        return owner != null && owner.equals(other.owner);
    }

    private static boolean isInternet(Prefix network) {
        return network.length() == 0 || NON_INTERNET_PREFIXES.stream().noneMatch(network::overlaps);
    }
}
