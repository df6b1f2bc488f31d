package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import java.util.Objects;

/**
 * A request to publish a node's new WireGuard public key during a key rotation.
 *
 * @param slot the interface whose key is replaced
 * @param key the interface's new public key
 */
@SentByAgent
public record PublishKeyRequest(InterfaceSlot slot, PublicKey key) {
    public PublishKeyRequest {
        Objects.requireNonNull(slot);
        Objects.requireNonNull(key);
    }
}
