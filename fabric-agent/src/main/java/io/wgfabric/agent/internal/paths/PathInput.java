package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The inputs of a path selection.
 *
 * @param keys the keys that the interfaces have after this pass
 * @param actual must include the entries of the peers whose paths are selected
 */
public record PathInput(
        Netmap netmap,
        Member self,
        Function<InterfaceSlot, PrivateKey> keys,
        ObservedWireGuardState actual,
        Instant now) {
    /**
     * Returns WireGuard's entry for a peer, or null if there is none or this pass replaces the interface's key.
     * Entries under the old key may have endpoints that no longer work.
     */
    @Nullable ObservedPeerState entry(Member peer, InterfaceSlot slot) {
        ObservedInterfaceState observed = slot == InterfaceSlot.MAIN ? actual.main() : actual.spare();
        ObservedPeerState entry = observed.peers().get(peer.keys().key(slot));
        return entry != null && Objects.equals(keys.apply(slot).publicKey(), observed.publicKey()) ? entry : null;
    }

    boolean isLive(Member peer, InterfaceSlot slot) {
        ObservedPeerState entry = entry(peer, slot);
        return entry != null && entry.isLive(now);
    }

    /** Returns the peer's own endpoint if WireGuard has a session that bypasses the agent, and otherwise null. */
    @Nullable Endpoint directEndpoint(Member peer, InterfaceSlot slot) {
        ObservedPeerState entry = entry(peer, slot);
        return entry == null || !entry.isLive(now) ? null : entry.remoteEndpoint();
    }

    boolean isRoutedToSpare(Member peer) {
        return peer.addresses().stream()
                .anyMatch(address -> actual.spare().routes().containsKey(address.toPrefix()));
    }
}
