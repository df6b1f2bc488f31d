package io.wgfabric.agent;

import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLContext;

/** Clients that show a node's own certificate. */
public final class NodeClients {
    private NodeClients() {}

    /**
     * Returns a client that asks the managers which the node knows, from its newest configuration or else from its
     * join.
     */
    public static ControlClient of(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        ControlClient client = of(store, identity.managers());
        try {
            SignedNetmap stored = store.netmap().orElse(SignedNetmap.of(""));
            Netmap netmap = new NetmapVerifier(identity.cluster(), store::believed, InstantSource.system())
                    .restore(stored)
                    .verified()
                    .netmap();
            client.setManagers(netmap.managerApis());
            client.setWithin(netmap.managerOverlayApis());
        } catch (CryptoException e) {
            // The managers of the join may still be there.
            return client;
        }
        return client;
    }

    /** @param managers {@code HOST:PORT} of the managers to ask */
    public static ControlClient of(NodeStore store, List<String> managers) throws IOException {
        ReloadableKeyManager shown = shown(store);
        ClusterTrustManager trust = trust(store);
        return new ControlClient(new HttpClients(() -> TlsContexts.context(shown, trust)), managers, null);
    }

    /**
     * Returns a TLS context that shows the certificate which the node has now, and believes managers of its cluster.
     */
    static SSLContext tls(NodeStore store) throws IOException {
        return TlsContexts.context(shown(store), trust(store));
    }

    private static ReloadableKeyManager shown(NodeStore store) throws IOException {
        return new ReloadableKeyManager(store.tlsKey(), store.certificate(), store.authorities());
    }

    /** Returns the trust in the managers of the node's cluster. */
    public static ClusterTrustManager trust(NodeStore store) throws IOException {
        return new ClusterTrustManager(
                store::believed, store.identity().cluster(), node -> node.role() == Role.MGMT, InstantSource.system());
    }
}
