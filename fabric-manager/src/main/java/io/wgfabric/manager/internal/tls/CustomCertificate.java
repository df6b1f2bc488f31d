package io.wgfabric.manager.internal.tls;

import io.wgfabric.core.internal.crypto.PemFiles;
import io.wgfabric.manager.internal.storage.TlsSettings;
import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import io.wgfabric.protocol.internal.crypto.SubjectAltName;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;

/** An operator's certificate chain and private key, which a manager presents to browsers and API clients. Immutable. */
public final class CustomCertificate {
    /** A signature algorithm for each supported type of key. */
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    private final List<X509Certificate> chain;
    private final PrivateKey key;
    private final Set<SubjectAltName> names;

    private CustomCertificate(List<X509Certificate> chain, PrivateKey key) {
        this.chain = chain;
        this.key = key;
        names = SubjectAltName.allOf(chain.get(0));
    }

    /**
     * Reads the certificate that the settings name, if any. An expired one is accepted, because it must not keep the
     * manager from serving its nodes.
     *
     * @throws IOException if a file is unreadable or malformed, the key does not match, or the certificate has no names
     */
    public static Optional<CustomCertificate> load(TlsSettings settings) throws IOException {
        String certificateFile = settings.certificateFile();
        String keyFile = settings.keyFile();
        if (certificateFile == null || keyFile == null) {
            return Optional.empty();
        }
        CustomCertificate loaded = new CustomCertificate(
                PemFiles.readCertificates(Path.of(certificateFile)), PemFiles.readPrivateKey(Path.of(keyFile)));
        String algorithm = SIGNATURES.get(loaded.keyType());
        if (algorithm == null) {
            throw new IOException("the certificate in " + certificateFile + " must have an RSA, ECDSA or EdDSA key");
        }
        if (!loaded.keyMatches(algorithm)) {
            throw new IOException("the key in " + keyFile + " does not match the first certificate in "
                    + certificateFile + "; check --tls-key and --tls-cert");
        }
        if (loaded.names.isEmpty()) {
            throw new IOException("the certificate in " + certificateFile
                    + " has no subject alternative name; reissue it with the manager's DNS name or IP address");
        }
        return Optional.of(loaded);
    }

    private boolean keyMatches(String algorithm) {
        try {
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(key);
            signer.update(leaf().getEncoded());
            Signature verifier = Signature.getInstance(algorithm);
            verifier.initVerify(leaf().getPublicKey());
            verifier.update(leaf().getEncoded());
            return verifier.verify(signer.sign());
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /**
     * Returns whether a client expects this certificate. One that connects to an IP address sends no server name (RFC
     * 6066 section 3), so it matches if the certificate lists any address.
     */
    boolean isExpectedBy(ExtendedSSLSession handshake) {
        if (ClusterClientHello.matches(handshake)) {
            return false;
        }
        for (SNIServerName requested : handshake.getRequestedServerNames()) {
            if (requested instanceof SNIHostName host) {
                return names.stream().anyMatch(name -> name.matches(host.getAsciiName()));
            }
        }
        return names.stream().anyMatch(SubjectAltName::isAddress);
    }

    X509Certificate leaf() {
        return chain.get(0);
    }

    List<X509Certificate> chain() {
        return chain;
    }

    PrivateKey key() {
        return key;
    }

    String keyType() {
        return leaf().getPublicKey().getAlgorithm();
    }
}
