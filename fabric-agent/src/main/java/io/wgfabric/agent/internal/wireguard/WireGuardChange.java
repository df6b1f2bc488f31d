package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A single change that moves a WireGuard interface from its actual toward its desired state. */
public sealed interface WireGuardChange {

    /**
     * Returns the index of the WireGuard interface to change. 0 is the main interface; 1 is used during key rotation.
     */
    int slot();

    /** A change to the network interface itself. */
    sealed interface LinkChange extends WireGuardChange {}

    /** A change to the peers of an interface. */
    sealed interface PeerChange extends WireGuardChange {}

    /** A change to the routes through an interface. */
    sealed interface RouteChange extends WireGuardChange {
        Prefix destination();
    }

    /** Creates the interface in the down state, without a key, port or peers. */
    record CreateInterface(int slot) implements LinkChange {}

    /** Adds an overlay address as a /32 or /128. */
    record AddAddress(int slot, Address address) implements LinkChange {}

    record RemoveAddress(int slot, Address address) implements LinkChange {}

    record SetMtu(int slot, int mtu) implements LinkChange {}

    /** Sets the reverse path filter to loose mode (RFC 3704 section 2.4), then brings the link up. */
    record BringUp(int slot) implements LinkChange {}

    /** Binds the UDP port of an interface that is up. */
    record SetListenPort(int slot, int port) implements LinkChange {}

    /**
     * Sets the private key and replaces all peers in one step. Sessions under the old key can no longer send, so a
     * retained peer would report a stale handshake time.
     *
     * @param listenPort the interface's current port, which is preserved
     */
    record SetPrivateKey(int slot, PrivateKey key, int listenPort, List<PeerConfig> peers) implements LinkChange {
        public SetPrivateKey {
            peers = List.copyOf(peers);
        }
    }

    /** Deletes the interface together with its addresses and routes. */
    record DeleteInterface(int slot) implements LinkChange {}

    /** Adds a new peer. Allowed IPs that another peer owns move to it atomically. */
    record AddPeer(int slot, PeerConfig peer) implements PeerChange {}

    /**
     * Adds allowed IPs to a peer. Those that another peer owns move atomically.
     *
     * @param added the prefixes that the peer is missing
     * @param allowedIps the resulting set, for backends that can only replace the whole set
     */
    record AddAllowedIps(int slot, PublicKey key, Set<Prefix> added, Set<Prefix> allowedIps) implements PeerChange {
        public AddAllowedIps {
            added = Collections.unmodifiableSet(new TreeSet<>(added));
            allowedIps = Collections.unmodifiableSet(new TreeSet<>(allowedIps));
        }
    }

    /** Replaces the allowed IPs of a peer. Used when some allowed IPs must be removed. */
    record ReplaceAllowedIps(int slot, PublicKey key, Set<Prefix> allowedIps) implements PeerChange {
        public ReplaceAllowedIps {
            allowedIps = Collections.unmodifiableSet(new TreeSet<>(allowedIps));
        }
    }

    /** Sets the endpoint of a peer that has no live session. */
    record SetEndpoint(int slot, PublicKey key, Endpoint endpoint) implements PeerChange {}

    /** Sets a peer's persistent keepalive interval, or disables it with 0. Enabling it sends a packet at once. */
    record SetKeepalive(int slot, PublicKey key, int seconds) implements PeerChange {}

    /** Sets the PSK for a peer's next handshake. A live session is not affected. */
    record SetPresharedKey(int slot, PublicKey key, PresharedKey presharedKey) implements PeerChange {}

    record RemovePeer(int slot, PublicKey key) implements PeerChange {}

    /** Adds a route, or atomically replaces the route to the same destination. */
    record PutRoute(int slot, Prefix destination, @Nullable Address source, int mtu) implements RouteChange {}

    record RemoveRoute(int slot, Prefix destination) implements RouteChange {}
}
