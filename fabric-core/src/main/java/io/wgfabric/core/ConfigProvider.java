package io.wgfabric.core;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterLimits;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.internal.manager.ClusterKeyring;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Provides the signed configuration of each node, for applications that deliver it over their own transport. See {@link
 * EmbeddedFabric} for the error model. Thread-safe.
 *
 * <p>Only active managers and peers have a configuration. A request is rejected with {@code NODE_UNKNOWN} for an unknown
 * or removed node, and with {@code NODE_WRONG_STATE} for a pending or quarantined node or a device. The application must
 * authenticate a node before it sends it a configuration.
 */
public final class ConfigProvider {
    private static final int LISTENER_THREADS = 16;
    private static final int MAX_WATCHES = ClusterLimits.MAX_NODES;

    private final FabricStateReplica fabric;
    private final RequestExecutor requests;
    private final ClusterKeyring keyring;

    /** Runs the listeners. Each watch queues at most one task, and idle threads exit, so it needs no shutdown. */
    private final ThreadPoolExecutor listenerThreads;

    private volatile @Nullable NodeConfigFactory latestFactory;

    // Guarded by this. The subscription exists only while there are watches.
    private final Set<ConfigWatch> watches = new HashSet<>();
    private Fabric.@Nullable Subscription subscription;

    ConfigProvider(FabricStateReplica fabric, RequestExecutor requests, ClusterKeyring keyring) {
        this.fabric = fabric;
        this.requests = requests;
        this.keyring = keyring;
        listenerThreads = new ThreadPoolExecutor(
                LISTENER_THREADS, LISTENER_THREADS, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "fabric-config-watch");
                    thread.setDaemon(true);
                    return thread;
                });
        listenerThreads.allowCoreThreadTimeOut(true);
        requests.onStop(this::endWatches);
    }

    /** Returns a node's current configuration. The read is linearizable. */
    public CompletionStage<NodeConfig> get(NodeId node) {
        Objects.requireNonNull(node, "node");
        return requests.read(view -> {
            NodeConfigFactory factory = factoryFor(view);
            return factory.sign(node, factory.netmap(node));
        });
    }

    /**
     * Returns the pin that a {@link ConfigVerifier} needs: the SHA-256 of the SubjectPublicKeyInfo of the CA under which
     * configurations are signed. It is not secret. The read is linearizable.
     */
    public CompletionStage<Bytes> caPin() {
        return requests.read(view -> keyring.signer().caPin());
    }

    /**
     * Passes a node's current configuration to a listener, and then each configuration that differs from the previous
     * one in its content or signing key. The first is read linearizably. Later ones follow the local replica, so they
     * stop while it is cut off from the leader.
     *
     * <p>Calls to one listener never overlap, and their versions never decrease. A listener may block; it then skips to
     * the latest configuration. All watches share 16 threads, so that many blocked listeners delay the others.
     *
     * <p>Errors are reported by {@link ConfigWatch#ended}, including {@code LIMIT_REACHED} if {@link
     * ClusterLimits#MAX_NODES} watches are already open.
     */
    public ConfigWatch watch(NodeId node, Consumer<? super NodeConfig> listener) {
        Objects.requireNonNull(node, "node");
        Objects.requireNonNull(listener, "listener");
        ConfigWatch watch = new ConfigWatch(node, listener, this::localFactory, listenerThreads, this::unregister);
        if (register(watch)) {
            watch.startAfter(requests.execute(fabric::freshView));
        } else {
            watch.fail(RequestExecutor.rejection(
                    Reason.LIMIT_REACHED,
                    "the limit of " + MAX_WATCHES + " configuration watches is reached; close unused ones"));
        }
        return watch;
    }

    private NodeConfigFactory localFactory() {
        requests.requireRunning();
        fabric.requireConsistent();
        return factoryFor(fabric.view());
    }

    private NodeConfigFactory factoryFor(FabricStateView view) {
        NetmapSigner signer = keyring.signer();
        NodeConfigFactory factory = latestFactory;
        if (factory == null || !factory.isFor(view, signer)) {
            factory = new NodeConfigFactory(view, signer);
            latestFactory = factory;
        }
        return factory;
    }

    private synchronized boolean register(ConfigWatch watch) {
        if (subscription == null) {
            subscription = fabric.watch(view -> openWatches().forEach(ConfigWatch::onStateChange));
        }
        return watches.size() < MAX_WATCHES && watches.add(watch);
    }

    private synchronized void unregister(ConfigWatch watch) {
        watches.remove(watch);
        if (watches.isEmpty() && subscription != null) {
            subscription.close();
            subscription = null;
        }
    }

    private synchronized List<ConfigWatch> openWatches() {
        return List.copyOf(watches);
    }

    private void endWatches(String reason) {
        openWatches().forEach(watch -> watch.fail(new UnavailableException(reason, false, null)));
    }
}
