package io.wgfabric.manager;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.manager.internal.rest.PermissiveClientTrustManager;
import io.wgfabric.manager.internal.server.ClusterDiscovery;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.net.Socket;
import java.security.KeyPair;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of the HTTP server that serves a manager's API. The cluster issues and renews the certificate,
 * and new handshakes pick it up, so the server is configured only once.
 *
 * <p>The server must use TLS 1.3 and must request, but not require, a client certificate: joined nodes present one,
 * joining nodes do not. The handshake accepts any client certificate and leaves verification to the handler, so the
 * application's own routes must not treat it as authentication. Thread-safe.
 */
public final class ManagerTlsConfig {
    private static final String ALIAS = "wgfabric";

    private final String host;
    private final @Nullable X509ExtendedKeyManager applicationKeyManager;
    private final ReloadableKeyManager placeholder;
    private final X509ExtendedKeyManager keyManager = new SniKeyManager();
    private final X509ExtendedTrustManager trustManager;
    private final SSLContext context;
    private volatile @Nullable X509ExtendedKeyManager activeCertificate;

    ManagerTlsConfig(String host, @Nullable X509ExtendedKeyManager applicationKeyManager) {
        this.host = host;
        this.applicationKeyManager = applicationKeyManager;
        KeyPair keyPair = KeyPairs.generateP256();
        X509Certificate placeholderCa = CertificateAuthority.create(ClusterId.of(0), keyPair, Instant.now())
                .certificate();
        placeholder = new ReloadableKeyManager(keyPair.getPrivate(), placeholderCa, TrustBundle.of(placeholderCa));
        // No browser has a certificate from this CA, so none prompts its user to select one.
        trustManager = new PermissiveClientTrustManager(placeholderCa);
        context = TlsContexts.context(keyManager, trustManager);
    }

    /** Returns an SSL context that uses {@link #keyManager} and {@link #trustManager}. */
    public SSLContext context() {
        return context;
    }

    public X509ExtendedKeyManager keyManager() {
        return keyManager;
    }

    public X509ExtendedTrustManager trustManager() {
        return trustManager;
    }

    /** Sets the certificate for new TLS handshakes. With null, all handshakes for the manager's hostname fail. */
    void setCertificate(@Nullable X509ExtendedKeyManager certificate) {
        activeCertificate = certificate;
    }

    /** Presents a self-signed certificate while this manager has no cluster. {@link ClusterDiscovery} accepts it. */
    void usePlaceholder() {
        activeCertificate = placeholder;
    }

    /** Returns whether a TLS handshake is meant for the embedding application. See RFC 6066 section 3 (SNI). */
    private boolean isForApplication(@Nullable SSLSession handshake) {
        return handshake instanceof ExtendedSSLSession session
                && !ClusterClientHello.matches(session)
                && session.getRequestedServerNames().stream()
                        .anyMatch(name -> name instanceof SNIHostName hostName
                                && !hostName.getAsciiName().equalsIgnoreCase(host));
    }

    private final class SniKeyManager extends X509ExtendedKeyManager {
        private @Nullable String fabricAlias(String keyType) {
            return activeCertificate != null && keyType.equals("EC") ? ALIAS : null;
        }

        private @Nullable X509ExtendedKeyManager delegateFor(String alias) {
            return ALIAS.equals(alias) ? activeCertificate : applicationKeyManager;
        }

        @Override
        public @Nullable String chooseEngineServerAlias(
                String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
            return applicationKeyManager != null && engine != null && isForApplication(engine.getHandshakeSession())
                    ? applicationKeyManager.chooseEngineServerAlias(keyType, issuers, engine)
                    : fabricAlias(keyType);
        }

        @Override
        public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return applicationKeyManager != null
                            && socket instanceof SSLSocket sslSocket
                            && isForApplication(sslSocket.getHandshakeSession())
                    ? applicationKeyManager.chooseServerAlias(keyType, issuers, socket)
                    : fabricAlias(keyType);
        }

        @Override
        public X509Certificate @Nullable [] getCertificateChain(String alias) {
            X509ExtendedKeyManager delegate = delegateFor(alias);
            return delegate == null ? null : delegate.getCertificateChain(alias);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            X509ExtendedKeyManager delegate = delegateFor(alias);
            return delegate == null ? null : delegate.getPrivateKey(alias);
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return null;
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return new String[0];
        }
    }
}
