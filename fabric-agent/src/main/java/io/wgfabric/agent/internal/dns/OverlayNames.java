package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsRecordType;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Selects the names and addresses of a netmap that the hosts file and the DNS server publish. */
final class OverlayNames {
    private OverlayNames() {}

    /** Returns the addresses by relative host name, as a client with the given overlay addresses can use them. */
    static Map<String, List<Address>> of(Netmap netmap, List<Address> client) {
        Map<String, List<Address>> hosts = new LinkedHashMap<>();
        netmap.members().stream()
                .filter(OverlayNames::isPublished)
                .forEach(member -> hosts.put(member.name().text(), addresses(netmap, member)));
        // A spoke does not know all replicas, so it leaves services to the DNS servers of the hubs.
        if (netmap.spoke() == null) {
            Member self = memberAt(netmap, client).orElse(null);
            // Programs use the first entry, so each client gets an order of its own.
            Comparator<Member> order = reachableFirst(netmap, self)
                    .thenComparingLong(
                            replica -> new SplittableRandom((client + " " + replica.id()).hashCode()).nextLong());
            for (Member replica : netmap.replicas().stream().sorted(order).toList()) {
                replica.services()
                        .forEach(service -> hosts.merge(service.text(), replica.addresses(), OverlayNames::concat));
            }
        }
        Map<String, List<Address>> names = new LinkedHashMap<>(hosts);
        for (DnsRecord record : records(netmap)) {
            Address address = record.address();
            if (!record.name().isHostName() || (address == null && record.type() != DnsRecordType.CNAME)) {
                continue;
            }
            names.merge(
                    record.name().text(),
                    address == null ? hosts.getOrDefault(record.target(), List.of()) : List.of(address),
                    OverlayNames::concat);
        }
        names.replaceAll((name, addresses) -> usable(netmap, addresses, client));
        return names;
    }

    /**
     * Returns the short form of each name that has one for a client, in the order of {@link DnsZone#expand}. Other names
     * with several labels have none, because without the cluster domain they could be any name on the internet.
     */
    static Map<String, String> shortForms(Netmap netmap, List<Address> client, Set<String> names) {
        String tenant =
                memberAt(netmap, client).map(self -> self.name().tenant()).orElse(null);
        Map<String, String> shortForms = new LinkedHashMap<>();
        for (String name : names) {
            int dot = name.indexOf('.');
            if (dot < 0) {
                shortForms.put(name, name);
            } else if (name.substring(dot + 1).equals(tenant) && !names.contains(name.substring(0, dot))) {
                shortForms.put(name, name.substring(0, dot));
            }
        }
        return shortForms;
    }

    private static Optional<Member> memberAt(Netmap netmap, List<Address> addresses) {
        return netmap.members().stream()
                .filter(member -> !Collections.disjoint(member.addresses(), addresses))
                .findFirst();
    }

    /** Orders replicas for a node, which also sees nodes that it may not reach. All are equal for an unknown node. */
    static Comparator<Member> reachableFirst(Netmap netmap, @Nullable Member client) {
        return Comparator.comparing(replica ->
                client != null && !replica.equals(client) && !netmap.allowsAnyPort(client.flowEndpoint(), replica));
    }

    private static List<Address> concat(List<Address> first, List<Address> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** Returns false for a node that joined before its name was reserved. A node's own ID is its default name. */
    static boolean isPublished(Member member) {
        return !member.name().isReserved()
                || member.name().label().equals(member.id().text());
    }

    static List<DnsRecord> records(Netmap netmap) {
        return netmap.dnsOrDefault().records().stream()
                .filter(record ->
                        record.name().asNodeName().filter(NodeName::isReserved).isEmpty())
                .toList();
    }

    /** Returns a member's addresses. A device is reachable only in the address families of its gateway. */
    static List<Address> addresses(Netmap netmap, Member member) {
        return Optional.ofNullable(member.isDevice() ? member.gateway() : null)
                .flatMap(netmap::member)
                .map(gateway -> usable(netmap, member.addresses(), gateway.addresses()))
                .orElse(member.addresses());
    }

    private static List<Address> usable(Netmap netmap, List<Address> addresses, List<Address> client) {
        return addresses.stream()
                .filter(address -> isUsable(netmap, address, client))
                .toList();
    }

    /** Returns false for an overlay address of a family in which the client has none. */
    static boolean isUsable(Netmap netmap, Address address, List<Address> client) {
        return client.stream().anyMatch(own -> own.isV4() == address.isV4())
                || netmap.pools().stream().noneMatch(pool -> pool.contains(address));
    }
}
