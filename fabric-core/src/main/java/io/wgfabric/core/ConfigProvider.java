package io.wgfabric.core;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Provides the signed configuration of each node, for applications that deliver it over their own transport. See {@link
 * EmbeddedFabric} for the error model. Thread-safe.
 *
 * <p>Only active managers and peers have a configuration. A request is rejected with {@code NODE_UNKNOWN} for an unknown
 * or removed node, and with {@code NODE_WRONG_STATE} for a pending or quarantined node or a device. The application must
 * authenticate a node before it sends it a configuration.
 */
public interface ConfigProvider {
    /** Returns a node's current configuration. The read is linearizable. */
    CompletionStage<NodeConfig> get(NodeId node);

    /**
     * Returns the pin that a {@link ConfigVerifier} needs: the SHA-256 of the SubjectPublicKeyInfo of the CA under which
     * configurations are signed. It is not secret. The read is linearizable.
     */
    CompletionStage<Bytes> caPin();

    /**
     * Passes a node's current configuration to a listener, and then each configuration that differs from the previous
     * one in its content or signing key. The first is read linearizably. Later ones follow the local replica, so they
     * stop while it is cut off from the leader.
     *
     * <p>Calls to one listener never overlap, and their versions never decrease. A listener may block; it then skips to
     * the latest configuration. All watches share 16 threads, so that many blocked listeners delay the others.
     *
     * <p>Errors are reported by {@link ConfigWatch#ended}, including {@code LIMIT_REACHED} if {@value
     * ClusterLimits#MAX_NODES} watches are already open.
     */
    ConfigWatch watch(NodeId node, Consumer<? super NodeConfig> listener);
}
