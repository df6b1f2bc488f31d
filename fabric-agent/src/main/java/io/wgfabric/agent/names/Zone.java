package io.wgfabric.agent.names;

import io.wgfabric.api.Address;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Endpoint;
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

/** The names of one configuration as DNS records. None may be cached, so a change counts at once. Immutable. */
final class Zone {
    private final Netmap netmap;
    private final Name domain;
    private final Map<Name, List<Record>> records = new HashMap<>();

    /** The node that each name or reverse name stands for. */
    private final Map<Name, Member> nodes = new HashMap<>();

    private final Map<Name, List<Endpoint>> upstreams = new HashMap<>();
    private final List<Name> apexes;

    Zone(Netmap netmap) {
        this.netmap = netmap;
        DnsSettings dns = netmap.dnsOrDefault();
        domain = absolute(dns.domain());
        apexes = NameServer.ownDomains(netmap).stream().map(Zone::absolute).toList();

        for (Member member : netmap.members()) {
            Name name = whole(member.name().text());
            nodes.put(name, member);
            for (Address address : member.addresses()) {
                add(name, address);
                add(new PTRRecord(reverse(address), DClass.IN, 0, name));
                nodes.put(reverse(address), member);
            }
        }
        for (DnsRecord record : dns.records()) {
            Address address = record.address();
            if (address == null) {
                add(new CNAMERecord(whole(record.name().text()), DClass.IN, 0, whole(record.target())));
            } else {
                add(whole(record.name().text()), address);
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

    private Name whole(String label) {
        return Name.fromConstantString(label + "." + domain);
    }

    private static Name reverse(Address address) {
        return ReverseMap.fromAddress(address.bytes());
    }

    private void add(Name name, Address address) {
        add(
                address.isV4()
                        ? new ARecord(name, DClass.IN, 0, address.bytes())
                        : new AAAARecord(name, DClass.IN, 0, address.bytes()));
    }

    private void add(Record record) {
        records.computeIfAbsent(record.getName(), name -> new ArrayList<>()).add(record);
    }

    /** Whether a name lies in the fabric's domain, or is the reverse name of an address of its pools. */
    boolean owns(Name name) {
        return apexes.stream().anyMatch(name::subdomain);
    }

    /**
     * Returns the records of a name and type, an alias before those of its node (RFC 1034 section 3.6.2).
     *
     * @param asker null for this host. Another node is told only of nodes that the access policy lets it reach
     * @return null if there is no such name
     */
    @Nullable List<Record> find(Name name, int type, @Nullable Member asker) {
        List<Record> all = records.get(name);
        Member node = nodes.get(name);
        if (all == null || (asker != null && node != null && !netmap.allowsAnyPort(asker, node))) {
            return null;
        }
        List<Record> found = new ArrayList<>();
        for (Record record : all) {
            if (record instanceof CNAMERecord alias) {
                List<Record> target =
                        nodes.containsKey(alias.getTarget()) ? find(alias.getTarget(), type, asker) : null;
                if (all.size() == 1) {
                    return target == null
                            ? null
                            : Stream.concat(all.stream(), target.stream()).toList();
                }
                // An alias must be its name's only record, so one among several is told by its addresses.
                Stream.ofNullable(target).flatMap(List::stream).forEach(each -> found.add(each.withName(name)));
            } else if (record.getType() == type) {
                found.add(record);
            }
        }
        return found;
    }

    /** Returns the node that has an address; null if none has. */
    @Nullable Member nodeAt(Address address) {
        return nodes.get(reverse(address));
    }

    /** Returns the servers of the longest private domain that a name lies in; none for a parent of the fabric's own. */
    List<Endpoint> upstream(Name name) {
        return upstreams.entrySet().stream()
                .filter(rule -> name.subdomain(rule.getKey()) && (!owns(name) || owns(rule.getKey())))
                .max(Comparator.comparing(rule -> rule.getKey().labels()))
                .map(Map.Entry::getValue)
                .orElse(List.of());
    }

    /** Returns the name servers that know the nodes which a spoke is not told of; none for any other node. */
    List<Endpoint> hubs() {
        return netmap.spoke() == null
                ? List.of()
                : netmap.members().stream()
                        .filter(Member::isHub)
                        .flatMap(hub -> hub.addresses().stream().limit(1))
                        .map(address -> new Endpoint(address, NameServer.PORT))
                        .toList();
    }
}
