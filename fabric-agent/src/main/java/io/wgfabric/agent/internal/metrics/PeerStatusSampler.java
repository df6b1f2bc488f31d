package io.wgfabric.agent.internal.metrics;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the tunnel reports for each heartbeat. If they do not all fit, it sends consecutive ranges that overlap, so
 * that a manager can infer which tunnels have gone idle; see {@link Heartbeat#tunnels}. Not thread-safe.
 */
public final class PeerStatusSampler {
    private List<TunnelStatus> previous = List.of();

    /** The number of reports to send until the managers know the latest change. */
    private int remaining;

    private @Nullable NodeId lastSent;

    /** Returns the reports for the next heartbeat, given all of them in the order of peer IDs. */
    public List<TunnelStatus> next(List<TunnelStatus> all) {
        remaining = Math.max(0, (hasChanged(all) ? all.size() : remaining) - (Heartbeat.MAX_TUNNELS - 1));
        previous = all;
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

    /** Returns whether the paths in all of these reports have been sent. Handshake ages do not count. */
    public boolean hasReported(List<TunnelStatus> all) {
        return remaining == 0 && !hasChanged(all);
    }

    private boolean hasChanged(List<TunnelStatus> all) {
        return all.size() != previous.size()
                || IntStream.range(0, all.size())
                        .anyMatch(i -> !withoutAge(all.get(i)).equals(withoutAge(previous.get(i))));
    }

    private static TunnelStatus withoutAge(TunnelStatus report) {
        return report.handshakeSeconds() == null
                ? report
                : TunnelStatus.direct(report.peer(), 0L).withMtu(report.mtu());
    }
}
