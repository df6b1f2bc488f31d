package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import org.jspecify.annotations.Nullable;

/**
 * One end of a tunnel to or from a {@linkplain NodeEndpoints#isFixed plain WireGuard node}. Such a node answers no
 * connectivity checks, so both ends derive their settings from the netmap alone.
 *
 * @param endpoint the other end's endpoint; null if WireGuard has to learn it from a handshake
 * @param keepaliveSeconds 0 to disable keepalives
 */
public record FixedTunnel(@Nullable Endpoint endpoint, int keepaliveSeconds) {
    /** The WireGuard keepalive interval. It is shorter than the 30 s UDP mapping timeout of the strictest NATs. */
    public static final int KEEPALIVE_SECONDS = 25;

    /** Returns the settings for {@code self}. An end behind a NAT keeps it open, because no relay can ask it to. */
    public static FixedTunnel of(Netmap netmap, Member self, Member peer) {
        Endpoint endpoint = EndpointCandidates.unassisted(netmap, self, peer, InterfaceSlot.MAIN)
                .or(() -> EndpointCandidates.reflexive(netmap, peer))
                .orElse(null);
        return new FixedTunnel(endpoint, endpoint != null && self.endpoints().isBehindNat() ? KEEPALIVE_SECONDS : 0);
    }
}
