package io.wgfabric.manager.internal.server;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A manager's TLS certificate and trust bundle. SSL contexts created from this object see updates to both. An older
 * trust bundle never replaces a newer one, because a restarted manager may have persisted a newer bundle than its
 * replica has applied so far. Thread-safe.
 */
public final class ManagerCredentials {
    private final ReloadableKeyManager keyManager;
    private volatile TrustBundle trustBundle;

    private volatile @Nullable SigningKeyVersions lastSigningKeys;

    ManagerCredentials(PrivateKey key, X509Certificate certificate, TrustBundle trustBundle) {
        keyManager = new ReloadableKeyManager(key, certificate, trustBundle);
        this.trustBundle = trustBundle;
    }

    public static ManagerCredentials of(IdentityStore node) throws IOException {
        return new ManagerCredentials(node.tlsKey(), node.certificate(), node.trustBundle());
    }

    X509Certificate certificate() {
        return keyManager.certificate();
    }

    public TrustBundle trustBundle() {
        return trustBundle;
    }

    /** Updates the trusted CA certificates from the given cluster state. Cheap if the CAs are unchanged. */
    void updateTrustBundle(FabricStateView view) {
        SigningKeyVersions keys = view.signingKeyGenerations(SigningKeyType.CA);
        if (view.cluster().isPresent() && !keys.equals(lastSigningKeys)) {
            trustIfNewer(TrustBundle.of(Netmap.caCertificates(view)));
            lastSigningKeys = keys;
        }
    }

    private synchronized void trustIfNewer(TrustBundle candidate) {
        if (candidate.isNewerThan(trustBundle)) {
            trustBundle = candidate;
            keyManager.replace(keyManager.certificate(), candidate);
        }
    }

    /** Replaces the certificate with another one for the same key. */
    synchronized void setCertificate(X509Certificate certificate) {
        keyManager.replace(certificate, trustBundle);
    }

    ReloadableKeyManager keyManager() {
        return keyManager;
    }

    public SSLContext sslContext(X509ExtendedTrustManager trust) {
        return TlsContexts.context(keyManager, trust);
    }

    @Override
    public String toString() {
        return "ManagerCredentials[" + keyManager.certificate().getSubjectX500Principal() + "]";
    }
}
