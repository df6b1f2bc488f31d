package io.wgfabric.agent.dns;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.ReverseMap;

/** The DNS records for the names in one netmap. All have a TTL of 0, so changes take effect immediately. Immutable. */
final class DnsZone {
    private final Netmap netmap;
    private final Name domain;
    private final Name searchDomain;
    private final Map<Name, List<Record>> records = new HashMap<>();

    /** The node for each DNS name, including reverse lookup names. */
    private final Map<Name, Member> nodes = new HashMap<>();

    private final Map<Name, List<Endpoint>> upstreams = new HashMap<>();
    private final List<Name> apexes;

    DnsZone(Netmap netmap) {
        this.netmap = netmap;
        DnsSettings dns = netmap.dnsOrDefault();
        domain = absolute(dns.domain());
        searchDomain = absolute(DnsServer.SEARCH_PREFIX + dns.domain());
        apexes = DnsServer.localDomains(netmap).stream().map(DnsZone::absolute).toList();

        for (Member member : netmap.members()) {
            Name name = qualify(member.name().text());
            member.addresses().forEach(address -> nodes.put(reverse(address), member));
            if (OverlayNames.isPublished(member)) {
                nodes.put(name, member);
                for (Address address : OverlayNames.addresses(netmap, member)) {
                    add(name, address);
                    add(new PTRRecord(reverse(address), DClass.IN, 0, name));
                }
            }
        }
        for (DnsRecord record : OverlayNames.records(netmap)) {
            Address address = record.address();
            if (address == null) {
                add(new CNAMERecord(qualify(record.name().text()), DClass.IN, 0, qualify(record.target())));
            } else {
                add(qualify(record.name().text()), address);
            }
        }
        dns.upstreams().forEach(upstream -> upstreams.put(absolute(upstream.domain()), upstream.servers()));
        apexes.stream()
                .filter(apex -> !upstreams.containsKey(apex))
                .forEach(apex -> records.putIfAbsent(apex, List.of()));
    }

    private static Name absolute(String name) {
        return Name.fromConstantString(name + ".");
    }

    Name qualify(String label) {
        return Name.fromConstantString(label + "." + domain);
    }

    private static Name reverse(Address address) {
        return ReverseMap.fromAddress(address.bytes());
    }

    private void add(Name name, Address address) {
        byte[] bytes = address.bytes();
        add(address.isV4() ? new ARecord(name, DClass.IN, 0, bytes) : new AAAARecord(name, DClass.IN, 0, bytes));
    }

    private void add(Record record) {
        records.computeIfAbsent(record.getName(), name -> new ArrayList<>()).add(record);
    }

    /** Returns whether a name is a short name that the host's resolver has expanded with the search domain. */
    boolean isShortName(Name name) {
        return name.subdomain(searchDomain) && name.labels() == searchDomain.labels() + 1;
    }

    /** Returns whether a name is in the cluster domain or in the reverse zone of an overlay address pool. */
    boolean owns(Name name) {
        return apexes.stream().anyMatch(name::subdomain);
    }

    /**
     * Looks up DNS records by name and type (RFC 1034 section 3.6.2). Returns null if the name does not exist.
     *
     * @param requester null for the local host; another node sees only the nodes that it may reach
     */
    @Nullable List<Record> find(Name name, int type, @Nullable Member requester) {
        List<Record> candidates = records.get(name);
        Member node = nodes.get(name);
        if (candidates == null || (requester != null && node != null && !netmap.allowsAnyPort(requester, node))) {
            return null;
        }
        List<Record> matches = new ArrayList<>();
        for (Record record : candidates) {
            if (record instanceof CNAMERecord alias) {
                List<Record> target =
                        nodes.containsKey(alias.getTarget()) ? find(alias.getTarget(), type, requester) : null;
                if (candidates.size() == 1) {
                    return target == null
                            ? null
                            : Stream.concat(candidates.stream(), target.stream())
                                    .toList();
                }
                // A CNAME must be the only record for its name, so flatten it if there are others.
                Stream.ofNullable(target)
                        .flatMap(List::stream)
                        .forEach(resolved -> matches.add(resolved.withName(name)));
            } else if (record.getType() == type) {
                matches.add(record);
            }
        }
        return matches;
    }

    @Nullable Member nodeAt(Address address) {
        return nodes.get(reverse(address));
    }

    /** Returns the upstream DNS servers for a name. The longest domain wins; cluster names ignore parent domains. */
    List<Endpoint> upstream(Name name) {
        return upstreams.entrySet().stream()
                .filter(rule -> name.subdomain(rule.getKey()) && (!owns(name) || owns(rule.getKey())))
                .max(Comparator.comparing(rule -> rule.getKey().labels()))
                .map(Map.Entry::getValue)
                .orElse(List.of());
    }

    /** Returns the DNS endpoints of the hubs in a hub-and-spoke network. Spokes ask them about unknown nodes. */
    List<Endpoint> hubs() {
        return netmap.spoke() == null
                ? List.of()
                : netmap.members().stream()
                        .filter(Member::isHub)
                        .flatMap(hub -> hub.addresses().stream().limit(1))
                        .map(address -> new Endpoint(address, DnsServer.PORT))
                        .toList();
    }
}
