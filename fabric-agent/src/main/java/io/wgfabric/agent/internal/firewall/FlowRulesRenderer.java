package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.family;
import static io.wgfabric.agent.internal.firewall.NftablesTable.header;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.flows.FlowRecorder;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the rules that record flows, as an extension of the packet filter's table. They change no verdict.
 *
 * <p>A window is recorded in a <em>buffer</em>: a group of sets, and the chains that fill them. Their names end with the
 * buffer's ID. For each verdict and address family, a buffer has these sets:
 *
 * <ul>
 *   <li>{@code seen} has the flows, and {@code counts} their new connections. They are separate because a lookup would
 *       increment a counter.
 *   <li>{@code nodes} and {@code hosts} have what is left of each source's share, inside and outside the pools.
 *   <li>{@code routed} has what is left of the limit for all sources outside the pools.
 *   <li>{@code subnets}, one for each prefix length, has what is left of each subnet's reserve.
 *   <li>{@code exceeded} has the sources that have needed more, and {@code overflow} their new connections.
 * </ul>
 */
final class FlowRulesRenderer {
    /** The chain that makes {@code nft monitor} print a line when a window gets its first flow. */
    private static final String ANNOUNCE_CHAIN = "flows_announce";

    /** The hook priority after the packet filter, its process-owned copy and the host's usual firewall. */
    private static final int AFTER_FILTERS = 120;

    static final int MAX_FLOWS = 12_000;
    static final int MAX_SOURCES = 6_000;

    /** The flows that a window accepts from outside the pools, where a router can choose any source address. */
    private static final int MAX_SUBNET_FLOWS = 2_000;

    /** The further flows that are divided among the approved subnets, so that no router can use up another's. */
    private static final int RESERVED_SUBNET_FLOWS = 1_000;

    /** The number of denied connections whose retransmissions are recognized. Connection tracking keeps none. */
    private static final int MAX_ATTEMPTS = 3_000;

    private static final String HAS_PORTS = "meta l4proto { tcp, udp } ";
    private static final List<Boolean> FAMILIES = List.of(true, false);
    private static final List<String> VERDICTS = List.of("allowed", "denied");

    /** Where a packet is recorded. Inbound, it has passed destination NAT, which the policy does not see. */
    private enum Point {
        INBOUND("allowed", "ct original ", "ct original proto-dst"),
        OUTBOUND("allowed", "", "th dport"),
        DENIED("denied", "", "th dport");

        final String verdict;
        final String tuple;
        final String port;

        Point(String verdict, String tuple, String port) {
            this.verdict = verdict;
            this.tuple = tuple;
            this.port = port;
        }

        String chain() {
            return "flows_" + name().toLowerCase(Locale.ROOT);
        }
    }

    private final NftablesTable table;
    private final PacketFilter.Config config;
    private final long buffer;

    private FlowRulesRenderer(NftablesTable table, PacketFilter.Config config, long buffer) {
        this.table = table;
        this.config = config;
        this.buffer = buffer;
    }

    /**
     * Renders everything except the {@linkplain #renderWindow choice of a buffer}.
     *
     * @param usable the buffers that a window can use
     * @param unread further buffers whose sets must remain, so that they can be read
     */
    static NftablesRuleset renderBuffers(
            String interfaceName, PacketFilter.Config config, Collection<Long> usable, Collection<Long> unread) {
        var table = new NftablesTable();
        unread.forEach(id -> new FlowRulesRenderer(table, config, id).declare());
        addHooks(table, interfaceName, config);
        skipClusterTraffic(table, Point.INBOUND, config);
        skipClusterTraffic(table, Point.OUTBOUND, config);
        for (long id : usable) {
            var renderer = new FlowRulesRenderer(table, config, id);
            renderer.declare();
            Stream.of(Point.values()).forEach(renderer::addDispatch);
        }
        return table.build();
    }

    /** Adds the few rules that direct a window's packets to a buffer. Installing them empties that buffer. */
    static NftablesRuleset renderWindow(NftablesRuleset buffers, long buffer, long startMillis) {
        var table = new NftablesTable();
        for (Point point : Point.values()) {
            table.chain(point.chain()).add("goto " + point.chain() + "_" + buffer);
        }
        // The comment makes each window replace the rule, which resets its limit.
        table.chain(ANNOUNCE_CHAIN)
                .add(limit(1) + " meta nftrace set 1 goto flows_announced comment \"buffer " + buffer + " since "
                        + startMillis + '"');
        table.chain("flows_announced").add("meta nftrace set 0");
        return buffers.extendedBy(table.build()).withActiveSets("_" + buffer);
    }

    /** Returns the type and name of each object that has a buffer's results, such as {@code counter lost_1}. */
    static List<String> results(long buffer) {
        List<String> objects = new ArrayList<>(List.of("counter lost_" + buffer));
        for (boolean v4 : FAMILIES) {
            for (String verdict : VERDICTS) {
                Stream.of("seen", "counts", "exceeded", "overflow")
                        .forEach(set -> objects.add("set " + set + suffix(verdict, v4, buffer)));
            }
        }
        return objects;
    }

    private void declare() {
        table.declare("counter", "lost_" + buffer, "packets 0 bytes 0;");
        for (boolean v4 : FAMILIES) {
            String address = family(v4) + "_addr";
            String flow = address + " . " + address + " . inet_proto . inet_service";
            table.declare(
                    "set",
                    "attempts_" + family(v4),
                    "type " + flow + " . inet_service; flags dynamic, timeout; timeout 2m; gc-interval 30s; size "
                            + MAX_ATTEMPTS + ";");
            for (String verdict : VERDICTS) {
                String suffix = suffix(verdict, v4, buffer);
                declareSets(flow, MAX_FLOWS, "seen" + suffix, "counts" + suffix);
                declareSets(address + " . ct_state", MAX_SOURCES, "nodes" + suffix, "hosts" + suffix);
                declareSets("nf_proto", FAMILIES.size(), "routed" + suffix);
                declareSets(address, FlowRecorder.FLOWS_PER_SOURCE, "exceeded" + suffix, "overflow" + suffix);
            }
        }
    }

    /**
     * Declares sets whose elements never expire. By default, the kernel would still scan each set for garbage every
     * second, and only a set with the flag {@code timeout} can have another interval.
     */
    private void declareSets(String type, int size, String... names) {
        for (String name : names) {
            table.declare("set", name, "type " + type + "; flags dynamic, timeout; gc-interval 1d; size " + size + ";");
        }
    }

    private static String suffix(String verdict, boolean v4, long id) {
        return "_" + verdict + "_" + family(v4) + "_" + id;
    }

    private static void addHooks(NftablesTable table, String interfaceName, PacketFilter.Config config) {
        String overlay =
                NftablesTable.set(NftablesTable.quoted(new HostResources(interfaceName).wireGuardInterfaces()));
        // The hooks see all packets of the host, so the cheapest condition comes first.
        String request = "ct direction original ";
        String inbound = "goto " + Point.INBOUND.chain();
        String denied = request + "jump " + Point.DENIED.chain();
        List<Prefix> sites = config.forwarding().sites();
        hook(table, "input")
                .add(request + "iifname " + overlay + " " + inbound)
                .add(
                        table.in("saddr", sites),
                        table.in("daddr", config.ownAddresses()),
                        request + "iifname != \"lo\" " + inbound);
        hook(table, "forward").add(request + "iifname " + overlay + " oifname != " + overlay + " " + inbound);
        String outbound = request + "oifname " + overlay;
        Chain postrouting = hook(table, "postrouting");
        table.chain(DropReason.POLICY.chain()).add(denied);
        table.chain(DropReason.UNROUTED.chain()).add("iifname " + overlay + " " + denied);
        table.chain(DropStatistics.REJECT_CHAIN).add(denied);
        if (config.forwarding().isHub()) {
            // A connection can move to a hub at any time, so only a SYN shows which of two other nodes is the client.
            List<Prefix> own = Stream.of(config.ownAddresses(), sites, config.devices())
                    .flatMap(List::stream)
                    .toList();
            table.chain("flows_relayed")
                    .add(PacketFilterRenderer.IS_SYN + "return")
                    .add("accept");
            postrouting.add(table.notIn("saddr", own), table.notIn("daddr", own), outbound + " jump flows_relayed");
        }
        postrouting.add(outbound + " goto " + Point.OUTBOUND.chain());
    }

    private static Chain hook(NftablesTable table, String hook) {
        return table.chain("flows_" + hook)
                .add("type filter hook " + hook + " priority " + AFTER_FILTERS + "; policy accept;");
    }

    private void addDispatch(Point point) {
        Chain chain = table.chain(point.chain() + "_" + buffer);
        for (boolean hasPorts : List.of(true, false)) {
            for (boolean v4 : FAMILIES) {
                // A related packet without ports is an ICMP error.
                chain.add("meta nfproto " + family(v4) + " " + (hasPorts ? HAS_PORTS : "ct state new,established ")
                        + "goto " + record(point, v4, hasPorts).name());
            }
        }
    }

    private static void skipClusterTraffic(NftablesTable table, Point point, PacketFilter.Config config) {
        Chain chain = table.chain(point.chain() + "_skip").add(table.in("daddr", config.devices()), "return");
        for (FilterRule rule : Objects.requireNonNull(config.unrecorded())) {
            List<Prefix> servers = Objects.requireNonNullElse(rule.to(), config.ownAddresses());
            NftablesTable.Match toServers =
                    point == Point.INBOUND ? table.originallyTo(servers) : table.in("daddr", servers);
            for (PortRange ports : Objects.requireNonNull(rule.ports())) {
                String match = ports.protocol() == PortRange.Protocol.ICMP
                        ? "{ icmp, ipv6-icmp }"
                        : ports.protocol().text() + " " + point.port + " " + ports.first();
                chain.add(table.in("saddr", rule.from()), toServers, "meta l4proto " + match + " accept");
            }
        }
    }

    private Chain record(Point point, boolean v4, boolean hasPorts) {
        String suffix = suffix(point.verdict, v4, buffer);
        String source = header(v4) + " saddr";
        String flow = source + " . " + point.tuple + header(v4) + " daddr . meta l4proto . "
                + (hasPorts ? point.port : "th dport & 0");
        // Without a protocol in the same rule, nft does not know the type of a tracked port.
        String protocol = hasPorts && point == Point.INBOUND ? HAS_PORTS : "";
        String isSeen = protocol + flow + " @seen" + suffix;
        // Established connections have their own share, so that a scan does not hide those that succeed.
        String takeShare = suffix + " { " + source + " . ct state " + limit(FlowRecorder.FLOWS_PER_SOURCE) + " } ";
        String takeRouted = "add @routed" + suffix + " { meta nfproto " + limit(MAX_SUBNET_FLOWS) + " } ";
        // A full set or a used-up share ends the rule before its verdict.
        String insert = protocol + "add @seen" + suffix + " { " + flow + " } return";

        Chain chain = table.chain(point.chain() + "_" + family(v4) + (hasPorts ? "_ports_" : "_") + buffer);
        Chain add = table.chain(chain.name() + "_add");
        chain.add(protocol + flow + " != @seen" + suffix + " jump " + add.name());
        if (point != Point.DENIED) {
            add.add("jump " + point.chain() + "_skip");
        }
        add.add("jump " + ANNOUNCE_CHAIN)
                .add(only(v4, table.in("saddr", config.pools())), "add @nodes" + takeShare + insert)
                .add(only(v4, table.notIn("saddr", config.pools())), "add @hosts" + takeShare + takeRouted + insert);
        addSubnetReserves(add, v4, suffix, insert);
        add.add("add @exceeded" + suffix + " { " + source + " } return");
        if (point == Point.DENIED) {
            String attempt = flow + (hasPorts ? " . th sport" : " . th sport & 0");
            String remember = "update @attempts_" + family(v4) + " { " + attempt + " }";
            chain.add(attempt + " @attempts_" + family(v4) + " " + remember + " return")
                    .add(isSeen + " " + remember);
        } else {
            add.add("ct status confirmed " + limit(1) + " counter name lost_" + buffer);
            // Nearly all packets belong to a known connection, and leave here after one lookup.
            chain.add("ct status confirmed return").add("tcp flags & syn == 0 return");
        }
        return chain.add(isSeen + " add @counts" + suffix + " { " + flow + " counter } return")
                .add("add @overflow" + suffix + " { " + source + " counter } return")
                .add("counter name lost_" + buffer);
    }

    /** Charges a flow to the most specific subnet of its source, with one rule for each prefix length. */
    private void addSubnetReserves(Chain chain, boolean v4, String suffix, String insert) {
        List<Prefix> subnets = config.overlayPrefixes().stream()
                .filter(prefix -> prefix.isV4() == v4 && !config.pools().contains(prefix))
                .toList();
        var byLength = new TreeMap<>(subnets.stream().collect(Collectors.groupingBy(Prefix::length)));
        Address ones = Address.parse(v4 ? "255.255.255.255" : "ffff:".repeat(7) + "ffff");
        List<Prefix> charged = new ArrayList<>(config.pools());
        byLength.descendingMap().forEach((length, prefixes) -> {
            String set = "subnets" + length + suffix;
            String key = header(v4) + " saddr & " + Prefix.of(ones, length).address() + " . ct state ";
            String reserve = limit(Math.max(1, RESERVED_SUBNET_FLOWS / subnets.size()));
            declareSets(family(v4) + "_addr . ct_state", MAX_SOURCES, set);
            chain.add(
                    table.in("saddr", prefixes),
                    table.notIn("saddr", charged),
                    "add @" + set + " { " + key + reserve + " } " + insert);
            charged.addAll(prefixes);
        });
    }

    private static NftablesTable.Match only(boolean v4, NftablesTable.Match match) {
        return family -> family == v4 ? match.render(v4) : null;
    }

    /** Matches this many packets. The rate matters only in a long window, as while the agent is stopped. */
    private static String limit(int packets) {
        return "limit rate 1/minute burst " + packets + " packets";
    }
}
