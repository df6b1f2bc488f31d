package io.wgfabric.manager;

import io.wgfabric.api.ClusterId;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.manager.rest.OpenTrust;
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
 * The TLS for the server in which a manager is mounted. The fabric issues and renews the certificate, and the next
 * handshake shows it, so the server is set up once. The server must speak TLS 1.3, and ask clients for a certificate
 * without demanding one: nodes show theirs, newcomers have none. Any certificate passes the handshake, and the handler
 * judges it, so it proves nothing to the application's own routes. Thread-safe.
 */
public final class ServerTls {
    private static final String ALIAS = "wgfabric";

    private final String host;
    private final @Nullable X509ExtendedKeyManager application;
    private final ReloadableKeyManager placeholder;
    private final X509ExtendedKeyManager keys = new Chooser();
    private final X509ExtendedTrustManager trust;
    private final SSLContext context;
    private volatile @Nullable ReloadableKeyManager shown;

    ServerTls(String host, @Nullable X509ExtendedKeyManager application) {
        this.host = host;
        this.application = application;
        KeyPair pair = KeyPairs.generateP256();
        X509Certificate own = CertificateAuthority.create(ClusterId.of(0), pair, Instant.now())
                .certificate();
        placeholder = new ReloadableKeyManager(pair.getPrivate(), own, TrustBundle.of(own));
        // No browser has a certificate of this authority, so none asks its user to choose one.
        trust = new OpenTrust(own);
        context = TlsContexts.context(keys, trust);
    }

    /** Returns a context of {@link #keyManager} and {@link #trustManager}. */
    public SSLContext context() {
        return context;
    }

    public X509ExtendedKeyManager keyManager() {
        return keys;
    }

    public X509ExtendedTrustManager trustManager() {
        return trust;
    }

    /** @param certificate null to let no handshake of the fabric succeed */
    void show(@Nullable ReloadableKeyManager certificate) {
        shown = certificate;
    }

    /** Shows a certificate that nobody believes, which is enough for {@link Discovery}. */
    void showPlaceholder() {
        shown = placeholder;
    }

    /** Returns whether a client asks for another host than the fabric's (RFC 6066 section 3). */
    private boolean isForApplication(@Nullable SSLSession handshake) {
        return handshake instanceof ExtendedSSLSession session
                && session.getRequestedServerNames().stream()
                        .anyMatch(name -> name instanceof SNIHostName asked
                                && !asked.getAsciiName().equalsIgnoreCase(host));
    }

    private final class Chooser extends X509ExtendedKeyManager {
        private @Nullable String own(String keyType) {
            return shown != null && keyType.equals("EC") ? ALIAS : null;
        }

        private @Nullable X509ExtendedKeyManager holderOf(String alias) {
            return ALIAS.equals(alias) ? shown : application;
        }

        @Override
        public @Nullable String chooseEngineServerAlias(
                String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
            return application != null && engine != null && isForApplication(engine.getHandshakeSession())
                    ? application.chooseEngineServerAlias(keyType, issuers, engine)
                    : own(keyType);
        }

        @Override
        public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return application != null
                            && socket instanceof SSLSocket secure
                            && isForApplication(secure.getHandshakeSession())
                    ? application.chooseServerAlias(keyType, issuers, socket)
                    : own(keyType);
        }

        @Override
        public X509Certificate @Nullable [] getCertificateChain(String alias) {
            X509ExtendedKeyManager holder = holderOf(alias);
            return holder == null ? null : holder.getCertificateChain(alias);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            X509ExtendedKeyManager holder = holderOf(alias);
            return holder == null ? null : holder.getPrivateKey(alias);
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
