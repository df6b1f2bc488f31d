package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of this node's WireGuard interfaces. Normally only the main interface exists. The spare exists
 * while a key of this node or of one of its peers is being rotated.
 *
 * @param addresses this node's overlay addresses, at most one per family, assigned to both interfaces
 * @param pools the prefixes routed to the main interface; those of a family without an address are skipped. A /0 goes
 *     into the exit node table, which {@code PolicyRoutingRules} activates
 * @param mtu the MTU of both interfaces, 1280 to 65535 bytes; see {@link #DEFAULT_MTU}
 * @param peers the nodes that this node may reach; their node IDs, allowed IPs and keys must be unique
 * @param omitsPeers whether further nodes may be reached, which get an entry only when they are used
 */
public record DesiredWireGuardState(
        List<Address> addresses,
        List<Prefix> pools,
        int mtu,
        InterfaceKeyAndPort main,
        @Nullable InterfaceKeyAndPort spare,
        List<DesiredPeer> peers,
        boolean omitsPeers) {
    /** The default interface MTU: Ethernet's 1500 bytes minus the 80-byte overhead of WireGuard over IPv6. */
    public static final int DEFAULT_MTU = 1420;

    private static final int MAX_MTU = 65_535;

    public DesiredWireGuardState {
        addresses = List.copyOf(addresses);
        pools = List.copyOf(pools);
        peers = List.copyOf(peers);
        if (mtu < MeshSettings.MIN_MTU || mtu > MAX_MTU) {
            throw new IllegalArgumentException("MTU must be between 1280 and 65535 bytes, got " + mtu);
        }
        long v4 = addresses.stream().filter(Address::isV4).count();
        if (v4 > 1 || addresses.size() - v4 > 1) {
            throw new IllegalArgumentException(
                    "a node must have at most one IPv4 and one IPv6 address, got " + addresses);
        }
        if (spare != null && spare.listenPort() == main.listenPort()) {
            throw new IllegalArgumentException(
                    "two WireGuard interfaces cannot both listen on port " + main.listenPort());
        }
        requireDisjoint(peers, spare != null);
    }

    /** Creates a state that lists all peers. */
    public DesiredWireGuardState(
            List<Address> addresses,
            List<Prefix> pools,
            int mtu,
            InterfaceKeyAndPort main,
            @Nullable InterfaceKeyAndPort spare,
            List<DesiredPeer> peers) {
        this(addresses, pools, mtu, main, spare, peers, false);
    }

    public DesiredWireGuardState withOmittedPeers(boolean omits) {
        return omits == omitsPeers ? this : new DesiredWireGuardState(addresses, pools, mtu, main, spare, peers, omits);
    }

    private static void requireDisjoint(List<DesiredPeer> peers, boolean hasSpare) {
        Set<String> ids = new HashSet<>();
        Set<Prefix> allowed = new HashSet<>();
        Set<PublicKey> mainKeys = new HashSet<>();
        Set<PublicKey> spareKeys = new HashSet<>();
        for (DesiredPeer peer : peers) {
            boolean unique = ids.add(peer.nodeId()) && mainKeys.add(peer.mainKey());
            unique &= peer.spareKey() == null || spareKeys.add(peer.spareKey());
            for (Prefix prefix : peer.allowedIps()) {
                unique &= allowed.add(prefix);
            }
            if (!unique) {
                throw new IllegalArgumentException(
                        "node " + peer.nodeId() + " has the same ID, key or address as another node");
            }
            if (peer.slot() == ObservedWireGuardState.SPARE && !hasSpare) {
                throw new IllegalArgumentException(
                        "peer " + peer.nodeId() + " needs a second WireGuard interface, but this node has only one");
            }
        }
    }

    /** Returns a copy without IPv6 addresses and prefixes, for a host on which IPv6 is disabled. */
    public DesiredWireGuardState withoutIpv6() {
        return new DesiredWireGuardState(
                addresses.stream().filter(Address::isV4).toList(),
                pools.stream().filter(Prefix::isV4).toList(),
                mtu,
                main,
                spare,
                peers.stream().map(DesiredPeer::withoutIpv6).toList(),
                omitsPeers);
    }

    @Nullable InterfaceKeyAndPort slot(int slot) {
        return slot == ObservedWireGuardState.MAIN ? main : spare;
    }

    /** Returns the source address for a route to the prefix. That is this node's address in the same IP family. */
    @Nullable Address sourceFor(Prefix prefix) {
        for (Address address : addresses) {
            if (address.isV4() == prefix.isV4()) {
                return address;
            }
        }
        return null;
    }
}
