package io.wgfabric.core.peering;

import io.wgfabric.api.common.NodeId;
import org.jspecify.annotations.Nullable;

/** The path that this node's packets take to a peer: direct or relayed. */
public sealed interface PeerPath {

    /**
     * A path on which packets go straight to the peer, without a relay.
     *
     * @param candidate the peer's endpoint, or null if it is unknown or the peer initiates
     * @param initiator whether this node initiates handshakes
     * @param keepaliveSeconds 0 to disable keepalives
     */
    record Direct(@Nullable EndpointCandidate candidate, boolean initiator, int keepaliveSeconds) implements PeerPath {}

    /**
     * A path through a relay. WireGuard encrypts hop by hop, so the relay sees the plaintext.
     *
     * @param via the relay, a hub that both ends select independently
     * @param attempt the direct path being tried in the meantime, or null if there is none
     */
    record Relayed(NodeId via, @Nullable Direct attempt) implements PeerPath {}
}
