package io.wgfabric.manager.internal.rest;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that lets every client complete the TLS handshake, with or without a certificate. A foreign
 * certificate is later treated as absent, so the client gets an error response instead of a broken connection. TLS
 * still proves possession of the key; {@link AuthFilter} validates the certificate.
 */
public final class PermissiveClientTrustManager extends X509ExtendedTrustManager {
    private final X509Certificate ca;

    /** Creates a trust manager whose only accepted issuer is the given CA. TLS clients use it to pick a certificate. */
    public PermissiveClientTrustManager(X509Certificate ca) {
        this.ca = ca;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {
        // See the class comment.
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {
        // See the class comment.
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {
        // See the class comment.
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw new CertificateException("PermissiveClientTrustManager cannot verify TLS servers");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        throw new CertificateException("PermissiveClientTrustManager cannot verify TLS servers");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("PermissiveClientTrustManager cannot verify TLS servers");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[] {ca};
    }
}
