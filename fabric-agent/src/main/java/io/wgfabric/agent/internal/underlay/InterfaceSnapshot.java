package io.wgfabric.agent.internal.underlay;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/** A snapshot of the node's WireGuard interfaces, together with the netmap in use at the time. */
public record InterfaceSnapshot(Netmap netmap, ObservedWireGuardState actual, Instant takenAt) {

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
