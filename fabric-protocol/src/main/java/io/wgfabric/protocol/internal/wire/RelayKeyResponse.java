package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;

/**
 * A node's credential for the relays.
 *
 * @param key the secret with which the node authenticates to any manager's relay over UDP, 32 bytes
 */
public record RelayKeyResponse(Bytes key) {
    @Override
    public String toString() {
        return "RelayKeyResponse[…]";
    }
}
