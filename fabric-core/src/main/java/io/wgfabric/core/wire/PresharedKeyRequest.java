package io.wgfabric.core.wire;

import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PublicKey;
import java.util.List;
import java.util.Objects;

/**
 * A node asks for the pre-shared keys of pairs with itself.
 *
 * @param pairs the pairs, at most {@link Limits#MAX_PSKS_PER_REQUEST}
 */
public record PresharedKeyRequest(List<Pair> pairs) {

    /**
     * A pair on one plane.
     *
     * @param generation see {@link io.wgfabric.api.PresharedKeyState}; from 1
     * @param own the public key of the node that asks
     * @param node the other end
     * @param other its public key
     */
    public record Pair(int generation, PublicKey own, NodeId node, PublicKey other) {
        public Pair {
            Objects.requireNonNull(own);
            Objects.requireNonNull(node);
            Objects.requireNonNull(other);
        }
    }

    public PresharedKeyRequest {
        pairs = List.copyOf(pairs);
        if (pairs.size() > Limits.MAX_PSKS_PER_REQUEST) {
            throw new IllegalArgumentException(
                    "a node asks for at most " + Limits.MAX_PSKS_PER_REQUEST + " pairs at once");
        }
    }
}
