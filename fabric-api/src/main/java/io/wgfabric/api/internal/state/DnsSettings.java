package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.DomainFormat;
import io.wgfabric.api.policy.PolicySelector;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The DNS settings of a cluster: its domain, custom records, upstream servers and services. Immutable.
 *
 * @param domain the suffix of every name: lower case, at most 128 characters, without a leading or trailing dot
 * @param records the custom records, in the order in which they were added
 * @param upstreams the private domains whose queries are forwarded to their own DNS servers
 * @param services the tag of each service. A netmap omits them, because its members list their services
 */
public record DnsSettings(
        String domain,
        List<DnsRecord> records,
        List<DnsUpstream> upstreams,
        @Nullable SortedMap<NodeName, String> services) {

    /** The default settings, with the domain {@code fabric.internal}, whose TLD is reserved for private use. */
    public static final DnsSettings DEFAULT = new DnsSettings("fabric.internal", List.of(), List.of());

    public DnsSettings {
        DomainFormat.requireDomain(domain);
        records = List.copyOf(records);
        upstreams = List.copyOf(upstreams);
        // An empty map is omitted from the JSON.
        services = services == null || services.isEmpty()
                ? null
                : Collections.unmodifiableSortedMap(new TreeMap<>(services));
    }

    public DnsSettings(String domain, List<DnsRecord> records, List<DnsUpstream> upstreams) {
        this(domain, records, upstreams, null);
    }

    @Override
    public SortedMap<NodeName, String> services() {
        return services == null ? Collections.emptySortedMap() : services;
    }

    public DnsSettings withServices(SortedMap<NodeName, String> tags) {
        return new DnsSettings(domain, records, upstreams, tags);
    }

    /** Returns whether a node may be a replica: the service exists, and the node is active, has its tag and has no tenant. */
    public boolean isEligible(Node node, NodeName service) {
        String tag = services().get(service);
        return tag != null
                && node.isActive()
                && node.tenant() == null
                && node.tags().contains(tag);
    }

    /**
     * Returns the selector for the tag of an existing service, and any other selector unchanged. A rule for a service
     * thus does not depend on health checks, which would cut the connections of a replica that is draining.
     */
    public PolicySelector resolveService(PolicySelector selector) {
        String tag =
                selector.kind() == PolicySelector.Kind.SERVICE ? services().get(new NodeName(selector.value())) : null;
        return tag == null ? selector : new PolicySelector(PolicySelector.Kind.TAG, tag);
    }

    /** Returns the labels directly below the domain that have records below them, or an upstream server. */
    public Stream<String> subdomains() {
        String suffix = "." + domain;
        return Stream.concat(
                        records.stream().map(record -> record.name().text()).filter(name -> name.contains(".")),
                        upstreams.stream()
                                .map(DnsUpstream::domain)
                                .filter(name -> name.endsWith(suffix))
                                .map(name -> name.substring(0, name.length() - suffix.length())))
                .map(name -> name.substring(name.lastIndexOf('.') + 1));
    }

    /**
     * Returns an error if names in a valid domain would be read as loopback names or addresses. The state machine
     * rejects such a domain.
     */
    public static Optional<Message> reservedDomainError(String domain) {
        NodeName topLevel = new NodeName(domain.substring(domain.lastIndexOf('.') + 1));
        // Many routers serve their LAN's names under "localdomain".
        return topLevel.isReserved() && !topLevel.text().equals("localdomain")
                ? Optional.of(topLevel.reservedError())
                : Optional.empty();
    }

    /** Returns a copy with the given DNS servers for a private domain. An empty server list removes the domain. */
    public DnsSettings withUpstream(DnsUpstream upstream) {
        Stream<DnsUpstream> others =
                upstreams.stream().filter(entry -> !entry.domain().equals(upstream.domain()));
        List<DnsUpstream> updated = Stream.concat(others, Stream.of(upstream))
                .filter(entry -> !entry.servers().isEmpty())
                .toList();
        return new DnsSettings(domain, records, updated, services);
    }
}
