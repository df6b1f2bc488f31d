package io.wgfabric.api;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The DNS settings of the fabric: names by which nodes are found, beside their own.
 *
 * @param domain behind each name, without a dot at its beginning or end
 * @param records the records in the order in which they were added
 * @param upstreams the private domains that have name servers of their own
 */
public record Dns(
        String domain, List<DnsRecord> records, @Nullable List<Upstream> upstreams) {
    private static final Pattern DOMAIN =
            Pattern.compile("(?=.{1,128}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*");

    /** The settings of a cluster that was told nothing else: {@code internal} is kept for private use for ever. */
    public static final Dns FIRST = new Dns("fabric.internal", List.of());

    /**
     * A private domain, whose names nodes ask its own servers for.
     *
     * @param servers at most three, in the order in which they are asked
     */
    public record Upstream(String domain, List<Endpoint> servers) {
        public Upstream {
            requireDomain(domain);
            servers = List.copyOf(servers);
            if (servers.size() > 3) {
                throw new IllegalArgumentException("a domain has at most three name servers");
            }
        }
    }

    public Dns {
        requireDomain(domain);
        records = List.copyOf(records);
        // An empty list is not written, so that older agents read the settings of a cluster without upstreams.
        upstreams = upstreams == null || upstreams.isEmpty() ? null : List.copyOf(upstreams);
    }

    public Dns(String domain, List<DnsRecord> records) {
        this(domain, records, null);
    }

    private static void requireDomain(String text) {
        if (!DOMAIN.matcher(text).matches()) {
            throw new IllegalArgumentException("a domain is written as fabric.internal, in at most 128 characters");
        }
    }

    @Override
    public List<Upstream> upstreams() {
        return upstreams == null ? List.of() : upstreams;
    }

    /** Returns the settings with this rule in the place of that for its domain; without one if it has no servers. */
    public Dns with(Upstream rule) {
        Stream<Upstream> others = upstreams().stream().filter(each -> !each.domain.equals(rule.domain));
        return new Dns(
                domain,
                records,
                Stream.concat(others, Stream.of(rule))
                        .filter(each -> !each.servers.isEmpty())
                        .toList());
    }
}
