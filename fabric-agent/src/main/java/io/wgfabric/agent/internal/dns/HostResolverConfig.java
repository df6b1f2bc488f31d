package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The DNS configuration with which the host resolves a short name; see resolv.conf(5).
 *
 * @param searchDomains the host's own search domains, in lower case
 * @param queriesSingleLabels whether a short name is also sent to the servers as it is. Docker's DNS server and many
 *     home routers answer such queries
 */
record HostResolverConfig(List<Endpoint> servers, List<String> searchDomains, boolean queriesSingleLabels) {
    static final int DNS_PORT = 53;

    /** Parses resolv.conf. The domain of the host name counts as a search domain, because it is the default one. */
    static HostResolverConfig parse(String resolvConf, String hostname) {
        List<String> servers = new ArrayList<>();
        List<String> domains = new ArrayList<>();
        for (String line : resolvConf.toLowerCase(Locale.ROOT).lines().toList()) {
            List<String> words = List.of(line.split("[#;]", 2)[0].strip().split("\\s+", -1));
            List<String> values = words.subList(1, words.size());
            switch (words.get(0)) {
                case "nameserver" -> servers.addAll(values);
                case "search", "domain" -> domains.addAll(values);
                default -> {}
            }
        }
        if (hostname.contains(".")) {
            domains.add(hostname.substring(hostname.indexOf('.') + 1));
        }
        return new HostResolverConfig(
                servers.stream().flatMap(HostResolverConfig::parseServer).toList(),
                domains.stream()
                        .map(domain -> domain.replaceFirst("\\.$", ""))
                        .filter(domain -> !domain.isEmpty() && !isOverlayDomain(domain))
                        .distinct()
                        .toList(),
                !servers.isEmpty() && SystemDnsService.detect(resolvConf) != SystemDnsService.RESOLVED);
    }

    private static boolean isOverlayDomain(String domain) {
        return domain.equals(DnsSettings.DEFAULT.domain()) || domain.startsWith(DnsServer.SEARCH_PREFIX);
    }

    private static Stream<Endpoint> parseServer(String text) {
        try {
            return Stream.of(new Endpoint(Address.parse(text), DNS_PORT));
        } catch (IllegalArgumentException e) {
            return Stream.empty(); // such as a link-local address with a scope
        }
    }

    /** Without a {@code nameserver} line, programs query the local machine. */
    List<Endpoint> serversOrDefault() {
        return servers.isEmpty() ? List.of(new Endpoint(Address.parse("127.0.0.1"), DNS_PORT)) : servers;
    }

    List<Endpoint> serversOtherThan(Address address) {
        return servers.stream()
                .filter(server -> !server.address().equals(address))
                .toList();
    }

    HostResolverConfig withSearchDomain(String domain) {
        List<String> domains = Stream.concat(searchDomains.stream(), Stream.of(domain))
                .distinct()
                .toList();
        return new HostResolverConfig(servers, domains, queriesSingleLabels);
    }

    boolean resolvesShortNames() {
        return queriesSingleLabels || !searchDomains.isEmpty();
    }
}
