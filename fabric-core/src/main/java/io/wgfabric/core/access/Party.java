package io.wgfabric.core.access;

import io.wgfabric.api.Address;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.api.Selector;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One end of a flow as an access policy sees it: a node, a network behind nodes, or the internet.
 *
 * @param name null for a network
 * @param role null for a network
 * @param prefixes its addresses
 */
public record Party(@Nullable NodeName name, @Nullable Role role, Set<String> tags, List<Prefix> prefixes) {
    /**
     * The networks that exit nodes do not lead to: this host and this network, private and link-local networks, and
     * multicast (RFC 6890); of IPv6 all but global unicast addresses (RFC 4291 section 2.4).
     */
    public static final List<Prefix> NOT_INTERNET = List.of(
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

    public Party {
        tags = Set.copyOf(tags);
        prefixes = List.copyOf(prefixes);
    }

    public static Party of(Node node) {
        return of(node.name(), node.role(), node.tags(), node.addresses());
    }

    public static Party of(NodeName name, Role role, Set<String> tags, List<Address> addresses) {
        return new Party(
                name, role, tags, addresses.stream().map(Address::toPrefix).toList());
    }

    /** Makes the party of a network, or of one address in it. */
    public static Party of(Prefix network) {
        return new Party(null, null, Set.of(), List.of(network));
    }

    /** Whether a selector means it; one that names a group means nobody, so resolve groups first. */
    public boolean isMeantBy(Selector selector) {
        return switch (selector.kind()) {
            case ANY -> role != null;
            case TAG -> tags.contains(selector.value());
            case ROLE -> role != null && selector.matchesRole(role);
            case NODE -> name != null && name.text().equals(selector.value());
            case NETWORK ->
                prefixes.stream().anyMatch(prefix -> selector.prefix().contains(prefix));
            case INTERNET -> role == null && prefixes.stream().allMatch(Party::isInternet);
            case GROUP -> false;
        };
    }

    public boolean isMeantBy(List<Selector> selectors) {
        return selectors.stream().anyMatch(this::isMeantBy);
    }

    private static boolean isInternet(Prefix network) {
        return network.length() == 0 || NOT_INTERNET.stream().noneMatch(network::overlaps);
    }
}
