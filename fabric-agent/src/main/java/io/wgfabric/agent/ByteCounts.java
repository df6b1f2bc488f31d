package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPeer;
import io.wgfabric.api.PublicKey;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the bytes that a node's pairs have carried since the first look. The interfaces count for each entry, and
 * forget the count with the entry: their sum would fall with each node that goes, which a reader of counters takes for
 * a restart from zero. Not thread-safe.
 */
final class ByteCounts {
    /** The bytes that were received and sent. */
    record Sum(long received, long sent) {
        static final Sum NONE = new Sum(0, 0);

        /** Returns the bytes since an earlier look at the same entry, or since the entry was made anew. */
        private Sum since(Sum before) {
            boolean anew = received < before.received || sent < before.sent;
            return anew ? this : new Sum(received - before.received, sent - before.sent);
        }

        private Sum plus(Sum more) {
            return new Sum(received + more.received, sent + more.sent);
        }
    }

    private boolean looked;
    private Map<PublicKey, Sum> entries = Map.of();
    private Sum sum = Sum.NONE;

    /** Adds the bytes since the last look; the count begins with the first one. */
    Sum look(ActualNetwork actual) {
        Map<PublicKey, Sum> now = new HashMap<>();
        actual.main().peers().forEach((key, peer) -> now.put(key, of(peer)));
        actual.spare().peers().forEach((key, peer) -> now.put(key, of(peer)));
        if (looked) {
            now.forEach((key, value) -> sum = sum.plus(value.since(entries.getOrDefault(key, Sum.NONE))));
        }
        looked = true;
        entries = now;
        return sum;
    }

    private static Sum of(ActualPeer peer) {
        return new Sum(peer.receivedBytes(), peer.sentBytes());
    }
}
