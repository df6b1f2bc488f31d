package io.wgfabric.api.dns;

import io.wgfabric.api.internal.DomainFormat;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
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

    /**
     * Parses {@code ADDRESS} or {@code ADDRESS:PORT}, with an IPv6 address in brackets before a port. The default port is 53.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static Endpoint parseServer(String text) {
        return text.matches("(\\[.*]|[^:]*):\\d+") ? Endpoint.parse(text) : new Endpoint(Address.parse(text), 53);
    }
}
