package io.wgfabric.api.policy;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeOwner;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The source or destination of a rule in an {@link AccessPolicy}. Immutable.
 *
 * <ul>
 *   <li>{@code *}: every node
 *   <li>{@code tag:web}: nodes with this tag
 *   <li>{@code role:manager}, {@code role:peer}, {@code role:device}: nodes with this role
 *   <li>{@code node:db-1}: the node with this name
 *   <li>{@code user:alice}: the nodes that this user owns, if the name is approved
 *   <li>{@code group:engineering}: the nodes whose owner is in this group of the identity provider or application
 *   <li>{@code 192.168.7.0/24}, {@code 10.120.0.9}: nodes and routed subnets in this range
 *   <li>{@code internet}: destinations reached through an exit node
 *   <li>any other word: the group with this name in the same policy
 * </ul>
 *
 * @param value the text after the colon for a tag, role, node, user or user group; the {@link Prefix} for a network; otherwise the whole
 *     text
 */
public record PolicySelector(Kind kind, String value) implements Comparable<PolicySelector> {
    public enum Kind {
        ANY,
        INTERNET,
        TAG,
        ROLE,
        NODE,
        USER,
        USER_GROUP,
        NETWORK,
        GROUP
    }

    public static final PolicySelector ANY = new PolicySelector(Kind.ANY, "*");
    public static final PolicySelector INTERNET = new PolicySelector(Kind.INTERNET, "internet");

    private static final Pattern GROUP_NAME_PATTERN = Pattern.compile("[a-z][a-z0-9_-]{0,62}");
    private static final String MANAGER = "manager";

    /**
     * Parses a selector such as {@code tag:web} or {@code 192.168.7.0/24}.
     *
     * @throws IllegalArgumentException if the text is not a valid selector
     */
    public static PolicySelector parse(String text) {
        if (text.equals(ANY.value)) {
            return ANY;
        }
        if (text.equals(INTERNET.value)) {
            return INTERNET;
        }
        int colon = text.indexOf(':');
        String value = text.substring(colon + 1);
        return switch (colon < 0 ? "" : text.substring(0, colon)) {
            case "tag" ->
                new PolicySelector(
                        Kind.TAG,
                        requireValue(
                                text,
                                !value.isBlank()
                                        && !isOwnerLabel(value)
                                        && value.length() <= ClusterLimits.MAX_TAG_LENGTH));
            case "node" -> new PolicySelector(Kind.NODE, new NodeName(value).text());
            case "user" -> new PolicySelector(Kind.USER, requireValue(text, UserSyntax.isValidName(value)));
            case "group" -> new PolicySelector(Kind.USER_GROUP, requireValue(text, UserSyntax.isValidGroup(value)));
            case "role" ->
                new PolicySelector(
                        Kind.ROLE,
                        requireValue(text, value.equals(MANAGER) || value.equals("peer") || value.equals("device")));
            default ->
                GROUP_NAME_PATTERN.matcher(text).matches()
                        ? new PolicySelector(Kind.GROUP, text)
                        : new PolicySelector(Kind.NETWORK, parseNetwork(text).toString());
        };
    }

    private static String requireValue(String text, boolean valid) {
        if (!valid) {
            throw invalidFormat();
        }
        return text.substring(text.indexOf(':') + 1);
    }

    private static Prefix parseNetwork(String text) {
        try {
            return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalidFormat();
        }
    }

    /** Creates the exception for a malformed selector. It omits the input, which could be a misplaced secret. */
    private static IllegalArgumentException invalidFormat() {
        return new IllegalArgumentException(
                "invalid selector: expected *, tag:NAME, node:NAME, user:NAME, group:NAME, role:manager, role:peer, role:device,"
                        + " an IP address, a subnet such as 192.168.7.0/24, internet, or a group name");
    }

    /**
     * Returns the label that a node must have to match: a tag, {@code user:NAME} or {@code group:NAME}. Null if this selector
     * matches by something else. Netmaps carry all three kinds in one set, so no tag may look like the other two.
     */
    public @Nullable String label() {
        return switch (kind) {
            case TAG -> value;
            case USER, USER_GROUP -> toString();
            default -> null;
        };
    }

    /** Returns the selector that has the given {@link #label}. */
    public static PolicySelector ofLabel(String label) {
        return isOwnerLabel(label) ? parse(label) : new PolicySelector(Kind.TAG, label);
    }

    /** Returns whether a {@link #label} names a user or a user group, and therefore cannot be a tag. */
    public static boolean isOwnerLabel(String label) {
        return label.startsWith("user:") || label.startsWith("group:");
    }

    /**
     * Returns the {@linkplain #label labels} of a node with the given tags and owner. Packet filters and applications
     * authorize by these, so they omit a name that the owner may have chosen.
     */
    public static Set<String> labelsOf(Set<String> tags, @Nullable NodeOwner owner) {
        if (owner == null) {
            return tags;
        }
        Set<String> labels = new TreeSet<>(tags);
        if (owner.nameApproved()) {
            labels.add("user:" + owner.name());
        }
        owner.groups().forEach(group -> labels.add("group:" + group));
        return labels;
    }

    /** Returns the prefix of a {@link Kind#NETWORK} selector. Must not be called for other kinds. */
    public Prefix prefix() {
        return Prefix.parse(value);
    }

    /** Returns whether a {@link Kind#ROLE} selector matches the given role. Must not be called for other kinds. */
    public boolean matchesRole(NodeRole role) {
        return role() == role;
    }

    @Override
    public int compareTo(PolicySelector other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public String toString() {
        return switch (kind) {
            case TAG -> "tag:" + value;
            case ROLE -> "role:" + value;
            case NODE -> "node:" + value;
            case USER -> "user:" + value;
            case USER_GROUP -> "group:" + value;
            default -> value;
        };
    }

    /** Returns the role of a {@link Kind#ROLE} selector. Must not be called for other kinds. */
    public NodeRole role() {
        return value.equals(MANAGER) ? NodeRole.MGMT : NodeRole.parse(value);
    }
}
