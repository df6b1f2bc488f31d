package io.wgfabric.cli.members;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.dns.DnsApi;
import io.wgfabric.api.ipam.AddressAllocationInfo;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.api.services.ServiceInfo;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What an operator can find out about each member through the Java API, as named facts. */
record Observation(Map<MemberKind, Map<String, String>> facts) {

    private static final String NONE = "none";

    static Observation of(Fabric api, Function<MemberKind, NodeId> ids) {
        Map<NodeId, NodeInfo> nodes =
                api.nodes().listIncludingRemoved().stream().collect(Collectors.toMap(NodeInfo::id, node -> node));
        DnsApi.DnsInfo dns = api.dns().get();
        List<AddressAllocationInfo> addresses = api.ipam().addresses();
        List<ServiceInfo> services = api.services().list();
        List<NodeName> gateways = api.devices().gateways().nodes();
        List<NodeConfig.Peer> tunnels = api.configs().get("ops").peers();

        Map<String, Address> targets = new TreeMap<>(Map.of("printer", Address.parse("192.168.7.9")));
        for (MemberKind kind : List.of(MemberKind.PEER, MemberKind.REPLICA)) {
            targets.put(kind.node, address(Objects.requireNonNull(nodes.get(ids.apply(kind)))));
        }
        for (String name : List.of("db-1", "nvr.acme", "vault.acme")) {
            targets.put(name, address(api.nodes().get(name)));
        }

        Map<MemberKind, Map<String, String>> all = new EnumMap<>(MemberKind.class);
        for (MemberKind kind : MemberKind.values()) {
            NodeInfo node = Objects.requireNonNull(nodes.get(ids.apply(kind)));
            Address address = address(node);
            NodeOwner owner = node.enrollment().owner();
            Map<String, String> facts = new LinkedHashMap<>();
            facts.put("name", node.name().text());
            facts.put("status", node.status().replaceFirst("online|suspect|offline", "active"));
            facts.put("address", address.toString());
            facts.put("key", node.keys().toString());
            facts.put("tags", join(node.tags().stream()));
            facts.put("owner", owner == null ? NONE : owner.name());
            facts.put("dns", join(namesOf(node, dns)));
            facts.put(
                    "reserved for",
                    join(addresses.stream()
                            .filter(row -> row.address().equals(address))
                            .flatMap(row -> Stream.ofNullable(row.reservedFor()))));
            facts.put(
                    "services",
                    join(services.stream()
                            .filter(service -> service.replicas().contains(node.name()))
                            .map(ServiceInfo::name)));
            facts.put("gateway", gateways.contains(node.name()) ? "yes" : "no");
            Optional<NodeConfig.Peer> tunnel = tunnels.stream()
                    .filter(peer -> peer.allowedIps().contains(address.toPrefix()))
                    .findFirst();
            facts.put(
                    "tunnel",
                    tunnel.map(peer -> peer.id().equals(node.id()) ? "direct" : "indirect")
                            .orElse(NONE));
            facts.put(
                    "routes",
                    join(tunnel.stream()
                            .flatMap(peer -> peer.allowedIps().stream())
                            .filter(Prefix.parse(SampleCluster.SUBNET)::equals)));
            facts.put(
                    "reaches",
                    join(targets.entrySet().stream()
                            .filter(target -> !target.getValue().equals(address))
                            .filter(target -> api.policy()
                                    .explain(
                                            address.toString(),
                                            target.getValue().toString(),
                                            "tcp/443")
                                    .allowed())
                            .map(Map.Entry::getKey)));
            all.put(kind, facts);
        }
        return new Observation(all);
    }

    static Address address(NodeInfo node) {
        return node.addresses().get(0);
    }

    /** Returns the names that lead to a node: its own, those of its services, and their aliases. */
    private static Stream<String> namesOf(NodeInfo node, DnsApi.DnsInfo dns) {
        List<String> names = Stream.concat(
                        namesFor(List.of(address(node).toString()), dns),
                        dns.services().stream()
                                .filter(service -> service.replicas().contains(node.name()))
                                .map(service -> service.name().text()))
                .toList();
        return Stream.concat(names.stream(), namesFor(names, dns));
    }

    private static Stream<String> namesFor(List<String> targets, DnsApi.DnsInfo dns) {
        return dns.names().stream()
                .filter(record -> targets.contains(record.target()))
                .map(record -> record.name().text());
    }

    private static String join(Stream<?> values) {
        String text = values.map(Object::toString).sorted().collect(Collectors.joining(","));
        return text.isEmpty() ? NONE : text;
    }

    /** Returns the facts of a member that differ from an earlier observation, or nothing if none does. */
    Optional<String> changesSince(Observation before, MemberKind kind) {
        Map<String, String> earlier = Objects.requireNonNull(before.facts.get(kind));
        return Objects.requireNonNull(facts.get(kind)).entrySet().stream()
                .filter(fact -> !fact.getValue().equals(earlier.get(fact.getKey())))
                .map(fact -> fact.getKey() + " " + (fact.getKey().equals("key") ? "new" : fact.getValue()))
                .reduce((first, second) -> first + "; " + second);
    }
}
