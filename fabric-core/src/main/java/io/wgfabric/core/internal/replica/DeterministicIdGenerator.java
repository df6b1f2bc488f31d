package io.wgfabric.core.internal.replica;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Derives the ID of a new node or token from the request ID. A retry thus gets the same ID. Even through another
 * manager, it produces the same command and gets the original outcome.
 */
public final class DeterministicIdGenerator {
    private DeterministicIdGenerator() {}

    public static NodeId node(ClusterId cluster, String requester, RequestId request) {
        return NodeId.of(hash("node", cluster, requester, request));
    }

    public static TokenId token(ClusterId cluster, String requester, RequestId request) {
        return TokenId.of(hash("token", cluster, requester, request));
    }

    private static long hash(String kind, ClusterId cluster, String requester, RequestId request) {
        String text = kind + '\n' + cluster + '\n' + requester + '\n' + request;
        Bytes hash = Bytes.sha256(text.getBytes(StandardCharsets.UTF_8));
        return ByteBuffer.wrap(hash.toArray()).getLong();
    }
}
