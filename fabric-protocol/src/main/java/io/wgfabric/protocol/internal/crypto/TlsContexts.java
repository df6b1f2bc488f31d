package io.wgfabric.protocol.internal.crypto;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Creates TLS 1.3 contexts (RFC 8446). */
public final class TlsContexts {
    private static final String NAMED_GROUPS_PROPERTY = "jdk.tls.namedGroups";

    private TlsContexts() {}

    /**
     * Restricts TLS key exchange to P-256 for the entire process. Does nothing if the user has configured the key
     * exchange groups. Every TLS implementation supports P-256 (RFC 8446 section 9.1), and offering more groups costs a
     * client a second key pair per connection. Call this before TLS is first used, and never from library code.
     */
    public static void restrictToP256() {
        if (System.getProperty(NAMED_GROUPS_PROPERTY) == null) {
            System.setProperty(NAMED_GROUPS_PROPERTY, "secp256r1");
        }
    }

    /** Creates a TLS context that presents a fixed node certificate, followed by its CA certificate. */
    public static SSLContext context(
            PrivateKey key, X509Certificate certificate, X509Certificate ca, X509ExtendedTrustManager trustManager) {
        return context(new ReloadableKeyManager(key, certificate, TrustBundle.of(ca)), trustManager);
    }

    public static SSLContext context(X509ExtendedKeyManager keyManager, X509ExtendedTrustManager trustManager) {
        return context(new KeyManager[] {keyManager}, trustManager);
    }

    public static SSLContext context(X509ExtendedTrustManager trustManager) {
        return context((KeyManager @Nullable []) null, trustManager);
    }

    private static SSLContext context(KeyManager @Nullable [] keyManagers, X509ExtendedTrustManager trustManager) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(keyManagers, new TrustManager[] {trustManager}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new CryptoException("cannot create the TLS context", e);
        }
    }
}
