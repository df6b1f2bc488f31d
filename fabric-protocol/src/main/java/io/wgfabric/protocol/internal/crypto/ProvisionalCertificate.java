package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.jspecify.annotations.Nullable;

/**
 * Lets a node keep using the connection on which it has joined. HTTP/2 cannot add a client certificate after the handshake
 * (RFC 9113 section 9.2.3), so a joining node presents a self-signed one, which proves that it has its key and grants nothing.
 * Its later requests carry the certificate that the cluster has issued for the same key in a header.
 */
public final class ProvisionalCertificate {
    /** The request header with the issued certificate, as Base64 of its DER encoding. */
    public static final String HEADER = "Fabric-Certificate";

    private ProvisionalCertificate() {}

    /** Returns a key manager that presents a self-signed certificate. */
    public static X509ExtendedKeyManager keyManager(KeyPair keys) {
        var name = new X500Name("CN=joining node");
        var validity = new CertificateBuilder.Validity(Instant.EPOCH, Instant.EPOCH);
        try {
            Bytes encoded = new CertificateBuilder(name, BigInteger.ONE, validity, name, keys.getPublic())
                    .sign(Signature.getInstance(SignatureProviderSelector.ECDSA), keys.getPrivate());
            return new ReloadableKeyManager(keys.getPrivate(), Certificates.decode(encoded));
        } catch (GeneralSecurityException | IOException e) {
            throw new CryptoException("cannot create the certificate for the join request", e);
        }
    }

    public static String toHeader(X509Certificate issued) {
        return Base64.getEncoder().encodeToString(Certificates.encode(issued).toArray());
    }

    /**
     * Returns the certificate in the header, if it is for the key that the client has used in the TLS handshake. The
     * caller must still verify it.
     */
    public static Optional<X509Certificate> fromHeader(
            @Nullable String header, X509Certificate @Nullable [] presented) {
        if (header == null || presented == null || presented.length == 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(Certificates.decode(Bytes.of(Base64.getDecoder().decode(header))))
                    .filter(issued -> MessageDigest.isEqual(
                            issued.getPublicKey().getEncoded(),
                            presented[0].getPublicKey().getEncoded()));
        } catch (CryptoException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
