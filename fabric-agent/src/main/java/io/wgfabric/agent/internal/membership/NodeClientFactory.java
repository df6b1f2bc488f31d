package io.wgfabric.agent.internal.membership;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.HttpClientPool;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.EnrollmentClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Creates manager API clients that authenticate with the node's certificate. */
public final class NodeClientFactory {
    private NodeClientFactory() {}

    /**
     * Creates an API client for the cluster's managers. Their addresses come from the stored netmap, or else from the
     * list recorded when the node joined.
     */
    public static ControlPlaneClient of(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        ControlPlaneClient client = of(store, identity.managers());
        try {
            Netmap netmap = store.netmap();
            client.setManagers(netmap.managerApis());
            client.setOverlayAddresses(overlayApis(identity, netmap));
        } catch (IOException e) {
            // Keep the managers recorded at join time.
        }
        return client;
    }

    /** Returns a client that connects to the given managers ({@code HOST:PORT}) with the node's certificate. */
    public static ControlPlaneClient of(LocalNodeStore store, List<String> managers) throws IOException {
        Supplier<ReloadableKeyManager> keyManager = keyManager(store.identityStore());
        ClusterTrustManager trust = trustManager(store.identityStore());
        Supplier<SSLContext> tls = () -> TlsContexts.context(keyManager.get(), trust);
        ControlPlaneClient joined = store.takeJoinConnection().orElse(null);
        if (joined != null) {
            joined.continueAs(store.identityStore().certificate(), tls);
            joined.setManagers(managers);
            return joined;
        }
        ProxySettings proxies = ProxySettings.forRole(store.identity().role());
        return new ControlPlaneClient(new HttpClientPool(tls, proxies), managers, null);
    }

    /** Returns a client that needs neither a valid certificate nor, once it is created, the node's files. */
    public static EnrollmentClient enrollment(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        TrustBundle cas = store.identityStore().trustBundle();
        var client = new EnrollmentClient(
                new ClusterTrustManager(
                        () -> cas, identity.cluster(), node -> node.role() == NodeRole.MGMT, InstantSource.system()),
                identity.managers());
        try {
            // A user's link names the manager that responds, and the provider may accept only the name used for the
            // join.
            return client.preferring(store.netmap().managerApis())
                    .preferring(identity.managers().stream().limit(1).toList());
        } catch (IOException e) {
            return client;
        }
    }

    /** Returns the managers' overlay addresses, unless the operating system has no route to them. */
    public static List<String> overlayApis(IdentityStore.Identity identity, Netmap netmap) {
        return identity.runsInUserspace() ? List.of() : netmap.managerOverlayApis();
    }

    /** Returns a TLS context that presents the node's current certificate and trusts the cluster's managers. */
    static SSLContext tlsContext(IdentityStore store) throws IOException {
        return TlsContexts.context(keyManager(store).get(), trustManager(store));
    }

    /** Reads the files now, but builds the chain on first use. Its signature checks need not delay the tunnels. */
    private static Supplier<ReloadableKeyManager> keyManager(IdentityStore store) throws IOException {
        var key = store.tlsKey();
        var certificate = store.certificate();
        var trustBundle = store.trustBundle();
        return () -> new ReloadableKeyManager(key, certificate, trustBundle);
    }

    /** Returns a trust manager that accepts only managers of the node's cluster. */
    public static ClusterTrustManager trustManager(IdentityStore store) throws IOException {
        return new ClusterTrustManager(
                store::lastTrustedCas,
                store.identity().cluster(),
                node -> node.role() == NodeRole.MGMT,
                InstantSource.system());
    }
}
