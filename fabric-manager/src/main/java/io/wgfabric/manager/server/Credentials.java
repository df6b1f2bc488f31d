package io.wgfabric.manager.server;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificate that a manager shows in TLS, and the authorities that it believes; TLS contexts made from it follow
 * both. An older list of authorities never replaces a newer one: a manager that comes back may have stored a newer one
 * than its state has so far. Thread-safe.
 */
final class Credentials {
    private final ReloadableKeyManager shown;
    private volatile TrustBundle authorities;

    /** The signing keys of the state that was read last. */
    private volatile @Nullable SigningKeyGenerations seen;

    Credentials(PrivateKey key, X509Certificate certificate, TrustBundle authorities) {
        shown = new ReloadableKeyManager(key, certificate, authorities);
        this.authorities = authorities;
    }

    static Credentials of(NodeStore node) throws IOException {
        return new Credentials(node.tlsKey(), node.certificate(), node.trustBundle());
    }

    X509Certificate certificate() {
        return shown.certificate();
    }

    TrustBundle authorities() {
        return authorities;
    }

    /** Believes the authorities of a state; cheap while they are the same as before. */
    void follow(FabricView view) {
        SigningKeyGenerations keys = view.signingKeyGenerations(SigningKeyType.AUTHORITY);
        if (view.cluster().isPresent() && !keys.equals(seen)) {
            believe(TrustBundle.of(Netmap.caCertificates(view)));
            seen = keys;
        }
    }

    private synchronized void believe(TrustBundle newest) {
        if (newest.isNewerThan(authorities)) {
            authorities = newest;
            shown.replace(shown.certificate(), newest);
        }
    }

    /** Shows another certificate for the same key from now on. */
    synchronized void show(X509Certificate certificate) {
        shown.replace(certificate, authorities);
    }

    ReloadableKeyManager keys() {
        return shown;
    }

    SSLContext tls(X509ExtendedTrustManager trust) {
        return TlsContexts.context(shown, trust);
    }

    @Override
    public String toString() {
        return "Credentials[" + shown.certificate().getSubjectX500Principal() + "]";
    }
}
