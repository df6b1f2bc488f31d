package io.wgfabric.api.policy;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeOwner;
import java.util.Map;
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
 *   <li>{@code user:*}: the nodes that have an owner
 *   <li>{@code self}: the nodes that have the same owner as the source; valid only as a destination
 *   <li>{@code service:orders}: the nodes that may be replicas of this service, because they have its tag
 *   <li>{@code group:engineering}: the nodes whose owner is in this group of the identity provider or application
 *   <li>{@code 192.168.7.0/24}, {@code 10.120.0.9}: nodes and routed subnets in this range
 *   <li>{@code internet}: destinations reached through an exit node
 *   <li>any other word: the group with this name in the same policy
 * </ul>
 *
 * <p>These selectors never match the nodes of a tenant. Only the following ones do:
 *
 * <ul>
 *   <li>{@code tenant:acme}, {@code tenant:*}: the nodes of this tenant, or of any tenant
 *   <li>{@code tenant:acme/tag:web}, <code>tenant:*&#47;tag:web</code>: those of them that have this tag
 *   <li>{@code node:db-1.acme}: the node with this name
 * </ul>
 *
 * @param value the text after the colon for a tag, role, node, service, user or user group; the {@link Prefix} for a network; otherwise the whole
 *     text
 * @param tenant the tenant among whose nodes the kind and value select, or {@code *} for all tenants; null for the nodes
 *     without a tenant
 */
public record PolicySelector(
        Kind kind, String value, @Nullable String tenant) implements Comparable<PolicySelector> {
    public enum Kind {
        ANY,
        INTERNET,
        TAG,
        ROLE,
        NODE,
        USER,
        ANY_USER,
        SELF,
        USER_GROUP,
        SERVICE,
        NETWORK,
        GROUP
    }

    public static final PolicySelector ANY = new PolicySelector(Kind.ANY, "*");
    public static final PolicySelector INTERNET = new PolicySelector(Kind.INTERNET, "internet");
    public static final PolicySelector ANY_USER = new PolicySelector(Kind.ANY_USER, "user:*");
    public static final PolicySelector SELF = new PolicySelector(Kind.SELF, "self");

    /** The selectors that have no variable part, by their text. */
    private static final Map<String, PolicySelector> KEYWORDS =
            Map.of(ANY.value, ANY, INTERNET.value, INTERNET, ANY_USER.value, ANY_USER, SELF.value, SELF);

    /** Our equivalents of the autogroups in Tailscale's policy format. */
    private static final Map<String, PolicySelector> AUTOGROUPS =
            Map.of("member", ANY_USER, "self", SELF, "internet", INTERNET);

    private static final Pattern GROUP_NAME_PATTERN = Pattern.compile("[a-z][a-z0-9_-]{0,62}");
    private static final String MANAGER = "manager";
    private static final String ALL_TENANTS = "*";

    /** @throws IllegalArgumentException if the tenant is invalid, or this kind of selector cannot have it */
    public PolicySelector {
        boolean allTenants = ALL_TENANTS.equals(tenant);
        if (tenant != null && kind != Kind.ANY && kind != Kind.TAG && (kind != Kind.NODE || allTenants)) {
            throw invalidFormat();
        }
        if (tenant != null && !allTenants) {
            TenantName.requireValid(tenant);
        }
    }

    /** Creates a selector that matches no node of a tenant. */
    public PolicySelector(Kind kind, String value) {
        this(kind, value, null);
    }

    /** Returns the selector for the node with a name. */
    public static PolicySelector of(NodeName name) {
        return new PolicySelector(Kind.NODE, name.label(), name.tenant());
    }

    /**
     * Parses a selector such as {@code tag:web} or {@code 192.168.7.0/24}.
     *
     * @throws IllegalArgumentException if the text is not a valid selector, or could never match a node
     */
    public static PolicySelector parse(String text) {
        PolicySelector keyword = KEYWORDS.get(text);
        if (keyword != null) {
            return keyword;
        }
        int colon = text.indexOf(':');
        String value = text.substring(colon + 1);
        return switch (colon < 0 ? "" : text.substring(0, colon)) {
            case "tag" -> parseTag(value);
            case "node" -> of(NodeName.parse(withoutWildcard(value, "a tag")));
            case "tenant" -> parseTenant(value);
            case "service" -> new PolicySelector(Kind.SERVICE, new NodeName(withoutWildcard(value, "a tag")).label());
            case "user" ->
                new PolicySelector(
                        Kind.USER,
                        requireValue(text, UserSyntax.isValidName(withoutWildcard(value, "user:* or a group"))));
            case "group" ->
                new PolicySelector(
                        Kind.USER_GROUP, requireValue(text, UserSyntax.isValidGroup(withoutWildcard(value, "user:*"))));
            case "autogroup" ->
                throw AUTOGROUPS.containsKey(value) ? misspelled(text, AUTOGROUPS.get(value)) : invalidFormat();
            case "svc" -> throw misspelled(text, parse("service:" + value));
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

    private static PolicySelector parseTag(String tag) {
        // The length also bounds the recursion.
        if (isReservedTag(tag) && tag.length() <= ClusterLimits.MAX_TAG_LENGTH) {
            PolicySelector meant = parse(tag);
            throw misspelled("tag:" + meant, meant);
        }
        if (!isValidTag(withoutWildcard(tag, "* or a common tag"))) {
            throw invalidFormat();
        }
        return new PolicySelector(Kind.TAG, tag);
    }

    private static String withoutWildcard(String name, String alternative) {
        if (name.contains("*")) {
            throw new IllegalArgumentException(
                    "invalid selector: a name cannot contain a wildcard; to select several nodes, use " + alternative);
        }
        return name;
    }

    private static IllegalArgumentException misspelled(String text, PolicySelector meant) {
        return new IllegalArgumentException("invalid selector: " + text + " can never match; write " + meant);
    }

    private static PolicySelector parseTenant(String text) {
        int slash = text.indexOf('/');
        if (slash >= 0 && !text.startsWith("tag:", slash + 1)) {
            throw invalidFormat();
        }
        String name = slash < 0 ? text : text.substring(0, slash);
        PolicySelector nodes = slash < 0 ? ANY : parse(text.substring(slash + 1));
        return nodes.withTenant(name);
    }

    /** Returns the selector that selects in the same way among the nodes of a tenant, or of all tenants for {@code *}. */
    public PolicySelector withTenant(String name) {
        return new PolicySelector(kind, value, name);
    }

    /** Returns whether this selector can match the nodes of a tenant, or those without one if the argument is null. */
    public boolean coversTenant(@Nullable String name) {
        return name == null ? tenant == null : name.equals(tenant) || ALL_TENANTS.equals(tenant);
    }

    private static String requireValue(String text, boolean valid) {
        if (!valid) {
            throw invalidFormat();
        }
        return text.substring(text.indexOf(':') + 1);
    }

    private static Prefix parseNetwork(String text) {
        if (text.contains("@")) {
            throw new IllegalArgumentException("invalid selector: a user's name needs a prefix; write user:NAME");
        }
        try {
            return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalidFormat();
        }
    }

    /** Creates the exception for a malformed selector. It omits the input, which could be a misplaced secret. */
    private static IllegalArgumentException invalidFormat() {
        return new IllegalArgumentException(
                "invalid selector: expected *, tag:NAME, node:NAME, service:NAME, user:NAME, user:*, group:NAME, self,"
                        + " role:manager, role:peer, role:device, tenant:NAME, tenant:*, tenant:NAME/tag:NAME,"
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
        if (!isOwnerLabel(label)) {
            return new PolicySelector(Kind.TAG, label);
        }
        return new PolicySelector(
                label.startsWith("user:") ? Kind.USER : Kind.USER_GROUP, label.substring(label.indexOf(':') + 1));
    }

    /** Returns whether a {@link #label} names a user or a user group, and therefore cannot be a tag. */
    public static boolean isOwnerLabel(String label) {
        return label.startsWith("user:") || label.startsWith("group:");
    }

    /** Returns whether a text cannot be a tag, because it would be mistaken for an owner, a service or a tenant. */
    public static boolean isReservedTag(String text) {
        return isOwnerLabel(text) || text.startsWith("service:") || text.startsWith(TenantName.PREFIX);
    }

    /**
     * Returns whether a text has the syntax of a tag: 1 to {@value ClusterLimits#MAX_TAG_LENGTH} printable ASCII
     * characters, without spaces and {@code *}. See also {@link #isReservedTag}.
     */
    public static boolean isValidTag(String text) {
        return !text.isEmpty()
                && text.length() <= ClusterLimits.MAX_TAG_LENGTH
                && text.chars().allMatch(c -> c > ' ' && c < 0x7f && c != '*');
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
            case ANY -> tenant == null ? value : TenantName.PREFIX + tenant;
            case TAG -> (tenant == null ? "" : TenantName.PREFIX + tenant + "/") + "tag:" + value;
            case ROLE -> "role:" + value;
            case NODE -> "node:" + value + (tenant == null ? "" : "." + tenant);
            case SERVICE -> "service:" + value;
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
