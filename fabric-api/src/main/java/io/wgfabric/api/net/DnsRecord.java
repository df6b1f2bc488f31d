package io.wgfabric.api.net;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TextEnum;
import org.jspecify.annotations.Nullable;

/**
 * A custom DNS record in the cluster's domain, in addition to the names of nodes.
 *
 * <p>The state machine hashes this record's default {@code toString} into the replicated state, so the names of the
 * record and its components must not change.
 *
 * @param target an IP address, or the name of the node for which this record is an alias
 */
public record DnsRecord(NodeName name, String target) {
    /** The type of a DNS record. */
    public enum Type implements TextEnum {
        A,
        AAAA,
        CNAME;

        @Override
        public String text() {
            return name();
        }
    }

    /**
     * Creates a custom DNS record.
     *
     * @throws IllegalArgumentException if the target is neither an IP address nor a valid node name
     */
    public DnsRecord {
        if (tryParseAddress(target) == null) {
            var unused = new NodeName(target); // throws if the name is invalid
        }
    }

    private static @Nullable Address tryParseAddress(String text) {
        try {
            return Address.parse(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Returns the target address, or null if the record is an alias for a node. */
    public @Nullable Address address() {
        return tryParseAddress(target);
    }

    /** Returns the record type: {@code A}, {@code AAAA} or {@code CNAME} (RFC 1035 section 3.2.2, RFC 3596). */
    public String type() {
        Address address = address();
        return (address == null ? Type.CNAME : address.isV4() ? Type.A : Type.AAAA).text();
    }
}
