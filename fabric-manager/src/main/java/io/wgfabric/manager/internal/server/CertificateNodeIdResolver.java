package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a certificate chain to a node ID, if a currently trusted CA issued it. Expiry is ignored: a connection may
 * outlive its certificate, but not the issuing CA. {@link ReplicationAuthorizer} decides whether the node is
 * authorized. Results are cached because lookups are frequent. Thread-safe.
 */
final class CertificateNodeIdResolver implements Function<X509Certificate[], Optional<String>> {
    private static final int MAX_CACHE_SIZE = 100;

    private final ClusterTrustManager trust;
    private final Map<X509Certificate, String> cache = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<X509Certificate, String> eldest) {
            return size() > MAX_CACHE_SIZE;
        }
    };
    private @Nullable TrustBundle cachedBundle;

    CertificateNodeIdResolver(ClusterId cluster, Supplier<TrustBundle> trustBundle) {
        trust = new ClusterTrustManager(trustBundle, cluster, any -> true, InstantSource.system());
    }

    @Override
    public synchronized Optional<String> apply(X509Certificate[] chain) {
        TrustBundle currentBundle = trust.trustBundle();
        if (!currentBundle.equals(cachedBundle)) {
            cache.clear();
            cachedBundle = currentBundle;
        }
        if (chain.length == 0) {
            return Optional.empty();
        }
        Optional<String> cached = Optional.ofNullable(cache.get(chain[0]));
        Optional<String> nodeId = cached.isPresent() ? cached : verify(chain);
        // Do not cache failures, because the rest of the chain or the time may differ on the next attempt.
        nodeId.ifPresent(node -> cache.put(chain[0], node));
        return nodeId;
    }

    private Optional<String> verify(X509Certificate[] chain) {
        try {
            return Optional.of(trust.verifyIgnoringValidity(chain).node().text());
        } catch (CertificateException e) {
            return Optional.empty();
        }
    }
}
