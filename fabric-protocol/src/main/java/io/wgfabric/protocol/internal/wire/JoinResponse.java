package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.NodeState;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.CompactJwsSerializer;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;

/**
 * The response to a successful join request.
 *
 * @param cluster the cluster that the node has joined
 * @param node the new node, with its ID and overlay addresses
 * @param certificate the node certificate, in DER
 * @param trustBundle the cluster's CAs, the active one first; the token's CA pin matches one of them
 * @param netmap the signed base netmap; null for a node that awaits approval
 * @param deltas the signed deltas to apply to the base netmap, in order; null if there are none
 * @param sealingKey for managers only: the sealing key, which is sent only over TLS 1.3 with a server verified by the
 *     CA pin
 * @param replication for managers only: the other managers' Raft addresses, as {@code HOST:PORT}
 */
public record JoinResponse(
        ClusterId cluster,
        RegisteredNode node,
        Bytes certificate,
        List<CaCertificate> trustBundle,

        @JsonSerialize(using = CompactJwsSerializer.class) @Nullable String netmap,

        @Nullable List<String> deltas,
        @Nullable Bytes sealingKey,
        List<String> replication) {
    /**
     * The identity that the cluster gave to a joining node.
     *
     * @param id the node's permanent ID
     * @param name the node's unique name, which is also its DNS label
     * @param role whether the node is a manager or a peer
     * @param state whether the node is admitted to the network
     * @param addresses the overlay addresses, at most one per address family
     * @param ephemeral whether the node is removed automatically after it goes offline
     */
    public record RegisteredNode(
            NodeId id, NodeName name, NodeRole role, NodeState state, List<Address> addresses, boolean ephemeral) {
        public static RegisteredNode of(Node node) {
            return new RegisteredNode(
                    node.id(), node.name(), node.role(), node.state(), node.addresses(), node.ephemeral());
        }

        public boolean isPending() {
            return state == NodeState.PENDING;
        }
    }

    /** Returns the joining node's signed netmap. Null if the node awaits approval. */
    public @Nullable SignedNetmap signedNetmap() {
        return netmap == null ? null : new SignedNetmap(netmap, deltas == null ? List.of() : deltas);
    }

    @Override
    public String toString() {
        return "JoinResponse[" + node.id() + "]";
    }
}
