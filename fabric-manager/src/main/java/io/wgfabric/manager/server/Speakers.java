package io.wgfabric.manager.server;

import io.wgfabric.api.ClusterId;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.TrustBundle;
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
 * Returns the node that a certificate chain speaks for, by the authorities that are believed now, whatever the time: a
 * connection outlives its certificate, but not the certificate's authority. {@link ManagerTrust} decides whether that
 * node may speak. Answers are remembered, since this is asked all the time. Thread-safe.
 */
final class Speakers implements Function<X509Certificate[], Optional<String>> {
    private static final int MAX_REMEMBERED = 100;

    private final ClusterTrustManager trust;
    private final Map<X509Certificate, String> remembered = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<X509Certificate, String> eldest) {
            return size() > MAX_REMEMBERED;
        }
    };
    private @Nullable TrustBundle under;

    Speakers(ClusterId cluster, Supplier<TrustBundle> authorities) {
        trust = new ClusterTrustManager(authorities, cluster, any -> true, InstantSource.system());
    }

    @Override
    public synchronized Optional<String> apply(X509Certificate[] chain) {
        TrustBundle now = trust.trustBundle();
        if (!now.equals(under)) {
            remembered.clear();
            under = now;
        }
        if (chain.length == 0) {
            return Optional.empty();
        }
        Optional<String> known = Optional.ofNullable(remembered.get(chain[0]));
        Optional<String> speaker = known.isPresent() ? known : speaker(chain);
        // A refusal is not remembered: the rest of the chain, or the time, may be different when it is shown again.
        speaker.ifPresent(node -> remembered.put(chain[0], node));
        return speaker;
    }

    private Optional<String> speaker(X509Certificate[] chain) {
        try {
            return Optional.of(trust.verifyIgnoringValidity(chain).node().text());
        } catch (CertificateException e) {
            return Optional.empty();
        }
    }
}
