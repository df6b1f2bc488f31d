package io.wgfabric.agent.internal.underlay;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A snapshot of the node's WireGuard interfaces, together with the netmap in use at the time. */
public record InterfaceSnapshot(Netmap netmap, ObservedWireGuardState actual, Instant takenAt) {
    /** How long a peer's endpoint may be cached. After that, the WireGuard interface is read again. */
    private static final Duration MAX_AGE = Duration.ofSeconds(2);

    /** Returns a peer's endpoint on the main WireGuard interface. Empty if the peer has no live session. */
    public Optional<Endpoint> endpointOf(NodeId node, Instant now) {
        return netmap.member(node)
                .map(member -> actual.main().peers().get(member.keys().main()))
                .filter(entry -> entry.isLive(now))
                .map(ObservedPeerState::remoteEndpoint);
    }

    /** Returns whether this snapshot may hold an outdated endpoint for a peer. */
    public boolean isStaleFor(NodeId node, Instant now) {
        boolean roams = netmap.member(node)
                .map(member -> member.endpoints().reflexive() != null)
                .orElse(true);
        return (roams || endpointOf(node, now).isEmpty())
                && takenAt.plus(MAX_AGE).isBefore(now);
    }

    /** Returns each manager's underlay IP address, as seen by WireGuard. */
    public Map<NodeId, Address> managerAddresses() {
        Map<NodeId, Address> addresses = new TreeMap<>();
        for (Netmap.Member member : netmap.members()) {
            ObservedPeerState peer = member.api() == null
                    ? null
                    : actual.main().peers().get(member.keys().key(InterfaceSlot.MAIN));
            Endpoint endpoint = peer == null ? null : peer.remoteEndpoint();
            if (endpoint != null) {
                addresses.put(member.id(), endpoint.address());
            }
        }
        return addresses;
    }
}
