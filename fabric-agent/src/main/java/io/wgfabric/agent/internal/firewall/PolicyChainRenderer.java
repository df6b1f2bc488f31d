package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.header;
import static io.wgfabric.agent.internal.firewall.NftablesTable.set;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.firewall.NftablesTable.Match;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.PortRange.Protocol;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Renders the access policy as nftables chains for one direction of a connection. Each chain accepts what the policy
 * allows and returns otherwise. Packets are dispatched by address and port through verdict maps, so the per-packet cost
 * barely grows with the number of rules unless their port ranges overlap or they name many subnets.
 */
final class PolicyChainRenderer {
    /** The direction of a packet, which determines the header fields that identify the client and the server. */
    enum Direction {
        REQUEST("saddr", "daddr", "dport", "echo-request"),
        REPLY("daddr", "saddr", "sport", "echo-reply");

        private final String client;
        private final String server;
        private final String serverPort;
        private final String echoType;

        Direction(String client, String server, String serverPort, String echoType) {
            this.client = client;
            this.server = server;
            this.serverPort = serverPort;
            this.echoType = echoType;
        }

        /** Returns the name of the chain that accepts the allowed packets of this direction. */
        String policyChain() {
            return "policy_" + name().toLowerCase(Locale.ROOT);
        }
    }

    private static final int ADDRESSES_PER_NODE = 2;

    private final NftablesTable table;
    private final PacketFilter.Config config;
    private final Direction direction;
    private final Map<Set<Prefix>, Chain> chainsByClients = new HashMap<>();

    PolicyChainRenderer(NftablesTable table, PacketFilter.Config config, Direction direction) {
        this.table = table;
        this.config = config;
        this.direction = direction;
    }

    /** Adds {@link Direction#policyChain} to the table. */
    void render() {
        Chain chain = table.chain(direction.policyChain());
        PacketFilter.Policy policy = config.policy();
        if (policy == null) {
            chain.add("accept");
            return;
        }
        dispatchByServer(chain, policy.rules());
        chain.add(
                server(config.gatewayAddresses()),
                "meta l4proto { tcp, udp } th " + direction.serverPort + " 53 accept");
        chain.add(
                server(config.addresses()),
                client(config.exitClients()),
                "meta l4proto { tcp, udp } th " + direction.serverPort + " " + ClusterServices.DNS_PORT + " accept");
        chain.add(server(config.devices()), "return");
        chain.add(
                client(config.pools()),
                server(config.pools()),
                "jump " + services(policy.serviceRules()).name());
    }

    private Chain services(List<FilterRule> rules) {
        Chain pairs = table.newChain("pairs");
        dispatchByServer(pairs, rules);
        String jump = "jump " + pairs.name();
        Chain chain = table.newChain("services")
                .add("icmp type " + direction.echoType + " " + jump)
                .add("icmpv6 type " + direction.echoType + " " + jump);
        ClusterServices.PORTS.forEach(ports -> chain.add(ports(ports), jump));
        return chain;
    }

    private void dispatchByServer(Chain chain, List<FilterRule> allRules) {
        Map<List<Prefix>, List<FilterRule>> rulesByServers = new LinkedHashMap<>();
        for (FilterRule rule : allRules) {
            List<Prefix> servers = Objects.requireNonNullElse(rule.to(), config.ownAddresses());
            rulesByServers.computeIfAbsent(servers, key -> new ArrayList<>()).add(rule);
        }
        Map<Address, Set<String>> jumpsByAddress = new TreeMap<>();
        Map<String, List<Prefix>> setsByJump = new LinkedHashMap<>();
        rulesByServers.forEach((servers, rules) -> {
            String jump = "jump " + dispatchByPort(rules).name();
            // A set is much smaller than a map entry per address. Only a hub has too many groups to try one by one.
            boolean usesMap = config.forwarding().isHub() || servers.size() <= ADDRESSES_PER_NODE;
            for (Prefix prefix : servers) {
                if (prefix.length() == 0) {
                    chain.add(
                            server(List.of(prefix)), table.notIn(direction.server, config.nonInternetPrefixes()), jump);
                } else if (usesMap && prefix.length() == prefix.address().bits()) {
                    jumpsByAddress
                            .computeIfAbsent(prefix.address(), key -> new TreeSet<>())
                            .add(jump);
                } else {
                    setsByJump.computeIfAbsent(jump, key -> new ArrayList<>()).add(prefix);
                }
            }
        });
        Map<Set<String>, String> verdicts = new HashMap<>();
        for (boolean v4 : new boolean[] {true, false}) {
            List<String> entries = new ArrayList<>();
            jumpsByAddress.forEach((address, jumps) -> {
                if (address.isV4() == v4) {
                    entries.add(address + " : " + verdicts.computeIfAbsent(jumps, this::combine));
                }
            });
            addVerdictMap(chain, header(v4) + " " + direction.server, entries);
        }
        setsByJump.forEach((jump, servers) -> chain.add(server(servers), jump));
    }

    /** Returns one jump that has the effect of the given ones. */
    private String combine(Set<String> jumps) {
        if (jumps.size() == 1) {
            return jumps.iterator().next();
        }
        Chain chain = table.newChain("server");
        jumps.forEach(chain::add);
        return "jump " + chain.name();
    }

    private Chain dispatchByPort(List<FilterRule> rules) {
        Set<Prefix> allPortsClients = new TreeSet<>();
        Map<PortRange, Set<Prefix>> clientsByPorts = new TreeMap<>(Comparator.comparing(PortRange::protocol)
                .thenComparingInt(PortRange::first)
                .thenComparingInt(PortRange::last));
        for (FilterRule rule : rules) {
            if (rule.ports() == null) {
                allPortsClients.addAll(rule.from());
            } else {
                rule.ports()
                        .forEach(ports -> clientsByPorts
                                .computeIfAbsent(ports, key -> new TreeSet<>())
                                .addAll(rule.from()));
            }
        }
        Chain chain = table.newChain("ports").add(client(allPortsClients), "accept");
        for (Protocol protocol : Protocol.values()) {
            List<PortRange> ranges = clientsByPorts.keySet().stream()
                    .filter(ports -> ports.protocol() == protocol)
                    .toList();
            Set<PortRange> overlapping = overlapping(ranges);
            List<String> entries = new ArrayList<>();
            for (PortRange ports : ranges) {
                Set<Prefix> clients = clientsByPorts.getOrDefault(ports, Set.of());
                if (ranges.size() == 1 || overlapping.contains(ports)) {
                    chain.add(ports(ports), client(clients), "accept");
                } else {
                    entries.add(
                            range(ports) + " : jump " + acceptClients(clients).name());
                }
            }
            addVerdictMap(chain, protocol.text() + " " + direction.serverPort, entries);
        }
        return chain;
    }

    private Chain acceptClients(Set<Prefix> clients) {
        return chainsByClients.computeIfAbsent(
                clients, key -> table.newChain("clients").add(client(key), "accept"));
    }

    private static void addVerdictMap(Chain chain, String key, List<String> entries) {
        if (!entries.isEmpty()) {
            chain.add(key + " vmap " + set(entries));
        }
    }

    private Match client(Collection<Prefix> prefixes) {
        return table.in(direction.client, prefixes);
    }

    private Match server(Collection<Prefix> prefixes) {
        return table.in(direction.server, prefixes);
    }

    private Match ports(PortRange ports) {
        if (ports.protocol() == Protocol.ICMP) {
            return v4 -> v4 ? "meta l4proto icmp" : "meta l4proto ipv6-icmp";
        }
        return v4 -> ports.protocol().text() + " " + direction.serverPort + " " + range(ports);
    }

    /** Returns the port ranges that overlap another range. The input must be sorted by first port. */
    private static Set<PortRange> overlapping(List<PortRange> sorted) {
        Set<PortRange> overlapping = new HashSet<>();
        PortRange widest = null;
        for (PortRange ports : sorted) {
            if (widest != null && ports.first() <= widest.last()) {
                overlapping.add(widest);
                overlapping.add(ports);
            }
            widest = widest == null || ports.last() > widest.last() ? ports : widest;
        }
        return overlapping;
    }

    private static String range(PortRange ports) {
        return ports.first() == ports.last() ? "" + ports.first() : ports.first() + "-" + ports.last();
    }
}
