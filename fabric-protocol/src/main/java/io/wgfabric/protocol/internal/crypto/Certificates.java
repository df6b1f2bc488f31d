package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERSet;
import org.bouncycastle.asn1.pkcs.CertificationRequestInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/** Utilities for encoding and decoding X.509 certificates and creating CSRs. */
public final class Certificates {
    /** The maximum size of a certificate or CSR, in bytes. */
    public static final int MAX_BYTES = 8192;

    /** ECDSA with SHA-256 (RFC 5758 section 3.2). */
    static final AlgorithmIdentifier SIGNATURE_ALGORITHM =
            new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

    private Certificates() {}

    /** Decodes a DER-encoded X.509 certificate. Throws {@link CryptoException} if it is malformed. */
    public static X509Certificate decode(Bytes der) {
        if (der.length() > MAX_BYTES) {
            throw new CryptoException("certificate must be at most " + MAX_BYTES + " bytes");
        }
        try {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(der.toArray()));
        } catch (CertificateException | RuntimeException e) {
            // The JDK throws undocumented exceptions for some keys, such as an empty Ed25519 key.
            throw new CryptoException("malformed certificate", e);
        }
    }

    public static Bytes encode(X509Certificate certificate) {
        try {
            return Bytes.of(certificate.getEncoded());
        } catch (CertificateException e) {
            throw new CryptoException("cannot encode the certificate", e);
        }
    }

    /** Returns the URI subject alternative names of a certificate (RFC 5280 section 4.2.1.6). */
    static List<String> uris(X509Certificate certificate) {
        return alternativeNames(certificate, GeneralName.uniformResourceIdentifier);
    }

    static List<String> alternativeNames(X509Certificate certificate, int type) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .filter(name -> name.get(0).equals(type))
                            .map(name -> String.valueOf(name.get(1)))
                            .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** Creates a DER-encoded CSR (RFC 2986) that proves possession of the key. The CA ignores its subject. */
    public static Bytes createCsr(KeyPair keyPair) {
        var key = SubjectPublicKeyInfo.getInstance(keyPair.getPublic().getEncoded());
        var request = new CertificationRequestInfo(new X500Name("CN=node"), key, new DERSet());
        try {
            return sign(request, Signature.getInstance(SignatureProviderSelector.ECDSA), keyPair.getPrivate());
        } catch (GeneralSecurityException | IOException e) {
            throw new CryptoException("cannot create the CSR", e);
        }
    }

    /** Signs the content of a certificate or CSR in their common form (RFC 5280 section 4.1, RFC 2986 section 4.2). */
    static Bytes sign(ASN1Object content, Signature ecdsa, PrivateKey key)
            throws GeneralSecurityException, IOException {
        ecdsa.initSign(key);
        ecdsa.update(content.getEncoded(ASN1Encoding.DER));
        ASN1Encodable[] envelope = {content, SIGNATURE_ALGORITHM, new DERBitString(ecdsa.sign())};
        return Bytes.of(new DERSequence(envelope).getEncoded(ASN1Encoding.DER));
    }
}
