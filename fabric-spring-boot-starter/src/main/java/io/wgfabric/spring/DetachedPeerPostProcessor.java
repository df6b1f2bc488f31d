package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.core.env.Environment;

/**
 * Substitutes a detached peer in a {@linkplain RunMode#isDetached detached run}. It also replaces a bean that the
 * application defines, whose factory method would join the cluster.
 */
final class DetachedPeerPostProcessor implements InstantiationAwareBeanPostProcessor, DisposableBean {
    private static final System.Logger LOGGER = System.getLogger(DetachedPeerPostProcessor.class.getName());

    private final Environment environment;
    private final List<FabricPeer> peers = new CopyOnWriteArrayList<>();

    DetachedPeerPostProcessor(Environment environment) {
        this.environment = environment;
    }

    @Override
    public @Nullable Object postProcessBeforeInstantiation(Class<?> type, String name) {
        if (type != FabricPeer.class || !RunMode.isDetached(environment)) {
            return null;
        }
        LOGGER.log(System.Logger.Level.INFO, "The peer is detached, and joins no cluster; see fabric.peer.detached");
        try {
            FabricPeer peer = FabricPeer.detached();
            peers.add(peer);
            return peer;
        } catch (IOException e) {
            throw new FabricStartupException(
                    "Cannot create a detached peer: " + e.getMessage(), "Make sure that the helper can run here.", e);
        }
    }

    /** Spring does not close a bean that it has not instantiated. */
    @Override
    public void destroy() throws IOException {
        for (FabricPeer peer : peers) {
            peer.close();
        }
    }
}
