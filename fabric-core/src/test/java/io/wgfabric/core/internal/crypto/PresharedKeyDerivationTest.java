package io.wgfabric.core.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.core.internal.crypto.PresharedKeyDerivation.PeerKey;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PresharedKeyDerivationTest {
    private static final ClusterId CLUSTER = ClusterId.of(3);

    private static byte[] secret() {
        byte[] secret = new byte[PresharedKeyDerivation.BYTES];
        for (int i = 0; i < secret.length; i++) {
            secret[i] = (byte) i;
        }
        return secret;
    }

    private static PeerKey peerKey(long node, int key) {
        byte[] bytes = new byte[PublicKey.BYTES];
        Arrays.fill(bytes, (byte) key);
        return new PeerKey(NodeId.of(node), PublicKey.of(bytes));
    }

    private static String derived(byte[] secret, ClusterId cluster, PeerKey a, PeerKey b) {
        return HexFormat.of().formatHex(PresharedKeyDerivation.derive(secret, cluster, a, b));
    }

    /**
     * Tests PSK derivation against a known value. That value was computed independently from RFC 5869 and the
     * documented HKDF info.
     */
    @Test
    void matchesReferenceVectorInEitherOrder() {
        String golden = "41b0d684aa6210de6b7b4ed3eb56f2730d1fc68b45bae346fed26e158346b180";
        assertEquals(golden, derived(secret(), CLUSTER, peerKey(1, 2), peerKey(2, 1)));
        assertEquals(golden, derived(secret(), CLUSTER, peerKey(2, 1), peerKey(1, 2)));
    }

    @Test
    void changesWithEveryInput() {
        byte[] otherSecret = secret();
        otherSecret[31] ^= 1;
        Set<String> keys = new TreeSet<>(Set.of(
                derived(secret(), CLUSTER, peerKey(1, 2), peerKey(2, 1)),
                derived(otherSecret, CLUSTER, peerKey(1, 2), peerKey(2, 1)),
                derived(secret(), ClusterId.of(4), peerKey(1, 2), peerKey(2, 1)),
                derived(secret(), CLUSTER, peerKey(1, 3), peerKey(2, 1)),
                derived(secret(), CLUSTER, peerKey(1, 2), peerKey(2, 3)),
                derived(secret(), CLUSTER, peerKey(3, 2), peerKey(2, 1)),
                derived(secret(), CLUSTER, peerKey(1, 1), peerKey(2, 2))));
        assertEquals(7, keys.size());
    }
}
