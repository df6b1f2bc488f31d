package io.wgfabric.client.internal.dns;

import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.DnsRecordType;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The REST messages about DNS that the Java API does not expose. */
public final class DnsMessages {
    private DnsMessages() {}

    /**
     * A request to add a custom record to the cluster's DNS domain.
     *
     * @param name the record's name without the domain, such as {@code db}, {@code _ldap._tcp} or {@code *.apps}
     * @param target an IP address (A or AAAA), the name of a node or service (CNAME), {@code PRIORITY WEIGHT PORT HOST} (SRV), or
     *     double-quoted strings (TXT)
     * @param type the record type; null to infer it from the target. With {@code TXT}, the target needs no quotes
     */
    public record AddDnsRecordRequest(
            DnsName name,
            String target,
            @TextOf(DnsRecordType.class) @Nullable String type) {
        public AddDnsRecordRequest {
            Objects.requireNonNull(name);
            Objects.requireNonNull(target);
        }
    }

    /**
     * A request to change the cluster's DNS domain.
     *
     * @param domain the suffix of every name, such as {@code fabric.internal}: lower case, at most 128 characters
     */
    public record SetDomainRequest(String domain) {
        public SetDomainRequest {
            Objects.requireNonNull(domain);
        }
    }
}
