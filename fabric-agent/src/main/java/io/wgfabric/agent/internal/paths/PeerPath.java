package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.net.Endpoint;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints at which WireGuard reaches a peer.
 *
 * @param main the endpoint on the main interface: the peer's own, or the agent's proxy. Null for a plain WireGuard node
 *     without an address
 * @param spare the same on the spare interface, or null if the peer needs no entry there
 * @param migrates whether the pair takes part in a key rotation's moves between the interfaces; an idle pair does not
 * @param keepaliveSeconds 0 to disable keepalives
 * @param mtu the MTU of the routes to the peer, or 0 for that of the interface
 */
public record PeerPath(
        @Nullable Endpoint main, @Nullable Endpoint spare, boolean migrates, int keepaliveSeconds, int mtu) {
    /** The path to a peer that this node cannot contact. The peer can still start a handshake. */
    static final PeerPath NONE = new PeerPath(null, null, false, 0, 0);
}
