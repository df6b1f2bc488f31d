package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory WireGuard backend for tests. As in WireGuard, each prefix has one owner, a new key ends all sessions,
 * and a route requires the link to be up. Changes that a real system would reject fail.
 */
public final class FakeWireGuardBackend implements WireGuardBackend {
    private final List<@Nullable FakeInterface> interfaces = new ArrayList<>();

    private static final class FakeInterface {
        boolean up;
        int mtu = DesiredWireGuardState.DEFAULT_MTU;

        @Nullable PublicKey key;

        int port;
        final Set<Address> addresses = new TreeSet<>();
        final Map<PublicKey, ObservedPeerState> peers = new TreeMap<>();
        final Map<Prefix, IpRoute> routes = new TreeMap<>();
    }

    public FakeWireGuardBackend() {
        interfaces.add(null);
        interfaces.add(null);
    }

    static FakeWireGuardBackend of(ObservedWireGuardState state) {
        FakeWireGuardBackend backend = new FakeWireGuardBackend();
        for (int slot = 0; slot < 2; slot++) {
            ObservedInterfaceState actual = state.slot(slot);
            if (actual.exists()) {
                FakeInterface iface = new FakeInterface();
                iface.up = actual.up();
                iface.mtu = actual.mtu();
                iface.key = actual.publicKey();
                iface.port = actual.listenPort();
                iface.addresses.addAll(actual.addresses());
                iface.peers.putAll(actual.peers());
                iface.routes.putAll(actual.routes());
                backend.interfaces.set(slot, iface);
            }
        }
        return backend;
    }

    @Override
    public ObservedWireGuardState read() {
        return new ObservedWireGuardState(read(0), read(1));
    }

    private ObservedInterfaceState read(int slot) {
        FakeInterface iface = interfaces.get(slot);
        return iface == null
                ? ObservedInterfaceState.absent()
                : new ObservedInterfaceState(
                        true, iface.up, iface.mtu, iface.key, iface.port, iface.addresses, iface.peers, iface.routes);
    }

    @Override
    public void apply(List<WireGuardChange> changes) {
        changes.forEach(this::apply);
    }

    @Override
    public String description() {
        return "simulated";
    }

    @Override
    public void tearDown() {
        interfaces.set(0, null);
        interfaces.set(1, null);
    }

    public void handshake(int slot, PublicKey peer, Instant time) {
        FakeInterface iface = interfaces.get(slot);
        ObservedPeerState old = iface == null ? null : iface.peers.get(peer);
        if (iface != null && old != null) {
            iface.peers.put(peer, with(old, time, old.presharedKey()));
        }
    }

    private FakeInterface interfaceFor(WireGuardChange change) {
        FakeInterface iface = interfaces.get(change.slot());
        if (iface == null) {
            throw new AssertionError("interface does not exist for change " + change);
        }
        return iface;
    }

    private static void require(boolean condition, WireGuardChange change) {
        if (!condition) {
            throw new AssertionError("a real system would reject change " + change);
        }
    }

    private void apply(WireGuardChange change) {
        switch (change) {
            case WireGuardChange.CreateInterface create -> createInterface(create);
            case WireGuardChange.AddAddress add ->
                require(interfaceFor(change).addresses.add(add.address()), change);
            case WireGuardChange.RemoveAddress remove -> removeAddress(remove);
            case WireGuardChange.SetMtu set -> interfaceFor(change).mtu = set.mtu();
            case WireGuardChange.BringUp up -> bringUp(up);
            case WireGuardChange.SetListenPort set -> setListenPort(set);
            case WireGuardChange.SetPrivateKey set -> setPrivateKey(set);
            case WireGuardChange.DeleteInterface delete -> deleteInterface(delete);
            case WireGuardChange.AddPeer add -> addPeer(add);
            case WireGuardChange.AddAllowedIps add -> addAllowedIps(add);
            case WireGuardChange.ReplaceAllowedIps replace -> replaceAllowedIps(replace);
            case WireGuardChange.SetEndpoint set -> setEndpoint(set);
            case WireGuardChange.SetKeepalive set -> setKeepalive(set);
            case WireGuardChange.SetPresharedKey set -> setPresharedKey(set);
            case WireGuardChange.RemovePeer remove -> removePeer(remove);
            case WireGuardChange.PutRoute put -> {
                require(interfaceFor(put).up, put);
                require(put.source() == null || interfaceFor(put).addresses.contains(put.source()), put);
                interfaceFor(put)
                        .routes
                        .put(put.destination(), new IpRoute(put.destination(), put.source(), put.mtu()));
            }
            case WireGuardChange.RemoveRoute remove ->
                require(interfaceFor(remove).routes.remove(remove.destination()) != null, remove);
        }
    }

    private void createInterface(WireGuardChange.CreateInterface change) {
        require(interfaces.get(change.slot()) == null, change);
        interfaces.set(change.slot(), new FakeInterface());
    }

    /** Removes the address and, like Linux, the routes that use it as their source. */
    private void removeAddress(WireGuardChange.RemoveAddress change) {
        require(interfaceFor(change).addresses.remove(change.address()), change);
        interfaceFor(change).routes.values().removeIf(route -> Objects.equals(change.address(), route.source()));
    }

    private void bringUp(WireGuardChange.BringUp change) {
        require(!interfaceFor(change).up, change);
        interfaceFor(change).up = true;
    }

    private void setListenPort(WireGuardChange.SetListenPort change) {
        require(interfaceFor(change).up && interfaceFor(change).port != change.port(), change);
        interfaceFor(change).port = change.port();
    }

    private void setPrivateKey(WireGuardChange.SetPrivateKey change) {
        require(interfaceFor(change).port == change.listenPort(), change);
        interfaceFor(change).key = change.key().publicKey();
        interfaceFor(change).peers.clear();
        change.peers().forEach(peer -> add(interfaceFor(change), peer));
    }

    private void deleteInterface(WireGuardChange.DeleteInterface change) {
        interfaceFor(change);
        interfaces.set(change.slot(), null);
    }

    private static void add(FakeInterface iface, PeerConfig peer) {
        revokePrefixes(iface, peer.allowedIps());
        iface.peers.put(
                peer.key(),
                new ObservedPeerState(
                        peer.allowedIps(), peer.endpoint(), peer.keepaliveSeconds(), null, 0, 0, peer.presharedKey()));
    }

    private static void revokePrefixes(FakeInterface iface, Set<Prefix> prefixes) {
        iface.peers.replaceAll((key, peer) -> {
            Set<Prefix> remaining = new TreeSet<>(peer.allowedIps());
            remaining.removeAll(prefixes);
            return with(peer, remaining, peer.endpoint(), peer.keepaliveSeconds());
        });
    }

    private static ObservedPeerState with(
            ObservedPeerState peer, Set<Prefix> allowed, @Nullable Endpoint endpoint, int keepalive) {
        return new ObservedPeerState(allowed, endpoint, keepalive, peer.lastHandshake(), 0, 0, peer.presharedKey());
    }

    private static ObservedPeerState with(ObservedPeerState peer, @Nullable Instant handshake, PresharedKey psk) {
        return new ObservedPeerState(peer.allowedIps(), peer.endpoint(), peer.keepaliveSeconds(), handshake, 0, 0, psk);
    }

    private void putPeer(WireGuardChange change, PublicKey key, ObservedPeerState peer) {
        interfaceFor(change).peers.put(key, peer);
    }

    private ObservedPeerState peer(WireGuardChange change, PublicKey key) {
        ObservedPeerState peer = interfaceFor(change).peers.get(key);
        if (peer == null) {
            throw new AssertionError("peer does not exist for change " + change);
        }
        return peer;
    }

    private void addPeer(WireGuardChange.AddPeer change) {
        require(!interfaceFor(change).peers.containsKey(change.peer().key()), change);
        add(interfaceFor(change), change.peer());
    }

    private void addAllowedIps(WireGuardChange.AddAllowedIps change) {
        revokePrefixes(interfaceFor(change), change.added());
        ObservedPeerState peer = peer(change, change.key());
        Set<Prefix> allowed = new TreeSet<>(peer.allowedIps());
        allowed.addAll(change.added());
        putPeer(change, change.key(), with(peer, allowed, peer.endpoint(), peer.keepaliveSeconds()));
    }

    private void replaceAllowedIps(WireGuardChange.ReplaceAllowedIps change) {
        revokePrefixes(interfaceFor(change), change.allowedIps());
        ObservedPeerState peer = peer(change, change.key());
        putPeer(change, change.key(), with(peer, change.allowedIps(), peer.endpoint(), peer.keepaliveSeconds()));
    }

    private void setEndpoint(WireGuardChange.SetEndpoint change) {
        ObservedPeerState peer = peer(change, change.key());
        putPeer(change, change.key(), with(peer, peer.allowedIps(), change.endpoint(), peer.keepaliveSeconds()));
    }

    private void setKeepalive(WireGuardChange.SetKeepalive change) {
        ObservedPeerState peer = peer(change, change.key());
        putPeer(change, change.key(), with(peer, peer.allowedIps(), peer.endpoint(), change.seconds()));
    }

    private void setPresharedKey(WireGuardChange.SetPresharedKey change) {
        ObservedPeerState old = peer(change, change.key());
        putPeer(change, change.key(), with(old, old.lastHandshake(), change.presharedKey()));
    }

    private void removePeer(WireGuardChange.RemovePeer change) {
        peer(change, change.key());
        interfaceFor(change).peers.remove(change.key());
    }
}
