package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the latest reported status of every node's tunnels. Each heartbeat updates only some of them. The size is
 * quadratic in the node count, so nodes are mapped to indexes and each pair takes 18 bytes. Thread-safe.
 */
final class TunnelStatusTable {
    /** The most nodes whose tunnel reports are stored, which limits the table to 41 MB. */
    static final int MAX_NODES = 1_500;

    /** The grace period for an overdue tunnel status report, in seconds. The old status is then discarded. */
    private static final int STALE_MARGIN_SECONDS = 30;

    /** The lifetime of a WireGuard session (REJECT_AFTER_TIME). An older handshake does not count. */
    private static final int SESSION_SECONDS = 180;

    private static final int NONE = Integer.MIN_VALUE;

    /** One node's tunnel status reports, indexed by peer. Times are in seconds since the table was created. */
    private static final class Row {
        private int[] reportedAt = {};
        private int[] handshake = {};
        private int[] via = {};
        private short[] mtu = {};
        private TunnelStatus.@Nullable Transport[] transport = {};
        private int lastReportAt = NONE;

        void ensureCapacity(int index) {
            int oldSize = reportedAt.length;
            if (index >= oldSize) {
                int size = Math.min(MAX_NODES, Math.max(index + 1, 2 * oldSize));
                reportedAt = Arrays.copyOf(reportedAt, size);
                handshake = Arrays.copyOf(handshake, size);
                via = Arrays.copyOf(via, size);
                mtu = Arrays.copyOf(mtu, size);
                transport = Arrays.copyOf(transport, size);
                Arrays.fill(reportedAt, oldSize, size, NONE);
            }
        }

        /**
         * Returns the time before which this node's tunnel reports count as stale. They should have been resent
         * twice by now.
         */
        long staleBefore(Timing timing) {
            long pairs = Arrays.stream(reportedAt).filter(at -> at != NONE).count();
            long heartbeats = 1 + pairs / (Heartbeat.MAX_TUNNELS - 1);
            return (long) lastReportAt
                    - STALE_MARGIN_SECONDS
                    - 2 * heartbeats * timing.activeHeartbeatInterval().toSeconds();
        }

        void clear(int index) {
            for (int i = 0; i < reportedAt.length; i++) {
                if (i == index || via[i] == index) {
                    reportedAt[i] = NONE;
                }
            }
        }
    }

    private final Instant origin;
    private final Timing timing;
    private final Map<NodeId, Integer> indexes = new HashMap<>();
    private final List<@Nullable NodeId> nodes = new ArrayList<>();
    private final List<Row> rows = new ArrayList<>();

    TunnelStatusTable(Instant origin, Timing timing) {
        this.timing = timing;
        this.origin = origin;
    }

    /** Stores a node's tunnel reports. Unknown peers are ignored, so that a sender cannot fill the table. */
    synchronized void record(NodeId node, Instant at, List<TunnelStatus> reports, Predicate<NodeId> isKnown) {
        int index = indexOf(node);
        if (index == NONE) {
            return;
        }
        Row row = rows.get(index);
        int now = seconds(at);
        row.lastReportAt = Math.max(row.lastReportAt, now);
        for (TunnelStatus report : reports) {
            NodeId via = report.via();
            boolean valid = isKnown.test(report.peer()) && (via == null || isKnown.test(via));
            int other = valid ? indexOf(report.peer()) : NONE;
            int relay = valid && via != null ? indexOf(via) : NONE;
            if (other == NONE || (via != null && relay == NONE)) {
                continue;
            }
            row.ensureCapacity(other);
            if (row.reportedAt[other] <= now) {
                Long ageSeconds = report.handshakeSeconds();
                row.reportedAt[other] = now;
                row.handshake[other] =
                        ageSeconds == null || ageSeconds > SESSION_SECONDS ? NONE : (int) (now - ageSeconds);
                row.via[other] = relay;
                row.mtu[other] = (short) report.mtu();
                row.transport[other] = report.transport();
            }
        }
    }

    /**
     * Stores the reports in a node's heartbeat. Tunnels that {@link Heartbeat#tunnels} would have listed have
     * gone idle, and are removed.
     */
    synchronized void replace(NodeId node, Instant at, List<TunnelStatus> reports, Predicate<NodeId> isKnown) {
        int index = indexOf(node);
        if (index == NONE || seconds(at) < rows.get(index).lastReportAt) {
            return;
        }
        int[] reportedAt = rows.get(index).reportedAt;
        for (int other = 0; other < reportedAt.length; other++) {
            NodeId peer = reportedAt[other] == NONE ? null : nodes.get(other);
            if (peer != null && covers(reports, peer)) {
                reportedAt[other] = NONE;
            }
        }
        record(node, at, reports, isKnown);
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

    /** Returns a node's tunnel status reports, sorted by peer ID. Handshake ages are relative to {@code at}. */
    synchronized List<TunnelStatus> reportsOf(NodeId node, Instant at) {
        Integer index = indexes.get(node);
        if (index == null) {
            return List.of();
        }
        Row row = rows.get(index);
        long cutoff = row.staleBefore(timing);
        long now = seconds(at);
        List<TunnelStatus> reports = new ArrayList<>();
        for (int other = 0; other < row.reportedAt.length; other++) {
            NodeId peer = row.reportedAt[other] != NONE && row.reportedAt[other] >= cutoff ? nodes.get(other) : null;
            if (peer == null) {
                continue;
            }
            NodeId via = row.via[other] == NONE ? null : nodes.get(row.via[other]);
            Long ageSeconds = row.handshake[other] == NONE ? null : Math.max(0, now - row.handshake[other]);
            reports.add(
                    via != null
                            ? new TunnelStatus(peer, null, via, row.transport[other], row.mtu[other])
                            : TunnelStatus.direct(peer, ageSeconds).withMtu(row.mtu[other]));
        }
        reports.sort(Comparator.comparing(TunnelStatus::peer));
        return reports;
    }

    /** Removes nodes that are no longer members, and all reports about them. */
    synchronized void retain(Predicate<NodeId> isMember) {
        for (int index = 0; index < nodes.size(); index++) {
            NodeId node = nodes.get(index);
            if (node != null && !isMember.test(node)) {
                indexes.remove(node);
                nodes.set(index, null);
                rows.set(index, new Row());
                for (Row row : rows) {
                    row.clear(index);
                }
            }
        }
    }

    private int indexOf(NodeId node) {
        Integer index = indexes.get(node);
        if (index != null) {
            return index;
        }
        int free = nodes.indexOf(null);
        if (free < 0 && nodes.size() == MAX_NODES) {
            return NONE;
        }
        if (free < 0) {
            free = nodes.size();
            nodes.add(node);
            rows.add(new Row());
        } else {
            nodes.set(free, node);
        }
        indexes.put(node, free);
        return free;
    }

    private int seconds(Instant at) {
        return (int) Duration.between(origin, at).toSeconds();
    }
}
