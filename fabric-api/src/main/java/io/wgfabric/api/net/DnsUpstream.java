package io.wgfabric.api.net;

import io.wgfabric.api.internal.DomainFormat;
import java.util.List;

/**
 * A private domain and the DNS servers to which nodes forward its queries.
 *
 * @param domain the private domain in lower case, such as {@code corp.example}
 * @param servers at most three servers, in query order
 */
public record DnsUpstream(String domain, List<Endpoint> servers) {
    public DnsUpstream {
        DomainFormat.requireDomain(domain);
        servers = List.copyOf(servers);
        if (servers.size() > 3) {
            throw new IllegalArgumentException("a domain can have at most 3 upstream DNS servers");
        }
    }
}
