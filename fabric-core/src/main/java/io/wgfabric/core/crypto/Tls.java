package io.wgfabric.core.crypto;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Makes contexts of TLS 1.3 (RFC 8446). */
public final class Tls {
    /** The system property with the curves that TLS uses to agree on keys. */
    private static final String GROUPS = "jdk.tls.namedGroups";

    private Tls() {}

    /**
     * Has this whole process agree on keys by P-256 alone, unless its user has chosen. Every TLS implementation has that
     * curve (RFC 8446 section 9.1); with more of them a client makes a second key for each connection. This must be
     * called before TLS is used, and only by programs: a library leaves the choice to its application.
     */
    public static void useOneCurve() {
        if (System.getProperty(GROUPS) == null) {
            System.setProperty(GROUPS, "secp256r1");
        }
    }

    /**
     * Makes a context that shows this node's certificate.
     *
     * @param authority sent along, so that somebody who has only its pin can check it
     */
    public static SSLContext context(
            PrivateKey key, X509Certificate certificate, X509Certificate authority, X509ExtendedTrustManager trust) {
        return context(new ShownCertificate(key, certificate, Authorities.of(authority)), trust);
    }

    /** Makes a context that shows at each handshake the certificate that {@code shown} has then. */
    public static SSLContext context(X509ExtendedKeyManager shown, X509ExtendedTrustManager trust) {
        return context(new KeyManager[] {shown}, trust);
    }

    /** Makes a context of a client that has no certificate. */
    public static SSLContext context(X509ExtendedTrustManager trust) {
        return context((KeyManager @Nullable []) null, trust);
    }

    private static SSLContext context(KeyManager @Nullable [] keys, X509ExtendedTrustManager trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(keys, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new CryptoException("the TLS context cannot be made", e);
        }
    }
}
