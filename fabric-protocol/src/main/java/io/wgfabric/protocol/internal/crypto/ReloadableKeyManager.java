package io.wgfabric.protocol.internal.crypto;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A TLS key manager whose certificate can be replaced at run time. New handshakes use the new certificate; open
 * connections are unaffected. An expired certificate is still presented, so that the peer can report why it rejects it.
 * Thread-safe.
 */
public final class ReloadableKeyManager extends X509ExtendedKeyManager {
    private static final String ALIAS = "node";
    private static final String KEY_TYPE = "EC";

    private final PrivateKey key;
    private volatile List<X509Certificate> chain;

    /**
     * Creates a TLS key manager that presents the full certificate chain. Clients that know only the CA's fingerprint
     * need the chain.
     */
    public ReloadableKeyManager(PrivateKey key, X509Certificate certificate, TrustBundle trustBundle) {
        this.key = key;
        chain = buildChain(certificate, trustBundle);
    }

    ReloadableKeyManager(PrivateKey key, X509Certificate selfSigned) {
        this.key = key;
        chain = List.of(selfSigned);
    }

    /** Presents a new certificate for the same private key in subsequent TLS handshakes. */
    public void replace(X509Certificate certificate, TrustBundle trustBundle) {
        chain = buildChain(certificate, trustBundle);
    }

    private static List<X509Certificate> buildChain(X509Certificate certificate, TrustBundle trustBundle) {
        return Stream.concat(Stream.of(certificate), trustBundle.issuerChain(certificate).stream())
                .toList();
    }

    public X509Certificate certificate() {
        return chain.get(0);
    }

    private static @Nullable String alias(String... keyTypes) {
        return Arrays.asList(keyTypes).contains(KEY_TYPE) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return alias(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return alias(keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return alias(keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return alias(keyType);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }
}
