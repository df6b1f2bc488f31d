package io.wgfabric.agent.internal.keys;

import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which of this node's keys apply in each phase of a key rotation. Has no side effects. */
public final class KeySelector {
    private KeySelector() {}

    /**
     * Returns the private key to configure on a WireGuard interface. This is normally the key that matches the netmap.
     * The spare slot gets its next key before publication, because no peer uses it yet. The main slot does not:
     * changing its key ends its sessions, and if the rotation were then aborted, peers would move back to sessions that
     * still look alive to them.
     */
    public static PrivateKey key(Member self, WireGuardKeys keys, InterfaceSlot slot) {
        PrivateKey next = keys.next(slot);
        if (next == null) {
            return keys.current(slot);
        }
        boolean published = self.keys().key(slot).equals(next.publicKey());
        boolean slotUnused = slot == InterfaceSlot.SPARE && phase(self) == KeyRotationPhase.REKEY_SPARE;
        return published || slotUnused ? next : keys.current(slot);
    }

    static KeyRotationPhase rekeyPhase(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? KeyRotationPhase.REKEY_MAIN : KeyRotationPhase.REKEY_SPARE;
    }

    public static @Nullable KeyRotationPhase phase(Member self) {
        return self.rotation() == null ? null : self.rotation().phase();
    }

    /**
     * Returns whether this node lacks the private key for one of its public keys. Always false during a key rotation.
     */
    public static boolean isMissingKeys(Member self, WireGuardKeys keys) {
        Set<PublicKey> held = keys.allPublic();
        return self.rotation() == null
                && !held.containsAll(Set.of(self.keys().main(), self.keys().spare()));
    }
}
