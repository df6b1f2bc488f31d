package io.wgfabric.agent.metrics;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.core.wire.Heartbeat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Selects the peer status reports to include in each heartbeat. This keeps heartbeats small. A heartbeat includes
 * changed peers, plus a round-robin share of all peers in case a manager missed a report. Managers extrapolate
 * handshake ages between reports. Not thread-safe.
 */
public final class PeerStatusSampler {
    /** The number of heartbeats needed to report every peer's status once. Very many peers need more. */
    static final int HEARTBEATS_PER_CYCLE = 4;

    private Map<NodeId, TunnelStatus> reported = new HashMap<>();
    private int cursor;

    /**
     * Returns the per-peer reports to include in the next heartbeat.
     *
     * @param all all reports, in a stable order
     * @param afterIdle whether heartbeats were skipped before this one, in which case it covers a full cycle
     */
    public List<TunnelStatus> next(List<TunnelStatus> all, boolean afterIdle) {
        int size = all.size();
        int from = size == 0 ? 0 : cursor % size;
        List<TunnelStatus> rotated = new ArrayList<>(all);
        Collections.rotate(rotated, -from);
        int batchSize = afterIdle ? size : (size + HEARTBEATS_PER_CYCLE - 1) / HEARTBEATS_PER_CYCLE;
        List<TunnelStatus> selected = new ArrayList<>(rotated.subList(0, batchSize));
        rotated.subList(batchSize, size).stream().filter(this::hasChanged).forEach(selected::add);
        if (selected.size() > Heartbeat.MAX_PAIRS) {
            // Too many changes to fit. Fall back to pure round-robin, so that no peer is starved.
            batchSize = Heartbeat.MAX_PAIRS;
            selected = rotated.subList(0, batchSize);
        }
        cursor = from + batchSize;
        Map<NodeId, TunnelStatus> updated = new HashMap<>();
        all.stream().filter(pair -> !hasChanged(pair)).forEach(pair -> updated.put(pair.other(), pair));
        selected.forEach(pair -> updated.put(pair.other(), pair));
        reported = updated;
        return selected;
    }

    /**
     * Returns whether a tunnel's status has changed since the last report. A new path or a new handshake counts as a
     * change.
     */
    private boolean hasChanged(TunnelStatus report) {
        TunnelStatus previous = reported.get(report.other());
        if (previous == null) {
            return true;
        }
        Long previousAge = previous.handshakeSeconds();
        Long age = report.handshakeSeconds();
        return !Objects.equals(previous.via(), report.via())
                || (previousAge == null ? age != null : age == null || age < previousAge);
    }
}
