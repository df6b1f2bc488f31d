package io.wgfabric.protocol.internal.node;

import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's WireGuard private keys. {@code main} is for the main interface, and {@code spare} for the interface used in
 * key rotations. During a rotation, the record also holds their replacements. The keys never leave the node. Immutable.
 *
 * @param nextMain persisted before it is published, so that a crash in between loses nothing
 */
public record WireGuardKeys(
        PrivateKey main,
        PrivateKey spare,
        @Nullable PrivateKey nextMain,
        @Nullable PrivateKey nextSpare) {

    public static WireGuardKeys generate() {
        SecureRandom random = new SecureRandom();
        return new WireGuardKeys(PrivateKey.generate(random), PrivateKey.generate(random), null, null);
    }

    public NodePublicKeys publicKeys() {
        return new NodePublicKeys(main.publicKey(), spare.publicKey());
    }

    public Set<PublicKey> allPublic() {
        return Stream.of(main, spare, nextMain, nextSpare)
                .filter(Objects::nonNull)
                .map(PrivateKey::publicKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    public PrivateKey current(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? main : spare;
    }

    public @Nullable PrivateKey next(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? nextMain : nextSpare;
    }

    public WireGuardKeys withNext(InterfaceSlot slot, @Nullable PrivateKey key) {
        return slot == InterfaceSlot.MAIN
                ? new WireGuardKeys(main, spare, key, nextSpare)
                : new WireGuardKeys(main, spare, nextMain, key);
    }

    /** Returns a copy in which one interface has switched to its next WireGuard key. */
    public WireGuardKeys promoted(InterfaceSlot slot) {
        PrivateKey key = next(slot);
        if (key == null) {
            return this;
        }
        return slot == InterfaceSlot.MAIN
                ? new WireGuardKeys(key, spare, null, nextSpare)
                : new WireGuardKeys(main, key, nextMain, null);
    }

    @Override
    public String toString() {
        return "WireGuardKeys[" + publicKeys() + "]";
    }
}
