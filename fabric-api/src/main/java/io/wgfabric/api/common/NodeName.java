package io.wgfabric.api.common;

import io.wgfabric.api.internal.MessageCode;
import java.util.Collection;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The unique name of a node within its cluster. It is a lower-case DNS label (RFC 1123 section 2.1) of at most 63
 * characters.
 *
 * <p>The constructor throws {@link IllegalArgumentException} for any other text.
 */
public record NodeName(String text) implements Comparable<NodeName> {
    private static final Pattern PATTERN = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
    private static final Pattern RESERVED = Pattern.compile("localhost[46]?|localdomain[46]?|broadcasthost|wpad|isatap"
            + "|ipv?6-(localhost|loopback|localnet|mcastprefix|allnodes|allrouters|allhosts)"
            + "|[0-9]+|0x[0-9a-f]*");

    public NodeName {
        if (!PATTERN.matcher(text).matches()) {
            throw new IllegalArgumentException("invalid name: must be 1 to 63 characters of a-z, 0-9"
                    + " and '-', and start and end with a letter or digit");
        }
    }

    public static NodeName parse(String text) {
        return new NodeName(text);
    }

    /**
     * Returns whether the name already has another meaning. Such names are the standard entries of {@code /etc/hosts},
     * the auto-discovery names {@code wpad} and {@code isatap}, numbers (which {@code inet_aton} reads as IPv4
     * addresses) and node IDs. The constructor accepts them, because stored state may contain them.
     */
    public boolean isReserved() {
        return RESERVED.matcher(text).matches() || NodeId.isValid(text);
    }

    /** Throws {@link IllegalArgumentException} if the name is {@link #isReserved reserved}. */
    public void requireUnreserved() {
        if (isReserved()) {
            throw new IllegalArgumentException(reservedError().toString());
        }
    }

    /** Returns the error for a {@link #isReserved reserved} name. */
    public Message reservedError() {
        return MessageCode.NAME_RESERVED.with(text);
    }

    /**
     * Returns the error for a grant to names that nodes chose for themselves. It lists at most 20 names, and is hashed
     * into the replicated state.
     */
    public static Message unapprovedError(Collection<NodeName> names) {
        return MessageCode.NAME_NOT_APPROVED.with(
                names.stream().sorted().limit(20).map(NodeName::text).collect(Collectors.joining(" ")));
    }

    @Override
    public int compareTo(NodeName other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}
