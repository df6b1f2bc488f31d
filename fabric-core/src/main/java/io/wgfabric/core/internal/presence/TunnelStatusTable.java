package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Stores the latest reported status of the tunnels that are not idle. A heartbeat may update only some. Thread-safe. */
final class TunnelStatusTable {
    /** The most reports that are stored, which limits the table to about 40 MB. */
    static final int MAX_REPORTS = 200_000;

    /** Beyond half of the capacity, a node gets only this many reports, so that a few nodes cannot fill the table. */
    static final int GUARANTEED_REPORTS = 10;

    /** The grace period for an overdue report. The old status is then discarded. */
    private static final Duration STALE_MARGIN = Duration.ofSeconds(30);

    /** The lifetime of a WireGuard session (REJECT_AFTER_TIME). An older handshake does not count. */
    private static final int SESSION_SECONDS = 180;

    private record Report(Instant at, TunnelStatus status) {
        TunnelStatus asOf(Instant now) {
            if (status.via() != null) {
                return new TunnelStatus(status.peer(), null, status.via(), status.transport(), status.mtu());
            }
            Long age = status.handshakeSeconds();
            Long current = age == null || age > SESSION_SECONDS
                    ? null
                    : (Long) Math.max(0, age + Duration.between(at, now).toSeconds());
            return TunnelStatus.direct(status.peer(), current).withMtu(status.mtu());
        }
    }

    /** One node's reports. */
    private static final class Row {
        final SortedMap<NodeId, Report> byPeer = new TreeMap<>();
        Instant updatedAt = Instant.MIN;
    }

    private final Map<NodeId, Row> rows = new HashMap<>();
    private int size;

    /**
     * Stores the reports in a node's heartbeat. Tunnels that {@link Heartbeat#tunnels} would have listed have gone idle, and
     * are removed. Unknown peers are ignored, so that a sender cannot fill the table.
     */
    synchronized void replace(
            NodeId node, Instant at, Lease lease, List<TunnelStatus> reports, Predicate<NodeId> isKnown) {
        Row row = rows.computeIfAbsent(node, key -> new Row());
        if (at.isBefore(row.updatedAt)) {
            return;
        }
        row.updatedAt = at;
        // Each of the other reports should have been sent again twice by now.
        long heartbeats = 1L + row.byPeer.size() / (Heartbeat.MAX_TUNNELS - 1);
        Instant stale = at.minus(STALE_MARGIN).minus(lease.renewEvery().multipliedBy(2 * heartbeats));
        remove(
                row,
                report -> report.at().isBefore(stale)
                        || covers(reports, report.status().peer()));
        for (TunnelStatus status : reports) {
            int capacity = row.byPeer.size() < GUARANTEED_REPORTS ? MAX_REPORTS : MAX_REPORTS / 2;
            if (size < capacity
                    && namesOnly(status, isKnown)
                    && row.byPeer.put(status.peer(), new Report(at, status)) == null) {
                size++;
            }
        }
    }

    /** Removes the reports of a node whose tunnels have all gone idle. */
    synchronized void clear(NodeId node, Instant at) {
        if (rows.containsKey(node)) {
            replace(node, at, Lease.INITIAL, List.of(), peer -> true);
        }
    }

    private static boolean namesOnly(TunnelStatus status, Predicate<NodeId> nodes) {
        return nodes.test(status.peer()) && (status.via() == null || nodes.test(status.via()));
    }

    private void remove(Row row, Predicate<Report> filter) {
        size -= row.byPeer.size();
        row.byPeer.values().removeIf(filter);
        size += row.byPeer.size();
    }

    private static boolean covers(List<TunnelStatus> reports, NodeId peer) {
        if (reports.size() < Heartbeat.MAX_TUNNELS) {
            return true;
        }
        NodeId first = reports.get(0).peer();
        NodeId last = reports.get(reports.size() - 1).peer();
        boolean fromFirst = first.compareTo(peer) <= 0;
        boolean upToLast = peer.compareTo(last) <= 0;
        return first.compareTo(last) <= 0 ? fromFirst && upToLast : fromFirst || upToLast;
    }

    /** Returns a node's reports, sorted by peer ID. Handshake ages are relative to {@code at}. */
    synchronized List<TunnelStatus> reportsOf(NodeId node, Instant at) {
        return Stream.ofNullable(rows.get(node))
                .flatMap(row -> row.byPeer.values().stream())
                .map(report -> report.asOf(at))
                .toList();
    }

    /** Removes the reports of and about nodes that have left the cluster. */
    synchronized void removeAll(Set<NodeId> departed) {
        rows.forEach((node, row) -> remove(
                row,
                report -> departed.contains(node) || !namesOnly(report.status(), Predicate.not(departed::contains))));
        rows.keySet().removeAll(departed);
    }
}
