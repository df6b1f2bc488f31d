package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Computes the changes between the actual and desired state of one WireGuard interface. */
final class InterfaceDiff {
    /**
     * The temporary keepalive interval used to trigger a WireGuard handshake. It is set when a peer moves to another
     * interface.
     */
    static final int HANDSHAKE_KEEPALIVE_SECONDS = 25;

    private final int slot;
    private final DesiredWireGuardState desired;
    private final InterfaceKeyAndPort key;
    private final ObservedInterfaceState actual;
    private final Instant now;
    private final boolean rekeys;
    private final boolean stillInUse;
    private final Map<PublicKey, PeerConfig> desiredPeers = new TreeMap<>();
    private final Set<PublicKey> onDemandPeers = new HashSet<>();

    InterfaceDiff(
            int slot,
            DesiredWireGuardState desired,
            InterfaceKeyAndPort key,
            ObservedInterfaceState actual,
            PeerMigrationPlanner assignment,
            Instant now) {
        this.slot = slot;
        this.desired = desired;
        this.key = key;
        this.actual = actual;
        this.now = now;
        this.stillInUse = assignment.isStillInUse(slot) && actual.publicKey() != null;
        this.rekeys = assignment.needsRekey(slot) && !stillInUse;
        for (DesiredPeer peer : desired.peers()) {
            PublicKey peerKey = peer.key(slot);
            PresharedKey psk = peerKey == null ? null : selectPsk(peer, peerKey, assignment);
            if (peerKey != null && psk != null) {
                desiredPeers.put(peerKey, peerConfig(peer, peerKey, psk, assignment));
                if (peer.onDemand()) {
                    onDemandPeers.add(peerKey);
                }
            }
        }
    }

    /**
     * Returns the PSK to configure for a peer, or null if the peer cannot be configured yet. A PSK is tied to the keys
     * of both ends, so an entry keeps its PSK while the interface keeps its old key. It also keeps a PSK that this node
     * no longer knows, to avoid breaking the tunnel.
     */
    private @Nullable PresharedKey selectPsk(DesiredPeer peer, PublicKey peerKey, PeerMigrationPlanner assignment) {
        PresharedKey desiredPsk = peer.psk(slot);
        ObservedPeerState entry = rekeys ? null : actual.peers().get(peerKey);
        if (entry == null) {
            return desiredPsk;
        }
        boolean keepExisting = assignment.needsRekey(slot)
                || (desiredPsk == null && !entry.presharedKey().isNone());
        return keepExisting ? entry.presharedKey() : desiredPsk;
    }

    /**
     * An interface that lacks some peers, as the spare one does, also lacks their longer prefixes. Their ranges are removed
     * instead, or an exit node could send from the address of any such node.
     */
    private Set<Prefix> allowedIps(DesiredPeer peer) {
        return slot == ObservedWireGuardState.MAIN && !desired.omitsPeers()
                ? peer.allowedIps()
                : peer.allowedIps().stream()
                        .flatMap(prefix -> prefix
                                .minus(desired.pools().stream()
                                        .filter(routed -> routed.length() > prefix.length())
                                        .toList())
                                .stream())
                        .collect(Collectors.toSet());
    }

    private PeerConfig peerConfig(
            DesiredPeer peer, PublicKey peerKey, PresharedKey psk, PeerMigrationPlanner assignment) {

        int keepalive = 0;
        if (peer.slot() == slot) {
            // The two ends may disagree on whether the pair has to move, so either may start the handshake.
            boolean migrating = peer.endpoint(slot) != null && assignment.uses(peer, 1 - slot);
            keepalive =
                    peer.keepaliveSeconds() == 0 && migrating ? HANDSHAKE_KEEPALIVE_SECONDS : peer.keepaliveSeconds();
        } else if (assignment.uses(peer, slot)) {
            keepalive = peer.keepaliveSeconds();
        }
        return new PeerConfig(peerKey, allowedIps(peer), peer.endpoint(slot), keepalive, psk);
    }

    /**
     * Appends the steps that configure the network interface to {@code changes}. Peers are handled separately. The port
     * is bound last, when a failure is reported immediately, but before any peer can be contacted.
     */
    void setUpLink(List<WireGuardChange> changes) {
        if (!actual.exists()) {
            changes.add(new WireGuardChange.CreateInterface(slot));
        }
        for (Address address : desired.addresses()) {
            if (!actual.addresses().contains(address)) {
                changes.add(new WireGuardChange.AddAddress(slot, address));
            }
        }
        if (actual.mtu() != desired.mtu()) {
            changes.add(new WireGuardChange.SetMtu(slot, desired.mtu()));
        }
        if (!actual.up()) {
            changes.add(new WireGuardChange.BringUp(slot));
        }
        if (actual.listenPort() != key.listenPort()) {
            changes.add(new WireGuardChange.SetListenPort(slot, key.listenPort()));
        }
    }

    void setInitialKey(List<WireGuardChange> changes) {
        if (actual.publicKey() == null) {
            changes.add(setPrivateKey());
        }
    }

    void addPeers(List<WireGuardChange> changes) {
        if (rekeys) {
            return;
        }
        Map<Prefix, PublicKey> owners = new HashMap<>();
        actual.peers().forEach((owner, peer) -> peer.allowedIps().forEach(prefix -> owners.put(prefix, owner)));
        desiredPeers.forEach((peerKey, config) -> {
            if (actual.peers().containsKey(peerKey)) {
                addAllowedIps(config, owners, changes);
            } else {
                changes.add(new WireGuardChange.AddPeer(slot, config));
                config.allowedIps().forEach(prefix -> owners.put(prefix, peerKey));
            }
        });
        desiredPeers.forEach((peerKey, config) -> {
            ObservedPeerState peer = actual.peers().get(peerKey);
            if (peer != null) {
                updatePeer(config, peer, owners, changes);
            }
        });
    }

    private void addAllowedIps(PeerConfig config, Map<Prefix, PublicKey> owners, List<WireGuardChange> changes) {
        Set<Prefix> missing = new TreeSet<>();
        for (Prefix prefix : config.allowedIps()) {
            if (!Objects.equals(config.key(), owners.put(prefix, config.key()))) {
                missing.add(prefix);
            }
        }
        if (!missing.isEmpty()) {
            changes.add(new WireGuardChange.AddAllowedIps(slot, config.key(), missing, config.allowedIps()));
        }
    }

    private void updatePeer(
            PeerConfig config, ObservedPeerState peer, Map<Prefix, PublicKey> owners, List<WireGuardChange> changes) {
        boolean hasExtraPrefixes = peer.allowedIps().stream()
                .anyMatch(prefix -> Objects.equals(config.key(), owners.get(prefix))
                        && !config.allowedIps().contains(prefix));
        if (hasExtraPrefixes) {
            changes.add(new WireGuardChange.ReplaceAllowedIps(slot, config.key(), config.allowedIps()));
        }
        if (!config.presharedKey().equals(peer.presharedKey())) {
            changes.add(new WireGuardChange.SetPresharedKey(slot, config.key(), config.presharedKey()));
        }
        // A peer without an agent keeps the endpoint of a live session, because only WireGuard tracks it as it roams.
        boolean hasProxy = peer.endpoint() != null && peer.remoteEndpoint() == null;
        boolean keepsEndpoint = !onDemandPeers.contains(config.key()) && peer.isLive(now) && !hasProxy;
        Endpoint endpoint = config.endpoint();
        if (endpoint != null && !endpoint.equals(peer.endpoint()) && !keepsEndpoint) {
            changes.add(new WireGuardChange.SetEndpoint(slot, config.key(), endpoint));
        }
        if (config.keepaliveSeconds() != peer.keepaliveSeconds()) {
            changes.add(new WireGuardChange.SetKeepalive(slot, config.key(), config.keepaliveSeconds()));
        }
    }

    void rotateKey(List<WireGuardChange> changes) {
        if (rekeys && actual.publicKey() != null) {
            changes.add(setPrivateKey());
        }
    }

    private WireGuardChange setPrivateKey() {
        return new WireGuardChange.SetPrivateKey(
                slot, key.privateKey(), key.listenPort(), List.copyOf(desiredPeers.values()));
    }

    void removeStalePeers(List<WireGuardChange> changes) {
        if (rekeys) {
            return;
        }
        for (PublicKey peerKey : actual.peers().keySet()) {
            if (!desiredPeers.containsKey(peerKey)) {
                changes.add(new WireGuardChange.RemovePeer(slot, peerKey));
            }
        }
    }

    void removeAddresses(List<WireGuardChange> changes) {
        for (Address address : actual.addresses()) {
            if (!desired.addresses().contains(address)) {
                changes.add(new WireGuardChange.RemoveAddress(slot, address));
            }
        }
    }
}
