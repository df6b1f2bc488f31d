package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import java.util.List;

/**
 * The response with a node's PSKs, sent only over TLS 1.3 and only to that node.
 *
 * @param keys the PSKs that the manager could derive; the node must request the missing ones again
 */
public record PresharedKeyResponse(List<IssuedKey> keys) {

    /**
     * The pre-shared key (PSK) that a manager issued for one tunnel.
     *
     * @param pair the tunnel, as identified in the request
     * @param key the secret 32-byte key
     */
    public record IssuedKey(PresharedKeyRequest.PeerPair pair, Bytes key) {
        @Override
        public String toString() {
            return "IssuedKey[" + pair + "]";
        }
    }

    public PresharedKeyResponse {
        keys = List.copyOf(keys);
    }
}
