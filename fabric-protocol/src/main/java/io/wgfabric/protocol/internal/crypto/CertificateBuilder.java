package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Assembles one X.509 certificate (RFC 5280 section 4.1). BouncyCastle's builder is in {@code bcpkix}, which fails if
 * the application brings another version or edition of {@code bcprov}.
 */
final class CertificateBuilder {
    private final V3TBSCertificateGenerator content = new V3TBSCertificateGenerator();
    private final ExtensionsGenerator extensions = new ExtensionsGenerator();

    record Validity(Time notBefore, Time notAfter) {
        Validity(Instant notBefore, Instant notAfter) {
            this(new Time(Date.from(notBefore)), new Time(Date.from(notAfter)));
        }
    }

    CertificateBuilder(X500Name issuer, BigInteger serial, Validity validity, X500Name subject, PublicKey key) {
        content.setSignature(Certificates.SIGNATURE_ALGORITHM);
        content.setIssuer(issuer);
        content.setSerialNumber(new ASN1Integer(serial));
        content.setStartDate(validity.notBefore());
        content.setEndDate(validity.notAfter());
        content.setSubject(subject);
        content.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
    }

    void addExtension(ASN1ObjectIdentifier type, boolean critical, ASN1Encodable value) {
        try {
            extensions.addExtension(type, critical, value);
        } catch (IOException e) {
            throw new CryptoException("cannot encode the certificate extension " + type, e);
        }
    }

    /** Adds what strict verifiers need to find the issuer (RFC 5280 sections 4.2.1.1 and 4.2.1.2). */
    void addKeyIdentifiers(PublicKey subject, @Nullable PublicKey issuer) {
        addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(identifier(subject)));
        if (issuer != null) {
            addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(identifier(issuer)));
        }
    }

    private static byte[] identifier(PublicKey key) {
        var info = SubjectPublicKeyInfo.getInstance(key.getEncoded());
        try {
            return MessageDigest.getInstance("SHA-1")
                    .digest(info.getPublicKeyData().getBytes());
        } catch (NoSuchAlgorithmException e) {
            throw new CryptoException(
                    "this Java runtime does not support SHA-1, which certificate key identifiers require", e);
        }
    }

    /** Returns the certificate in DER form. */
    Bytes sign(Signature ecdsa, PrivateKey key) throws GeneralSecurityException, IOException {
        if (!extensions.isEmpty()) {
            content.setExtensions(extensions.generate());
        }
        return Certificates.sign(content.generateTBSCertificate(), ecdsa, key);
    }
}
