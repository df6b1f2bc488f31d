package io.wgfabric.core.internal.configs;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.ConfigProvider;
import io.wgfabric.core.ConfigWatch;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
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

/** Builds node configurations from the local replica, and signs them. */
public final class DefaultConfigProvider implements ConfigProvider {
    private static final int LISTENER_THREADS = 16;
    private static final int MAX_WATCHES = ClusterLimits.MAX_NODES;

    private final FabricStateReplica fabric;
    private final RequestExecutor requests;
    private final ClusterKeyring keyring;

    /** Runs the listeners. Each watch queues at most one task, and idle threads exit, so it needs no shutdown. */
    private final ThreadPoolExecutor listenerThreads;

    private volatile @Nullable NodeConfigFactory latestFactory;

    // Guarded by this. The subscription exists only while there are watches.
    private final Set<DefaultConfigWatch> watches = new HashSet<>();
    private StateReplica.@Nullable Subscription subscription;

    public DefaultConfigProvider(FabricStateReplica fabric, RequestExecutor requests, ClusterKeyring keyring) {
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

    @Override
    public CompletionStage<NodeConfig> get(NodeId node) {
        Objects.requireNonNull(node, "node");
        return requests.read(view -> {
            NodeConfigFactory factory = factoryFor(view);
            return factory.sign(node, factory.netmap(node));
        });
    }

    @Override
    public CompletionStage<Bytes> caPin() {
        return requests.read(view -> keyring.signer().caPin());
    }

    @Override
    public ConfigWatch watch(NodeId node, Consumer<? super NodeConfig> listener) {
        Objects.requireNonNull(node, "node");
        Objects.requireNonNull(listener, "listener");
        DefaultConfigWatch watch =
                new DefaultConfigWatch(node, listener, this::localFactory, listenerThreads, this::unregister);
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

    private synchronized boolean register(DefaultConfigWatch watch) {
        if (subscription == null) {
            subscription = fabric.watch(view -> openWatches().forEach(DefaultConfigWatch::onStateChange));
        }
        return watches.size() < MAX_WATCHES && watches.add(watch);
    }

    private synchronized void unregister(DefaultConfigWatch watch) {
        watches.remove(watch);
        if (watches.isEmpty() && subscription != null) {
            subscription.close();
            subscription = null;
        }
    }

    private synchronized List<DefaultConfigWatch> openWatches() {
        return List.copyOf(watches);
    }

    private void endWatches(String reason) {
        openWatches().forEach(watch -> watch.fail(new UnavailableException(reason, false, null)));
    }
}
