package io.wgfabric.protocol.internal.peering;

import io.wgfabric.protocol.internal.netmap.Netmap.Member;

/** Decides whether two nodes can connect directly, and which of them opens the connection. */
public final class Reachability {
    /** The WireGuard keepalive interval. It is shorter than the 30 s UDP mapping timeout of the strictest NATs. */
    public static final int KEEPALIVE_SECONDS = 25;

    private Reachability() {}

    /** Returns whether either node can reach the other without hole punching. */
    public static boolean isDirectlyReachable(Member self, Member peer) {
        return !EndpointCandidate.isBehindNat(self)
                || !EndpointCandidate.isBehindNat(peer)
                || EndpointCandidate.shareNat(self, peer);
    }

    /**
     * Returns whether the first node initiates the WireGuard handshakes between the two nodes. Exactly one of the two
     * does.
     *
     * <p>A node behind a NAT initiates, because it cannot be reached. During a key rotation the non-rotating node
     * initiates, because the rotating node prepares its interface before it publishes the key. Otherwise the newer node
     * initiates: the others learn of it while it is still creating its interface, and so are ready for its first
     * handshake.
     */
    public static boolean initiates(Member node, Member peer) {
        boolean behindNat = EndpointCandidate.isBehindNat(node);
        if (behindNat != EndpointCandidate.isBehindNat(peer)) {
            return behindNat;
        }
        if (node.usesSpare() != peer.usesSpare()) {
            return peer.usesSpare();
        }
        int byAge = node.joined().compareTo(peer.joined());
        return byAge != 0 ? byAge > 0 : node.id().compareTo(peer.id()) > 0;
    }
}
