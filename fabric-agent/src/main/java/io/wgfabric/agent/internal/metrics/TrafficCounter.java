package io.wgfabric.agent.internal.metrics;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.net.PublicKey;
import java.util.HashMap;
import java.util.Map;

/**
 * Accumulates the bytes exchanged with all peers into monotonic counters. WireGuard's counters are per peer and
 * disappear with the peer, so their plain sum would decrease and be mistaken for a counter reset. Not thread-safe.
 */
public final class TrafficCounter {
    public record ByteTotals(long received, long sent) {
        public static final ByteTotals NONE = new ByteTotals(0, 0);

        /** Returns the bytes transferred since an earlier sample. If the peer was recreated, counts from zero. */
        private ByteTotals since(ByteTotals previous) {
            boolean reset = received < previous.received || sent < previous.sent;
            return reset ? this : new ByteTotals(received - previous.received, sent - previous.sent);
        }

        private ByteTotals plus(ByteTotals other) {
            return new ByteTotals(received + other.received, sent + other.sent);
        }
    }

    private boolean initialized;
    private Map<PublicKey, ByteTotals> lastByPeer = Map.of();
    private ByteTotals totals = ByteTotals.NONE;

    /** Adds the bytes transferred since the last call and returns the totals. The first call sets the baseline. */
    public ByteTotals update(ObservedWireGuardState actual) {
        Map<PublicKey, ByteTotals> current = new HashMap<>();
        actual.main().peers().forEach((key, peer) -> current.put(key, of(peer)));
        actual.spare().peers().forEach((key, peer) -> current.put(key, of(peer)));
        if (initialized) {
            current.forEach(
                    (key, value) -> totals = totals.plus(value.since(lastByPeer.getOrDefault(key, ByteTotals.NONE))));
        }
        initialized = true;
        lastByPeer = current;
        return totals;
    }

    private static ByteTotals of(ObservedPeerState peer) {
        return new ByteTotals(peer.receivedBytes(), peer.sentBytes());
    }
}
