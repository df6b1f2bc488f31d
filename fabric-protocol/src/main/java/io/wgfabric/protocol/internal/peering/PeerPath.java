package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import org.jspecify.annotations.Nullable;

/** How this node's WireGuard configuration reaches a peer. */
public sealed interface PeerPath {
    /**
     * A tunnel whose endpoints the agent manages, together with the peer's agent. It has no keepalive, and either end
     * may initiate a handshake.
     *
     * @param main the endpoint on the main interface: the peer's own, or a loopback endpoint at the agent
     * @param spare the same on the spare interface, or null if the peer needs no entry there
     * @param migrates whether the pair takes part in a key rotation's moves between the interfaces; an idle pair does not
     * @param renewsSession whether to start a handshake without traffic, because the peer may still use a session that
     *     this node has lost
     */
    record OnDemand(Endpoint main, @Nullable Endpoint spare, boolean migrates, boolean renewsSession)
            implements PeerPath {}

    /**
     * A permanent tunnel to the peer's own endpoint, for pairs in which one end cannot connect on demand.
     *
     * @param candidate the peer's endpoint, or null if it is unknown or the peer initiates
     * @param initiator whether this node initiates handshakes
     * @param keepaliveSeconds 0 to disable keepalives
     */
    record Direct(@Nullable EndpointCandidate candidate, boolean initiator, int keepaliveSeconds) implements PeerPath {}

    /**
     * The tunnel to a hub, which decrypts the packets and forwards them to the peer.
     *
     * @param hub both ends select it independently
     * @param attempt the direct tunnel being tried in the meantime, or null if there is none
     */
    record ViaHub(NodeId hub, @Nullable Direct attempt) implements PeerPath {}
}
