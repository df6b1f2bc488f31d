package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.family;
import static io.wgfabric.agent.internal.firewall.NftablesTable.header;

import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Records the packets that the packet filter drops, and reads the records back from nftables. Thread-safe. */
public final class DropStatistics {
    static final String REJECT_CHAIN = "reject_policy";

    /** The maximum number of denied connections that are recorded per address family. */
    private static final int MAX_DENIED = 128;

    private static final Map<String, String> PROTOCOLS = Map.of("6", "tcp", "17", "udp");

    private final NftablesFirewall firewall;
    private final String table;
    private final Map<DropReason, Long> totals = new EnumMap<>(DropReason.class);
    private final Map<DropReason, Long> lastRead = new EnumMap<>(DropReason.class);

    /** A TCP or UDP connection that the access policy has denied. */
    public record DeniedConnection(Address from, Address to, PortRange port) {}

    DropStatistics(NftablesFirewall firewall, String table) {
        this.firewall = firewall;
        this.table = table;
    }

    /** Adds the chain that counts and drops packets for each {@link DropReason}. */
    static void addDropChains(NftablesTable table) {
        for (boolean v4 : new boolean[] {true, false}) {
            String address = family(v4) + "_addr";
            table.declare(
                    "set",
                    "denied_" + family(v4),
                    "type " + address + " . " + address + " . inet_proto . inet_service;"
                            + " flags dynamic, timeout; timeout 10m; gc-interval 30s; size " + MAX_DENIED + ";");
        }
        recordDenied(table.chain(DropReason.POLICY.chain()));
        for (DropReason reason : DropReason.values()) {
            table.declare("counter", reason.chain(), "packets 0 bytes 0;");
            table.chain(reason.chain()).add("counter name " + reason.chain() + " drop");
        }
    }

    /** Adds the chain that counts a denied packet, and responds with an ICMP error. */
    static void addRejectChain(NftablesTable table) {
        NftablesTable.Chain chain = table.chain(REJECT_CHAIN);
        recordDenied(chain);
        chain.add("counter name " + DropReason.POLICY.chain() + " reject with icmpx type admin-prohibited");
    }

    private static void recordDenied(NftablesTable.Chain chain) {
        for (boolean v4 : new boolean[] {true, false}) {
            chain.add("ct direction original meta l4proto { tcp, udp } update @denied_" + family(v4) + " { "
                    + header(v4) + " saddr . " + header(v4) + " daddr . meta l4proto . th dport }");
        }
    }

    /** Returns the number of dropped packets. Empty without a filter. */
    public synchronized Map<DropReason, Long> totals() {
        Map<String, Long> counters =
                firewall.list("counters table inet " + table).counters();
        for (DropReason reason : DropReason.values()) {
            Long count = counters.get(reason.chain());
            if (count != null) {
                long previous = lastRead.getOrDefault(reason, 0L);
                // A counter restarts at zero if the table is replaced, as after a flush by another program.
                totals.merge(reason, count >= previous ? count - previous : count, Long::sum);
                lastRead.put(reason, count);
            }
        }
        return new EnumMap<>(totals);
    }

    /** Returns the connections denied in the last ten minutes, or since the rules changed if that is more recent. */
    public List<DeniedConnection> recentlyDenied() {
        return Stream.of(true, false)
                .flatMap(v4 -> firewall.list("set inet " + table + " denied_" + family(v4))
                        .objects("set"))
                .flatMap(set -> NftablesListing.elements(set, DropStatistics::parseDenied).stream())
                .sorted(Comparator.comparing(DeniedConnection::from).thenComparing(DeniedConnection::toString))
                .toList();
    }

    private static @Nullable DeniedConnection parseDenied(NftablesListing.Element element) {
        List<String> fields = element.fields();
        String protocol = fields.size() == 4 ? PROTOCOLS.get(fields.get(2)) : null;
        return protocol == null || fields.get(3).equals("0")
                ? null
                : new DeniedConnection(
                        Address.parse(fields.get(0)),
                        Address.parse(fields.get(1)),
                        PortRange.parse(protocol + "/" + fields.get(3)));
    }
}
