package io.wgfabric.api.common;

import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.TenantName;
import java.util.Collection;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The unique name of a node within its cluster, such as {@code db-1}. The name of a tenant's node ends with the tenant,
 * as in {@code db-1.acme}, so each tenant has its own names.
 *
 * <p>The constructors throw {@link IllegalArgumentException} for an invalid label or tenant.
 *
 * @param label a lower-case DNS label (RFC 1123 section 2.1) of at most 63 characters
 * @param tenant the tenant of the node, which comes from its join token and never changes; null for none
 */
public record NodeName(String label, @Nullable String tenant) implements Comparable<NodeName> {
    private static final Pattern PATTERN = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
    private static final Pattern RESERVED = Pattern.compile("localhost[46]?|localdomain[46]?|broadcasthost|wpad|isatap"
            + "|ipv?6-(localhost|loopback|localnet|mcastprefix|allnodes|allrouters|allhosts)"
            + "|[0-9]+|0x[0-9a-f]*");

    public NodeName {
        if (!PATTERN.matcher(label).matches()) {
            throw new IllegalArgumentException("invalid name: must be 1 to 63 characters of a-z, 0-9"
                    + " and '-', and start and end with a letter or digit");
        }
        if (tenant != null) {
            TenantName.requireValid(tenant);
        }
    }

    /** Creates a name without a tenant. */
    public NodeName(String label) {
        this(label, null);
    }

    /** Parses {@code LABEL} or {@code LABEL.TENANT}. */
    public static NodeName parse(String text) {
        int dot = text.indexOf('.');
        return dot < 0 ? new NodeName(text) : new NodeName(text.substring(0, dot), text.substring(dot + 1));
    }

    /** Returns the whole name, which is also the node's DNS name without the cluster's domain. */
    public String text() {
        return tenant == null ? label : label + "." + tenant;
    }

    /** Returns the name with the same label in the given tenant, or in none if that is null. */
    public NodeName withTenant(@Nullable String newTenant) {
        return new NodeName(label, newTenant);
    }

    /**
     * Returns whether the name already has another meaning. Such names are the standard entries of {@code /etc/hosts},
     * the auto-discovery names {@code wpad} and {@code isatap}, numbers (which {@code inet_aton} reads as IPv4
     * addresses) and node IDs. The constructor accepts them, because stored state may contain them.
     */
    public boolean isReserved() {
        return RESERVED.matcher(label).matches() || NodeId.isValid(label);
    }

    /** Throws {@link IllegalArgumentException} if the name is {@link #isReserved reserved}. */
    public void requireUnreserved() {
        if (isReserved()) {
            throw new IllegalArgumentException(reservedError().toString());
        }
    }

    /** Returns the error for a {@link #isReserved reserved} name. */
    public Message reservedError() {
        return MessageCode.NAME_RESERVED.with(label);
    }

    /**
     * Returns the error for a grant to names that nodes chose for themselves. It lists at most 20 names, and is hashed
     * into the replicated state.
     */
    public static Message unapprovedError(Collection<NodeName> names) {
        return MessageCode.NAME_NOT_APPROVED.with(
                names.stream().sorted().limit(20).map(NodeName::text).collect(Collectors.joining(" ")));
    }

    /** Orders by tenant, with the names without one first, and then by label. */
    @Override
    public int compareTo(NodeName other) {
        int byTenant = Objects.requireNonNullElse(tenant, "").compareTo(Objects.requireNonNullElse(other.tenant, ""));
        return byTenant != 0 ? byTenant : label.compareTo(other.label);
    }

    @Override
    public String toString() {
        return text();
    }
}
