package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.firewall.ForwardedConnection.Tuple;
import io.wgfabric.agent.internal.flows.FlowRecorder;
import io.wgfabric.agent.internal.flows.FlowRecorder.Flow;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange.Protocol;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Extends the packet filter to the connections in another program's flowtable, whose packets bypass all rules. It deletes
 * the connection tracking entries of denied connections, and lists the others for the flow log. On a host without a
 * flowtable, it does nothing. Not thread-safe, except {@link #offloadedFlows}.
 */
final class FlowtableGuard {
    private static final String CONNTRACK = "conntrack";
    private static final String MARK = PacketFilterRenderer.FORWARDED + "/" + PacketFilterRenderer.FORWARDED;
    private static final List<String> FAMILIES = List.of("ipv4", "ipv6");

    /** The end of the status {@code [OFFLOAD]} or {@code [HW_OFFLOAD]}. */
    private static final String OFFLOADED = "OFFLOAD]";

    /** The number of deletions for one address family. */
    static final int MAX_DELETIONS = 250;

    /** The number of entries that all deletions together may read, which takes seconds. Each reads all marked entries. */
    static final int MAX_SCANNED_ENTRIES = 1_000_000;

    /** A deletion fails if one of its entries expires meanwhile, so the remaining ones are listed and deleted again. */
    private static final int MAX_ATTEMPTS = 10;

    /** An installed filter. {@code loads} changes when its table was missing, so that any connection may have passed. */
    private record Filter(PacketFilter.Config config, HostInterfaces host, long loads) {}

    private final NftablesFirewall firewall;
    private final ProcessRunner runner;

    private volatile @Nullable Filter filter;
    private volatile boolean hasFlowtable;

    /** The firewall's count of changes when {@link #hasFlowtable} was read. */
    private long changeCount;

    /** Whether the denied connections have been deleted since the filter last changed. */
    private boolean isEnforced;

    FlowtableGuard(NftablesFirewall firewall) {
        this.firewall = firewall;
        runner = firewall.runner();
    }

    /**
     * Ends the forwarded connections that an installed filter denies. That includes those which are not offloaded now,
     * because a flowtable takes a connection before the filter has checked a packet for the last time.
     *
     * @return the reason why such connections may remain; empty if none do
     */
    String enforce(PacketFilter.Config config, HostInterfaces host, long loads) {
        var current = new Filter(config, host, loads);
        long changes = firewall.changeCount();
        isEnforced = isEnforced && current.equals(filter);
        if (!current.equals(filter) || changes != changeCount) {
            ProcessRunner.Result listing = NftablesListing.run(runner, "flowtables");
            if (!listing.isSuccess()) {
                return "cannot list this host's flowtables: " + listing.errorMessage();
            }
            hasFlowtable = new NftablesListing(listing.text())
                    .objects("flowtable")
                    .findAny()
                    .isPresent();
            filter = current;
            changeCount = changes;
        }
        if (!hasFlowtable || isEnforced) {
            return "";
        }
        if (ProcessRunner.locate(CONNTRACK) == null) {
            return "this host has a flowtable, but conntrack is not installed (package conntrack)";
        }
        try {
            FAMILIES.forEach(family -> deleteDenied(family, current));
        } catch (NetworkConfigException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            return "cannot end denied connections in this host's flowtable: " + e.getMessage();
        }
        isEnforced = true;
        return "";
    }

    private void deleteDenied(String family, Filter current) {
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            var deletions = new Deletions();
            list(
                    family,
                    "",
                    connection -> deletions.add(connection, connection.isAllowed(current.config(), current.host())));
            List<ProcessRunner.Result> failures = deletions.selectors().stream()
                    .map(selector -> delete(family, selector))
                    .filter(result -> !result.isSuccess())
                    .toList();
            if (failures.isEmpty()) {
                return;
            }
            if (attempt == MAX_ATTEMPTS) {
                check(failures.get(0));
            }
        }
    }

    private ProcessRunner.Result delete(String family, String selector) {
        String command = CONNTRACK + " -D -f " + family + " -m " + MARK + selector;
        // The output lists every deleted entry.
        return runner.forEachLine(List.of(command.split(" ", -1)), line -> {});
    }

    /** Selects the denied connections with as few others as the limits permit: by flow, by client, or all. */
    static final class Deletions {
        private final Set<String> flows = new HashSet<>();
        private final Set<String> clients = new HashSet<>();
        private long entries;

        void add(ForwardedConnection connection, boolean isAllowed) {
            entries++;
            if (isAllowed) {
                return;
            }
            Tuple tuple = connection.received();
            String client = " -s " + tuple.client();
            if (flows.size() <= MAX_DELETIONS) {
                flows.add(client + " -d " + tuple.server() + " -p " + tuple.protocol()
                        + (tuple.port() == 0 ? "" : " --dport " + tuple.port()));
            }
            if (clients.size() <= MAX_DELETIONS) {
                clients.add(client);
            }
        }

        /** Returns the options of each {@code conntrack -D} command, with a leading space. */
        Set<String> selectors() {
            return fits(flows) ? flows : fits(clients) ? clients : Set.of("");
        }

        private boolean fits(Set<String> selectors) {
            return selectors.size() <= MAX_DELETIONS && (selectors.size() - 1) * entries <= MAX_SCANNED_ENTRIES;
        }
    }

    boolean hasFlowtable() {
        return hasFlowtable;
    }

    /**
     * Returns the flows that have an offloaded connection, which is one that has carried traffic recently.
     *
     * @throws NetworkConfigException if the connections cannot be listed
     */
    Window offloadedFlows(PacketFilter.Config config) {
        HostInterfaces host = Objects.requireNonNull(filter).host();
        Set<Flow> flows = new HashSet<>();
        Map<Address, Integer> flowsBySource = new HashMap<>();
        Map<Address, Long> overflows = new HashMap<>();
        Consumer<Tuple> add = tuple -> {
            Address source = tuple.client();
            Flow flow = tuple.port() == 0
                    ? null
                    : new Flow(
                            source,
                            tuple.server(),
                            Protocol.valueOf(tuple.protocol().toUpperCase(Locale.ROOT)),
                            tuple.port(),
                            true,
                            0);
            if (flow != null
                    && flows.size() < FlowRulesRenderer.MAX_FLOWS
                    && flowsBySource.getOrDefault(source, 0) < FlowRecorder.FLOWS_PER_SOURCE) {
                flowsBySource.merge(source, flows.add(flow) ? 1 : 0, Integer::sum);
            } else if (!flows.contains(flow) && overflows.size() < FlowRulesRenderer.MAX_SOURCES) {
                overflows.put(source, 1L);
            }
        };
        for (String family : FAMILIES) {
            list(
                    family,
                    OFFLOADED,
                    connection -> connection.recorded(config, host).ifPresent(add));
        }
        return new Window(List.copyOf(flows), overflows, 0, null);
    }

    /** Filters the lines itself, because conntrack 1.4.7 lists nothing if it is given both a mark and a status. */
    private void list(String family, String status, Consumer<ForwardedConnection> consumer) {
        check(runner.forEachLine(List.of(CONNTRACK, "-L", "-f", family, "-m", MARK), line -> {
            if (line.contains(status)) {
                ForwardedConnection.parse(line).ifPresent(consumer);
            }
        }));
    }

    private static void check(ProcessRunner.Result result) {
        if (!result.isSuccess()) {
            throw new NetworkConfigException("conntrack failed: " + result.errorMessage());
        }
    }
}
