package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Selects the hub that forwards between two nodes, from those that are not behind a NAT. Both ends of a pair must select the same hub, because
 * WireGuard accepts a source address from only one peer. The order therefore depends only on node IDs, and spreads
 * pairs across hubs by rendezvous hashing (Thaler and Ravishankar, 1998).
 */
public final class HubSelector {
    private static final long FNV_OFFSET = 0xcbf2_9ce4_8422_2325L;
    private static final long FNV_PRIME = 0x0000_0100_0000_01b3L;

    private static final long MIX_1 = 0xff51_afd7_ed55_8ccdL;
    private static final long MIX_2 = 0xc4ce_b9fe_1a85_ec53L;

    private final List<NodeId> hubs;

    public HubSelector(Netmap netmap) {
        hubs = netmap.members().stream()
                .filter(HubSelector::canForward)
                .map(Member::id)
                .sorted()
                .toList();
    }

    /** Returns whether the node can forward packets for other nodes. */
    public static boolean canForward(Member node) {
        return node.isHub() && !EndpointCandidate.isBehindNat(node);
    }

    /** Selects the hub for traffic between two nodes. Uses rendezvous hashing and prefers live hubs. */
    public Optional<NodeId> hubBetween(NodeId a, NodeId b, Predicate<NodeId> isAlive) {
        String pair = a.compareTo(b) < 0 ? a.text() + b.text() : b.text() + a.text();
        List<NodeId> ordered = hubs.stream()
                .filter(hub -> !hub.equals(a) && !hub.equals(b))
                .sorted(Comparator.comparingLong((NodeId hub) -> hash(hub.text() + pair))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
        return first(ordered, isAlive);
    }

    /**
     * Selects the hub for a spoke node. Picks the lowest ID among the live hubs, or among all hubs if none is alive.
     */
    public Optional<NodeId> hubFor(NodeId spoke, Predicate<NodeId> isAlive) {
        return first(hubs.stream().filter(hub -> !hub.equals(spoke)).toList(), isAlive);
    }

    private static Optional<NodeId> first(List<NodeId> ordered, Predicate<NodeId> isAlive) {
        return ordered.stream()
                .filter(isAlive)
                .findFirst()
                .or(() -> ordered.stream().findFirst());
    }

    /** Returns a 64-bit hash of the text. Uses FNV-1a, then the MurmurHash3 finalizer to mix all bits. */
    private static long hash(String text) {
        long hash = FNV_OFFSET;
        for (byte octet : text.getBytes(StandardCharsets.US_ASCII)) {
            hash = (hash ^ (octet & 0xff)) * FNV_PRIME;
        }
        hash = (hash ^ hash >>> 33) * MIX_1;
        hash = (hash ^ hash >>> 33) * MIX_2;
        return hash ^ hash >>> 33;
    }
}
