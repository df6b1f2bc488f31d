package io.wgfabric.agent.internal.metrics;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the tunnel reports for each heartbeat. If they do not all fit, it sends consecutive ranges that overlap, so
 * that a manager can infer which tunnels have gone idle; see {@link Heartbeat#tunnels}. Not thread-safe.
 */
public final class PeerStatusSampler {

    private @Nullable NodeId lastSent;

    /** Returns the reports for the next heartbeat, given all of them in the order of peer IDs. */
    public List<TunnelStatus> next(List<TunnelStatus> all) {
        if (all.size() < Heartbeat.MAX_TUNNELS) {
            return all;
        }
        NodeId cursor = lastSent;
        long sent = all.stream()
                .filter(report -> cursor != null && report.peer().compareTo(cursor) <= 0)
                .count();
        List<TunnelStatus> rotated = new ArrayList<>(all);
        Collections.rotate(rotated, 1 - (int) sent);
        lastSent = rotated.get(Heartbeat.MAX_TUNNELS - 1).peer();
        return List.copyOf(rotated.subList(0, Heartbeat.MAX_TUNNELS));
    }
}
