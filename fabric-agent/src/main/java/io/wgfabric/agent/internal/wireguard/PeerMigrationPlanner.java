package io.wgfabric.agent.internal.wireguard;

import static io.wgfabric.agent.internal.wireguard.ObservedWireGuardState.MAIN;
import static io.wgfabric.agent.internal.wireguard.ObservedWireGuardState.SPARE;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Chooses each peer's WireGuard interface during a key rotation. A node has two interfaces (slots): main and spare.
 *
 * <p>A peer migrates as soon as its target slot has a live session under the desired keys. Both ends then accept
 * traffic on both slots, so each can switch its route independently. A peer also migrates if its current slot has no
 * live session to lose. A handshake on an entry that is about to be reset does not count. A peer whose PSK is not yet
 * known is pending on either slot.
 */
final class PeerMigrationPlanner {
    private final DesiredWireGuardState desired;
    private final ObservedWireGuardState actual;
    private final Instant now;
    private final Map<Prefix, PublicKey> spareOwners = new HashMap<>();
    private final Set<Prefix> sparePrefixes = new TreeSet<>();
    private final boolean[] stillInUse = new boolean[2];
    private final Set<String> pendingPeers = new TreeSet<>();

    private PeerMigrationPlanner(DesiredWireGuardState desired, ObservedWireGuardState actual, Instant now) {
        this.desired = desired;
        this.actual = actual;
        this.now = now;
    }

    static PeerMigrationPlanner decide(DesiredWireGuardState desired, ObservedWireGuardState actual, Instant now) {
        PeerMigrationPlanner assignment = new PeerMigrationPlanner(desired, actual, now);
        actual.spare()
                .peers()
                .forEach((key, peer) -> peer.allowedIps().forEach(prefix -> assignment.spareOwners.put(prefix, key)));
        for (DesiredPeer peer : desired.peers()) {
            for (Prefix prefix : peer.allowedIps()) {
                assignment.decide(peer, prefix);
            }
        }
        return assignment;
    }

    private void decide(DesiredPeer peer, Prefix prefix) {
        int current = actual.spare().routes().containsKey(prefix) ? SPARE : MAIN;
        int target = peer.slot();
        boolean configurable = isConfigurable(peer, target);
        if (!configurable) {
            pendingPeers.add(peer.nodeId());
        }
        boolean ready = configurable && !needsRekey(target) && hasLiveSession(peer.key(target), target);
        if (current == target || ready || isRekeyForced(current) || !hasWorkingSession(peer, current)) {
            if (target == SPARE) {
                sparePrefixes.add(prefix);
            }
            return;
        }
        pendingPeers.add(peer.nodeId());
        stillInUse[current] = true;
        if (current == SPARE) {
            sparePrefixes.add(prefix);
        }
    }

    /** Returns whether the interface's key is missing or differs from the desired key. */
    boolean needsRekey(int slot) {
        InterfaceKeyAndPort key = desired.slot(slot);
        PublicKey installed = actual.slot(slot).publicKey();
        return key != null && !Objects.equals(key.privateKey().publicKey(), installed);
    }

    /** Returns whether the interface's private key must be replaced now. Peers may still be using the old key. */
    private boolean isRekeyForced(int slot) {
        InterfaceKeyAndPort key = desired.slot(slot);
        return key != null && key.force() && needsRekey(slot);
    }

    private boolean hasLiveSession(@Nullable PublicKey key, int slot) {
        ObservedPeerState entry = key == null ? null : actual.slot(slot).peers().get(key);
        return entry != null && entry.isLive(now);
    }

    private boolean isConfigurable(DesiredPeer peer, int slot) {
        PublicKey key = peer.key(slot);
        ObservedPeerState entry = key == null ? null : actual.slot(slot).peers().get(key);
        return peer.psk(slot) != null
                || (entry != null && (needsRekey(slot) || !entry.presharedKey().isNone()));
    }

    /** Returns whether the peer has a live session on the given WireGuard interface. */
    private boolean hasWorkingSession(DesiredPeer peer, int slot) {
        // The desired state no longer lists the peers of a spare interface that is being retired.
        boolean retiring = slot == SPARE && desired.spare() == null;
        return retiring
                ? peer.allowedIps().stream().anyMatch(prefix -> hasLiveSession(spareOwners.get(prefix), slot))
                : isConfigurable(peer, slot) && hasLiveSession(peer.key(slot), slot);
    }

    /** Returns whether any peer has yet to migrate off the given WireGuard interface. */
    boolean isStillInUse(int slot) {
        return stillInUse[slot];
    }

    /** Returns the IDs of the peers that have no WireGuard session on their target interface yet. */
    Set<String> pendingPeers() {
        return Collections.unmodifiableSet(pendingPeers);
    }

    /** Returns the IP prefixes to route through the second (spare) WireGuard interface. */
    Set<Prefix> sparePrefixes() {
        return Collections.unmodifiableSet(sparePrefixes);
    }

    /** Returns whether any of the peer's allowed IPs is routed through the given WireGuard interface. */
    boolean uses(DesiredPeer peer, int slot) {
        return peer.allowedIps().stream().anyMatch(prefix -> sparePrefixes.contains(prefix) == (slot == SPARE));
    }
}
