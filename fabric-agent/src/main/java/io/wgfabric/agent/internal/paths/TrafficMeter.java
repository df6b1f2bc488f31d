package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Turns WireGuard's byte counters for one peer into {@link PathEvent}s. The counters arrive in two ways: in a sample every
 * second while the node is busy, and with the peer's whole entry in a reconcile pass. Traffic is reported once, by whichever
 * comes first, so that a late pass does not keep a connection awake. Performs no I/O; not thread-safe.
 */
final class TrafficMeter {
    private static final PeerTraffic ZERO = new PeerTraffic(0, 0);

    /** The counters up to which traffic has been reported. */
    private PeerTraffic reported = ZERO;

    private PeerTraffic sampled = ZERO;
    /** The counters in the last entry; null if there was none. */
    private @Nullable PeerTraffic observed;

    private boolean isReceiving;
    private boolean sendsOneWay;

    /** Returns whether the last sample showed a packet from the peer. */
    boolean isReceiving() {
        return isReceiving;
    }

    /** Returns whether the last sample showed data that the peer did not answer. */
    boolean sendsOneWay() {
        return sendsOneWay;
    }

    /** Forgets the last entry, because it has been replaced. */
    void reset() {
        observed = null;
    }

    /** @param entry null if WireGuard has none for the peer */
    PathEvent.CountersRead observe(@Nullable ObservedPeerState entry, Instant time) {
        PeerTraffic before = observed;
        PeerTraffic current = entry == null ? ZERO : new PeerTraffic(entry.receivedBytes(), entry.sentBytes());
        boolean isLive = entry != null && entry.isLive(time);
        // A restarted agent cannot tell when the counters last changed, so it assumes that a session is in use.
        var event = new PathEvent.CountersRead(
                before == null ? isLive : hasUnreportedTraffic(current),
                before == null ? isLive : current.receivedBytes() > before.receivedBytes(),
                entry != null && isLive ? entry.remoteEndpoint() : null);
        observed = entry == null ? null : current;
        reported = current;
        return event;
    }

    /** @param counters null if they have not changed */
    PathEvent.TrafficSampled sample(@Nullable PeerTraffic counters) {
        PeerTraffic current = counters == null ? reported : counters;
        long sent = current.sentBytes() - sampled.sentBytes();
        boolean sentOneWay = sendsOneWay;
        advanceTo(current);
        var event = new PathEvent.TrafficSampled(hasUnreportedTraffic(current), sent, sendsOneWay && !sentOneWay);
        reported = current;
        return event;
    }

    /** Takes a sample of an idle connection. Returns whether it shows traffic, which {@link #observe} will then report. */
    boolean sampleIdle(PeerTraffic current) {
        advanceTo(current);
        return hasUnreportedTraffic(current);
    }

    private void advanceTo(PeerTraffic current) {
        isReceiving = current.receivedBytes() != sampled.receivedBytes();
        sendsOneWay = !isReceiving && current.sentBytes() - sampled.sentBytes() > WireGuardMessageType.KEEPALIVE_BYTES;
        sampled = current;
    }

    private boolean hasUnreportedTraffic(PeerTraffic current) {
        return Math.max(current.sentBytes() - reported.sentBytes(), current.receivedBytes() - reported.receivedBytes())
                > WireGuardMessageType.KEEPALIVE_BYTES;
    }
}
