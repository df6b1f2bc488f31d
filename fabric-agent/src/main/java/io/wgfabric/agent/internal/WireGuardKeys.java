package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's WireGuard private keys. {@code main} is for the main interface, and {@code spare} for the interface used in
 * key rotations. During a rotation, the record also holds their replacements. The keys never leave the node. Immutable.
 *
 * @param nextMain persisted before it is published, so that a crash in between loses nothing
 */
record WireGuardKeys(
        PrivateKey main,
        PrivateKey spare,
        @Nullable PrivateKey nextMain,
        @Nullable PrivateKey nextSpare) {

    static WireGuardKeys generate() {
        SecureRandom random = new SecureRandom();
        return new WireGuardKeys(PrivateKey.generate(random), PrivateKey.generate(random), null, null);
    }

    NodePublicKeys publicKeys() {
        return new NodePublicKeys(main.publicKey(), spare.publicKey());
    }

    Set<PublicKey> allPublic() {
        return Stream.of(main, spare, nextMain, nextSpare)
                .filter(Objects::nonNull)
                .map(PrivateKey::publicKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    PrivateKey current(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? main : spare;
    }

    @Nullable PrivateKey next(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? nextMain : nextSpare;
    }

    WireGuardKeys withNext(InterfaceSlot slot, @Nullable PrivateKey key) {
        return slot == InterfaceSlot.MAIN
                ? new WireGuardKeys(main, spare, key, nextSpare)
                : new WireGuardKeys(main, spare, nextMain, key);
    }

    /** Returns a copy in which one interface has switched to its next WireGuard key. */
    WireGuardKeys promoted(InterfaceSlot slot) {
        PrivateKey key = next(slot);
        if (key == null) {
            return this;
        }
        return slot == InterfaceSlot.MAIN
                ? new WireGuardKeys(key, spare, null, nextSpare)
                : new WireGuardKeys(main, key, nextMain, null);
    }

    /**
     * Returns the keys that the current phase of a key rotation requires. An interface's next key is generated when its
     * phase starts. It is promoted once published, or discarded if the phase ends first. An outgoing key is kept while
     * the interface still uses it, because a restarted agent recognizes its own interface by that key.
     */
    WireGuardKeys advance(Netmap.Member self, ObservedWireGuardState actual, Supplier<PrivateKey> keyGenerator) {
        WireGuardKeys result = this;
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            PrivateKey key = next(slot);
            boolean rekeying = DesiredTunnelStateFactory.phase(self) == DesiredTunnelStateFactory.rekeyPhase(slot);
            if (key == null) {
                result = rekeying ? result.withNext(slot, keyGenerator.get()) : result;
            } else if (self.keys().key(slot).equals(key.publicKey())) {
                result = isInstalled(actual, slot, current(slot)) ? result : result.promoted(slot);
            } else if (!rekeying && !isInstalled(actual, slot, key)) {
                result = result.withNext(slot, null);
            }
        }
        return result;
    }

    private static boolean isInstalled(ObservedWireGuardState actual, InterfaceSlot slot, PrivateKey key) {
        int index = slot == InterfaceSlot.MAIN ? ObservedWireGuardState.MAIN : ObservedWireGuardState.SPARE;
        return Objects.equals(actual.slot(index).publicKey(), key.publicKey());
    }

    @Override
    public String toString() {
        return "WireGuardKeys[" + publicKeys() + "]";
    }
}
