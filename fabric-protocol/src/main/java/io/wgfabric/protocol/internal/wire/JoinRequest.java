package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code POST /v1/join}, which admits a node in a single request. A retry with the same request ID and
 * keys, including the TLS key, returns the same result without consuming another token use.
 *
 * @param requestId the idempotency key of this join
 * @param token the secret join token
 * @param role the role to join with, which must be that of the token
 * @param name the name that the node asks for; a name in the token takes precedence
 * @param keys the node's WireGuard public keys
 * @param endpoints where other nodes reach the node's WireGuard interfaces
 * @param services the service addresses of a joining manager; null for a peer
 * @param certificateRequest a DER-encoded PKCS #10 CSR for the node's TLS key
 * @param maxFeatureLevel the highest feature level that the node's software supports
 */
@SentByAgent
public record JoinRequest(
        RequestId requestId,
        String token,
        NodeRole role,
        @Nullable NodeName name,
        NodePublicKeys keys,
        NodeEndpoints endpoints,
        @Nullable ManagerEndpoints services,
        Bytes certificateRequest,
        int maxFeatureLevel) {

    public JoinRequest {
        Objects.requireNonNull(requestId);
        Objects.requireNonNull(token);
        Objects.requireNonNull(role);
        keys.requireValidForAgent(role);
        if (endpoints.isFixed()) {
            // Otherwise, a node could exempt itself from key rotation.
            throw new IllegalArgumentException(
                    "only an application that embeds a manager can join a plain WireGuard node");
        }
        Objects.requireNonNull(certificateRequest);
    }

    @Override
    public String toString() {
        return "JoinRequest[" + requestId + "]";
    }

    /**
     * Derives a join's request ID by hashing the client's request ID and TLS key. This keeps the client's ID out of the
     * audit log. A retry with another key is a request for a different node.
     */
    public static RequestId deriveRequestId(RequestId clientRequestId, java.security.PublicKey tlsKey) {
        Bytes hash =
                Bytes.sha256(clientRequestId.text().getBytes(StandardCharsets.UTF_8), new byte[1], tlsKey.getEncoded());
        return new RequestId("join:" + hash.hex());
    }
}
