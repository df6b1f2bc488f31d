package io.wgfabric.agent.firewall;

import static io.wgfabric.agent.firewall.NftablesTable.family;
import static io.wgfabric.agent.firewall.NftablesTable.header;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Records the packets that the packet filter drops, and reads the records back from nftables. Thread-safe. */
public final class DropStatistics {
    /** The maximum number of denied connections that are recorded per address family. */
    private static final int MAX_DENIED = 128;

    private static final Pattern COUNTER = Pattern.compile("counter (\\w+) \\{\\s*packets (\\d+)");
    private static final Pattern DENIED = Pattern.compile("([0-9a-f.:]+) \\. ([0-9a-f.:]+) \\. (6|17) \\. (\\d+)");

    private final NftablesFirewall firewall;
    private final String table;
    private final Map<DropReason, Long> totals = new EnumMap<>(DropReason.class);
    private final Map<DropReason, Long> lastRead = new EnumMap<>(DropReason.class);

    /** Whether {@link #totals} has been called. Otherwise new rules need not wait for the old counters to be read. */
    private boolean isObserved;

    /** A TCP or UDP connection that the access policy has denied. */
    public record DeniedConnection(Address from, Address to, PortRange port) {}

    DropStatistics(NftablesFirewall firewall, String table) {
        this.firewall = firewall;
        this.table = table;
    }

    /** Adds the chain that counts and drops packets for each {@link DropReason}. */
    static void addDropChains(NftablesTable table) {
        for (boolean v4 : new boolean[] {true, false}) {
            table.declare(
                    "set denied_%1$s { type %1$s_addr . %1$s_addr . inet_proto . inet_service;".formatted(family(v4))
                            + " flags dynamic, timeout; timeout 10m; size " + MAX_DENIED + "; }");
            table.chain(DropReason.POLICY.chain())
                    .add("ct direction original meta l4proto { tcp, udp } update @denied_" + family(v4)
                            + " { %1$s saddr . %1$s daddr . meta l4proto . th dport }".formatted(header(v4)));
        }
        for (DropReason reason : DropReason.values()) {
            table.declare("counter " + reason.chain() + " { packets 0 bytes 0; }");
            table.chain(reason.chain()).add("counter name " + reason.chain() + " drop");
        }
    }

    /** Returns the number of packets dropped since the first call or earlier. Empty without a filter. */
    public synchronized Map<DropReason, Long> totals() {
        isObserved = true;
        Map<String, Long> counters = COUNTER.matcher(firewall.list("counters table inet " + table))
                .results()
                .collect(Collectors.toMap(match -> match.group(1), match -> Long.parseLong(match.group(2))));
        for (DropReason reason : DropReason.values()) {
            Long count = counters.get(reason.chain());
            if (count != null) {
                long previous = lastRead.getOrDefault(reason, 0L);
                // A counter restarts at zero if another program has flushed the ruleset.
                totals.merge(reason, count >= previous ? count - previous : count, Long::sum);
                lastRead.put(reason, count);
            }
        }
        return new EnumMap<>(totals);
    }

    /** Runs an action that replaces the table and returns its error, without losing the counts so far. */
    synchronized String preserveAcross(Supplier<String> replacement) {
        if (isObserved) {
            var unused = totals();
        }
        String error = replacement.get();
        if (error.isEmpty()) {
            lastRead.clear();
        }
        return error;
    }

    /** Returns the connections denied in the last ten minutes, or since the rules changed if that is more recent. */
    public List<DeniedConnection> recentlyDenied() {
        return Stream.of(true, false)
                .flatMap(v4 -> DENIED.matcher(firewall.list("set inet " + table + " denied_" + family(v4)))
                        .results())
                .filter(match -> !match.group(4).equals("0"))
                .map(match -> new DeniedConnection(
                        Address.parse(match.group(1)),
                        Address.parse(match.group(2)),
                        PortRange.parse((match.group(3).equals("6") ? "tcp/" : "udp/") + match.group(4))))
                .sorted(Comparator.comparing(DeniedConnection::from).thenComparing(DeniedConnection::toString))
                .toList();
    }
}
