package io.wgfabric.manager.internal.relay;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/**
 * Derives each node's relay key from the sealing key. Every manager derives the same key, so a node fetches it once, and
 * rotating the sealing key replaces it. Thread-safe.
 */
public final class RelayKeyIssuer {
    private final Supplier<Bytes> sealingKey;

    public RelayKeyIssuer(Supplier<Bytes> sealingKey) {
        this.sealingKey = sealingKey;
    }

    /** @throws io.wgfabric.protocol.internal.crypto.CryptoException if this manager lacks the current sealing key */
    public Bytes keyOf(NodeId node) {
        byte[] label = ("wgfabric relay key 1\n" + node).getBytes(StandardCharsets.US_ASCII);
        return Bytes.of(StunMessage.hmac(sealingKey.get(), label));
    }
}
