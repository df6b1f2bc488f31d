package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The observed state of one WireGuard interface.
 *
 * @param exists if false, all other components are empty
 * @param publicKey the interface's public key, or null if no private key is set
 * @param addresses the /32 and /128 addresses, excluding link-local ones
 * @param routes the routes through this interface, by destination: those in the overlay routing table and the default
 *     routes in the exit node table, excluding routes that the kernel created
 */
public record ObservedInterfaceState(
        boolean exists,
        boolean up,
        int mtu,
        @Nullable PublicKey publicKey,
        int listenPort,
        Set<Address> addresses,
        Map<PublicKey, ObservedPeerState> peers,
        Map<Prefix, IpRoute> routes) {

    public ObservedInterfaceState {
        addresses = Collections.unmodifiableSet(new TreeSet<>(addresses));
        peers = Collections.unmodifiableMap(new TreeMap<>(peers));
        routes = Collections.unmodifiableMap(new TreeMap<>(routes));
    }

    public static ObservedInterfaceState absent() {
        return new ObservedInterfaceState(false, false, 0, null, 0, Set.of(), Map.of(), Map.of());
    }

    ObservedInterfaceState filterPeers(Set<PublicKey> keys) {
        Map<PublicKey, ObservedPeerState> retained = new TreeMap<>(peers);
        retained.keySet().retainAll(keys);
        return new ObservedInterfaceState(exists, up, mtu, publicKey, listenPort, addresses, retained, routes);
    }
}
