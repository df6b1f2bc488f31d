package io.wgfabric.agent.internal.reconcile;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.RoutePlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Computes the WireGuard changes that take access away. They follow from the netmap alone, so they need no paths, keys or
 * host settings. Has no side effects.
 */
final class RevocationPlanner {
    private static final List<Integer> SLOTS = List.of(ObservedWireGuardState.MAIN, ObservedWireGuardState.SPARE);

    private RevocationPlanner() {}

    /**
     * Removes the entries of nodes that are no longer peers. A peer's previous key stays, because its addresses must move
     * to the new key in one step, or packets would be lost in between.
     *
     * @param netmap must list at least the nodes that have an entry in {@code actual}
     */
    static List<WireGuardChange> removeFormerPeers(Netmap netmap, Member self, ObservedWireGuardState actual) {
        Map<PublicKey, Member> peers = peersByKey(netmap, self);
        List<WireGuardChange> changes = new ArrayList<>();
        for (int slot : SLOTS) {
            actual.slot(slot).peers().forEach((key, entry) -> {
                if (!peers.containsKey(key) && peers.values().stream().noneMatch(peer -> hasAddressOf(entry, peer))) {
                    changes.add(new WireGuardChange.RemovePeer(slot, key));
                }
            });
        }
        return changes;
    }

    private static boolean hasAddressOf(ObservedPeerState entry, Member peer) {
        return peer.addresses().stream().map(Address::toPrefix).anyMatch(entry.allowedIps()::contains);
    }

    /** Removes every key and allowed IP that the netmap does not grant, even if that interrupts traffic. */
    static List<WireGuardChange> removeAllUnauthorized(Netmap netmap, Member self, ObservedWireGuardState actual) {
        Map<PublicKey, Member> peers = peersByKey(netmap, self);
        List<WireGuardChange> changes = new ArrayList<>();
        for (int slot : SLOTS) {
            actual.slot(slot).peers().forEach((key, entry) -> {
                Member peer = peers.get(key);
                if (peer == null) {
                    changes.add(new WireGuardChange.RemovePeer(slot, key));
                    return;
                }
                Collection<Prefix> granted = grantedPrefixes(netmap, self, peer);
                // The spare interface has parts of the prefixes.
                Set<Prefix> retained = entry.allowedIps().stream()
                        .filter(prefix -> slot == ObservedWireGuardState.MAIN
                                ? granted.contains(prefix)
                                : granted.stream().anyMatch(whole -> whole.contains(prefix)))
                        .collect(Collectors.toSet());
                if (retained.size() < entry.allowedIps().size()) {
                    changes.add(new WireGuardChange.ReplaceAllowedIps(slot, key, retained));
                }
            });
        }
        return changes;
    }

    /** Returns the allowed IPs that a peer has if this node selects it for every role that it may have. */
    private static Collection<Prefix> grantedPrefixes(Netmap netmap, Member self, Member peer) {
        if (peer.isLeafPeer()) {
            return peer.prefixes();
        }
        NodeId hub = netmap.isSpoke(self) && peer.isHub() ? peer.id() : null;
        return new RoutePlan(netmap, self, hub, List.of(), peer.id())
                .allowedIpsByPeer()
                .getOrDefault(peer.id(), Set.of());
    }

    /** Returns false if a netmap differs from an earlier one at most by additional nodes and new endpoints. */
    static boolean mayRevoke(Netmap before, Netmap after) {
        return !before.header().equals(after.header())
                || !withoutEndpoints(after).containsAll(withoutEndpoints(before));
    }

    private static Set<Member> withoutEndpoints(Netmap netmap) {
        return netmap.members().stream()
                .map(member -> member.withEndpoints(NodeEndpoints.NONE))
                .collect(Collectors.toSet());
    }

    private static Map<PublicKey, Member> peersByKey(Netmap netmap, Member self) {
        Map<PublicKey, Member> peers = new HashMap<>();
        for (Member member : netmap.members()) {
            if (netmap.hasTunnel(self, member)) {
                peers.put(member.keys().main(), member);
                peers.put(member.keys().spare(), member);
            }
        }
        return peers;
    }
}
