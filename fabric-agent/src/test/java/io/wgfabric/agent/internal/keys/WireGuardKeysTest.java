package io.wgfabric.agent.internal.keys;

import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.upInterface;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class WireGuardKeysTest {
    private final WireGuardKeys keys = WireGuardKeys.generate();
    private final PrivateKey next = PrivateKey.generate(new SecureRandom());

    private static Member self(NodePublicKeys published, @Nullable KeyRotationPhase phase) {
        KeyRotation rotation = phase == null ? null : new KeyRotation(phase, Instant.EPOCH, new Revision(1));
        return peerMember(1, published, List.of(), List.of(), rotation);
    }

    private static ObservedInterfaceState slot(@Nullable PrivateKey key) {
        return key == null ? ObservedInterfaceState.absent() : upInterface(key.publicKey(), Map.of());
    }

    private ObservedWireGuardState actual(@Nullable PrivateKey spare) {
        return new ObservedWireGuardState(slot(keys.current(InterfaceSlot.MAIN)), slot(spare));
    }

    private WireGuardKeys advance(
            WireGuardKeys from,
            NodePublicKeys published,
            @Nullable KeyRotationPhase phase,
            ObservedWireGuardState actual) {
        return KeyRotator.keysForPhase(from, self(published, phase), actual, () -> next);
    }

    @Test
    void generatesNextKeyOnceInRekeyPhase() {
        WireGuardKeys withNextKey = advance(keys, keys.publicKeys(), KeyRotationPhase.REKEY_SPARE, actual(null));
        assertEquals(next, withNextKey.next(InterfaceSlot.SPARE));
        assertNull(withNextKey.next(InterfaceSlot.MAIN));
        assertSame(withNextKey, advance(withNextKey, keys.publicKeys(), KeyRotationPhase.REKEY_SPARE, actual(null)));
        assertSame(keys, advance(keys, keys.publicKeys(), null, actual(null)));
    }

    @Test
    void promotesPublishedKey() {
        WireGuardKeys withNextKey = keys.withNext(InterfaceSlot.SPARE, next);
        NodePublicKeys published = new NodePublicKeys(keys.publicKeys().main(), next.publicKey());
        WireGuardKeys promoted = advance(withNextKey, published, KeyRotationPhase.READY, actual(next));
        assertEquals(next, promoted.current(InterfaceSlot.SPARE));
        assertNull(promoted.next(InterfaceSlot.SPARE));
    }

    /**
     * Tests that the agent keeps a key that an interface still uses. After a crash during a key replacement, the agent
     * must recognize the old key.
     */
    @Test
    void retainsKeyStillInstalledOnInterface() {
        WireGuardKeys withNextKey = keys.withNext(InterfaceSlot.SPARE, next);
        assertSame(
                withNextKey,
                advance(withNextKey, keys.publicKeys(), null, actual(next)),
                "the installed key must be kept after an aborted rotation");
        assertNull(advance(withNextKey, keys.publicKeys(), null, actual(null)).next(InterfaceSlot.SPARE));
        NodePublicKeys published = new NodePublicKeys(keys.publicKeys().main(), next.publicKey());
        assertSame(
                withNextKey,
                advance(withNextKey, published, KeyRotationPhase.READY, actual(keys.current(InterfaceSlot.SPARE))));
    }
}
