package io.wgfabric.agent.internal.flows;

import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.wire.FlowReport;
import io.wgfabric.protocol.internal.wire.FlowReport.Entry;
import io.wgfabric.protocol.internal.wire.FlowReport.Host;
import io.wgfabric.protocol.internal.wire.FlowReport.Overflow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The flow reports that no manager has acknowledged yet. When it is full, it drops those of the busiest senders first,
 * so that a port scan displaces only itself. The next report says how much was dropped. Thread-safe.
 */
final class FlowReportQueue {
    /** The limit excludes the latest window, which has had no time to be sent. */
    static final int MAX_ENTRIES = 8_192;

    /** A report with more sources than this would free too little room as a list of overflows. */
    private static final int MAX_SUMMARY_SOURCES = 10;

    /** The flows that are weighed together. A router can choose any source address in its subnets. */
    private record Sender(Prefix origin, boolean allowed) {}

    /** @param weight the number of flows that its least busy sender has in the window */
    record Pending(
            RequestId id,
            long startNanos,
            long endNanos,
            StateVersion netmap,
            List<Entry> entries,
            List<Overflow> overflows,
            long dropped,
            long weight) {
        FlowReport toReport(long nowNanos) {
            return new FlowReport(
                    id,
                    TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos),
                    TimeUnit.NANOSECONDS.toMillis(nowNanos - endNanos),
                    netmap,
                    entries,
                    overflows,
                    dropped);
        }

        private int size() {
            return 1 + entries.size() + overflows.size();
        }
    }

    private final List<Pending> reports = new ArrayList<>();
    private int size;
    private long dropped;

    /** Splits a window into reports. */
    synchronized void add(FlowRecorder.Window window, Netmap netmap, long startNanos, long endNanos) {
        while (size > MAX_ENTRIES) {
            shrink(Collections.max(reports, Comparator.comparingLong(Pending::weight)));
        }
        Function<Address, Host> hosts = hostsOf(window, netmap);
        Function<Address, Prefix> origins = originsOf(netmap);
        Map<Sender, Long> flowsBySender = window.flows().stream()
                .collect(Collectors.groupingBy(
                        flow -> new Sender(origins.apply(flow.source()), flow.allowed()), Collectors.counting()));
        ToLongFunction<Entry> weight = entry -> flowsBySender.getOrDefault(
                new Sender(origins.apply(entry.source().address()), entry.allowed()), 0L);
        List<Entry> entries = window.flows().stream()
                .map(flow -> new Entry(
                        hosts.apply(flow.source()),
                        hosts.apply(flow.destination()),
                        flow.protocol(),
                        flow.port(),
                        flow.allowed(),
                        flow.connections()))
                .sorted(Comparator.comparingLong(weight)
                        .thenComparing(entry -> entry.source().address()))
                .toList();
        List<Overflow> overflows = window.overflows().entrySet().stream()
                .map(source -> new Overflow(hosts.apply(source.getKey()), source.getValue()))
                .toList();
        // A busy source must not take up room in the reports that are dropped last.
        int quiet = (int) entries.stream()
                .filter(entry -> weight.applyAsLong(entry) < FlowReport.MAX_ENTRIES)
                .count();
        dropped += window.lost();
        while (dropped > 0 || !entries.isEmpty() || !overflows.isEmpty()) {
            List<Entry> someEntries = head(quiet > 0 ? entries.subList(0, quiet) : entries);
            List<Overflow> someOverflows = entries.isEmpty() ? head(overflows) : List.of();
            var report = new Pending(
                    new RequestId(UUID.randomUUID().toString()),
                    startNanos,
                    endNanos,
                    netmap.stateVersion(),
                    someEntries,
                    someOverflows,
                    Math.min(dropped, FlowReport.MAX_VALUE),
                    someEntries.stream().mapToLong(weight).min().orElse(someOverflows.size()));
            reports.add(report);
            size += report.size();
            dropped = 0;
            quiet -= someEntries.size();
            entries = entries.subList(someEntries.size(), entries.size());
            overflows = overflows.subList(someOverflows.size(), overflows.size());
        }
    }

    /** Reduces the report of a few busy sources to their numbers of connections. Drops any other report. */
    private void shrink(Pending report) {
        Map<Host, Long> counts = report.entries().stream()
                .collect(Collectors.toMap(Entry::source, entry -> Math.max(1, entry.connections()), Long::sum));
        if (report.weight() < FlowReport.MAX_ENTRIES || counts.isEmpty() || counts.size() > MAX_SUMMARY_SOURCES) {
            drop(report);
            return;
        }
        var summary = new Pending(
                report.id(),
                report.startNanos(),
                report.endNanos(),
                report.netmap(),
                List.of(),
                counts.entrySet().stream()
                        .map(count -> new Overflow(count.getKey(), count.getValue()))
                        .toList(),
                report.dropped(),
                FlowReport.MAX_ENTRIES - 1);
        reports.set(reports.indexOf(report), summary);
        size += summary.size() - report.size();
    }

    /** Maps a node's address to itself, and any other to its most specific subnet, or else to the default route. */
    private static Function<Address, Prefix> originsOf(Netmap netmap) {
        List<Prefix> subnets = Stream.concat(
                        netmap.members().stream().flatMap(member -> member.subnetRoutes().stream()),
                        netmap.routesOfUnlistedNodes().stream())
                .toList();
        Map<Address, Prefix> origins = new HashMap<>();
        Function<Address, Prefix> find = address -> netmap.pools().stream().anyMatch(pool -> pool.contains(address))
                ? address.toPrefix()
                : subnets.stream()
                        .filter(subnet -> subnet.contains(address))
                        .max(Comparator.comparingInt(Prefix::length))
                        .orElse(Prefix.of(address, 0));
        return address -> origins.computeIfAbsent(address, find);
    }

    private static <T> List<T> head(List<T> list) {
        return List.copyOf(list.subList(0, Math.min(list.size(), FlowReport.MAX_ENTRIES)));
    }

    private static Function<Address, Host> hostsOf(FlowRecorder.Window window, Netmap netmap) {
        Set<Address> used = new HashSet<>(window.overflows().keySet());
        window.flows().forEach(flow -> Collections.addAll(used, flow.source(), flow.destination()));
        Map<Address, Host> hosts = new HashMap<>();
        for (Netmap.Member member : netmap.members()) {
            for (Address address : member.addresses()) {
                if (used.contains(address)) {
                    hosts.put(address, new Host(address, member.id(), member.name()));
                }
            }
        }
        return address -> hosts.computeIfAbsent(address, key -> new Host(key, null, null));
    }

    synchronized @Nullable Pending oldest() {
        return reports.isEmpty() ? null : reports.get(0);
    }

    synchronized void remove(Pending report) {
        size -= reports.remove(report) ? report.size() : 0;
    }

    /** Removes a report, and counts its connections as dropped. */
    synchronized void drop(Pending report) {
        if (reports.remove(report)) {
            size -= report.size();
            dropped += report.dropped()
                    + report.entries().stream()
                            .mapToLong(entry -> Math.max(1, entry.connections()))
                            .sum()
                    + report.overflows().stream()
                            .mapToLong(Overflow::connections)
                            .sum();
        }
    }

    /** Returns whether there is neither a report nor a loss to send. */
    synchronized boolean isEmpty() {
        return reports.isEmpty() && dropped == 0;
    }

    synchronized void clear() {
        reports.clear();
        size = 0;
        dropped = 0;
    }
}
