package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.PublicKey;
import java.util.List;
import java.util.Objects;

/**
 * A node's request for the pre-shared keys of its tunnels.
 *
 * @param pairs at most {@link ClusterLimits#MAX_PSKS_PER_REQUEST} tunnels
 */
@SentByAgent
public record PresharedKeyRequest(List<PeerPair> pairs) {

    /**
     * Identifies a tunnel whose pre-shared key is requested, by the WireGuard public keys of its two ends.
     *
     * @param generation the PSK generation, starting at 1
     * @param ownKey the requesting node's public key
     * @param peer the peer's node ID
     * @param peerKey the peer's public key
     */
    public record PeerPair(int generation, PublicKey ownKey, NodeId peer, PublicKey peerKey) {
        public PeerPair {
            Objects.requireNonNull(ownKey);
            Objects.requireNonNull(peer);
            Objects.requireNonNull(peerKey);
        }
    }

    public PresharedKeyRequest {
        pairs = List.copyOf(pairs);
        if (pairs.size() > ClusterLimits.MAX_PSKS_PER_REQUEST) {
            throw new IllegalArgumentException("a request for pre-shared keys must list at most "
                    + ClusterLimits.MAX_PSKS_PER_REQUEST + " pairs of WireGuard keys");
        }
    }
}
