package io.wgfabric.core.internal.crypto;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.Hkdf;

/**
 * Derives the WireGuard pre-shared key (PSK) of two nodes from a cluster secret. It uses unsalted HKDF-SHA256 (RFC
 * 5869); see the WireGuard paper, section 5.2. The HKDF info is this ASCII text, with the lower node ID first:
 *
 * <pre>
 * wgfabric pre-shared key 1
 * CLUSTER
 * NODE PUBLIC-KEY
 * NODE PUBLIC-KEY
 * </pre>
 *
 * <p>The public keys make the PSK change whenever either node rotates its key. The node IDs ensure that a node obtains
 * PSKs only for its own pairs, whichever public keys it requests.
 */
public final class PresharedKeyDerivation {
    /** The length of a WireGuard preshared key, in bytes. The secret it is derived from has the same length. */
    public static final int BYTES = 32;

    /** A node and the public key of one of its WireGuard interfaces. */
    public record PeerKey(NodeId node, PublicKey key) {}

    private PresharedKeyDerivation() {}

    /** Derives the PSK of two nodes, given in any order, from the cluster's PSK secret. The caller must wipe it. */
    public static byte[] derive(byte[] secret, ClusterId cluster, PeerKey a, PeerKey b) {
        boolean inOrder = a.node().compareTo(b.node()) < 0;
        PeerKey first = inOrder ? a : b;
        PeerKey second = inOrder ? b : a;
        String info = "wgfabric pre-shared key 1\n" + cluster + '\n' + infoLine(first) + infoLine(second);
        return Hkdf.derive(secret, info, BYTES);
    }

    private static String infoLine(PeerKey peer) {
        return peer.node().text() + ' ' + peer.key() + '\n';
    }
}
