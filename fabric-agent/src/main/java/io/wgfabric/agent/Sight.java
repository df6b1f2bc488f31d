package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPeer;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.netmap.Netmap;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The state of a node's interfaces at one moment, and the configuration of that moment. */
record Sight(Netmap netmap, ActualNetwork actual, Instant at) {
    /** The greatest age of a state from which a manager tells a node its address. */
    private static final Duration STALE = Duration.ofSeconds(2);

    /** Returns the endpoint of another node's WireGuard on the main plane, if it was heard lately. */
    Optional<Endpoint> of(NodeId node, Instant now) {
        return netmap.member(node)
                .map(member -> actual.main().peers().get(member.keys().main()))
                .filter(entry -> entry.isLive(now))
                .map(ActualPeer::endpoint);
    }

    /** Whether the endpoint of a node may have changed since. */
    boolean isOldFor(NodeId node, Instant now) {
        boolean roams = netmap.member(node)
                .map(member -> member.endpoints().reflexive() != null)
                .orElse(true);
        return (roams || of(node, now).isEmpty()) && at.plus(STALE).isBefore(now);
    }

    /** Returns the address from which each manager was heard. */
    Map<NodeId, Address> managers() {
        Map<NodeId, Address> seen = new TreeMap<>();
        for (Netmap.Member member : netmap.members()) {
            ActualPeer peer = member.api() == null
                    ? null
                    : actual.main().peers().get(member.keys().key(InterfaceSlot.MAIN));
            if (peer != null && peer.endpoint() != null) {
                seen.put(member.id(), peer.endpoint().address());
            }
        }
        return seen;
    }

    /** The nodes that this one has a session with, by one address each. */
    List<Address> talking() {
        return netmap.members().stream()
                .filter(member -> Stream.of(
                                actual.main().peers().get(member.keys().key(InterfaceSlot.MAIN)),
                                actual.spare().peers().get(member.keys().key(InterfaceSlot.SPARE)))
                        .anyMatch(peer -> peer != null && peer.isLive(at)))
                .flatMap(member -> member.addresses().stream().limit(1))
                .toList();
    }
}
