package io.wgfabric.core.internal.configs;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import org.jspecify.annotations.Nullable;

/** Builds and signs the configurations of nodes on request, and shares that work within a state version. Thread-safe. */
public final class ConfigProvider {
    private final ClusterKeyring keyring;
    private volatile @Nullable NodeConfigFactory latestFactory;

    public ConfigProvider(ClusterKeyring keyring) {
        this.keyring = keyring;
    }

    public Bytes caPin() {
        return keyring.signer().caPin();
    }

    public NodeConfigFactory factoryFor(FabricStateView view) {
        NetmapSigner signer = keyring.signer();
        NodeConfigFactory factory = latestFactory;
        if (factory == null || !factory.isFor(view, signer)) {
            factory = new NodeConfigFactory(view, signer);
            latestFactory = factory;
        }
        return factory;
    }
}
