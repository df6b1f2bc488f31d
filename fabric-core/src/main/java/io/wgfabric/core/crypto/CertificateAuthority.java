package io.wgfabric.core.crypto;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.OptionalInt;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;

/** The cluster's certificate authority: ECDSA on P-256, one level, path length 0. Thread-safe. */
public final class CertificateAuthority {
    private static final Duration AUTHORITY_LIFE = Duration.ofDays(3650);

    /** The greatest difference between two clocks: certificates are valid from that long before they are made. */
    public static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    /** The time for which a node's certificate is valid. */
    public static final Duration NODE_LIFE = Duration.ofDays(7);

    private static final String CONFIG_SIGNER = "config-signer";

    private static final SecureRandom RANDOM = new SecureRandom();

    private final X509Certificate certificate;
    private final PrivateKey key;
    private final Duration nodeLife;
    private volatile @Nullable Validity lastValidity;

    /** The two times of the certificates of one second. To write them takes longer than a native signature. */
    private record Validity(long second, Duration life, Time from, Time until) {
        static Validity of(@Nullable Validity last, Instant now, Duration life) {
            return last != null && last.second == now.getEpochSecond() && last.life.equals(life)
                    ? last
                    : new Validity(
                            now.getEpochSecond(),
                            life,
                            new Time(Date.from(now.minus(CLOCK_SKEW))),
                            new Time(Date.from(now.plus(life))));
        }
    }

    public CertificateAuthority(X509Certificate certificate, PrivateKey key) {
        this(certificate, key, NODE_LIFE);
    }

    /** @param nodeLife how long the certificates of nodes are valid, whole seconds */
    public CertificateAuthority(X509Certificate certificate, PrivateKey key, Duration nodeLife) {
        this.certificate = certificate;
        this.key = key;
        this.nodeLife = nodeLife;
    }

    /** Makes the authority of a new cluster. */
    public static CertificateAuthority create(ClusterId cluster, KeyPair pair, Instant now) {
        X500Name name = new X500Name("CN=fabric authority,O=" + cluster);
        X509Certificate own =
                authority(name, pair.getPublic(), Date.from(now.plus(AUTHORITY_LIFE)), pair.getPrivate(), null, now);
        return new CertificateAuthority(own, pair.getPrivate());
    }

    /**
     * Certifies the next authority's key under the name of both, for as long as this one's certificate is valid: "new
     * with old" (RFC 4210 section 4.4.1).
     */
    public X509Certificate certifyNext(PublicKey next, Instant now) {
        X500Name name =
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
        return authority(name, next, certificate.getNotAfter(), key, certificate.getPublicKey(), now);
    }

    /** @param issuer the signer's public key; null for the subject itself */
    private static X509Certificate authority(
            X500Name name, PublicKey subject, Date until, PrivateKey signer, @Nullable PublicKey issuer, Instant now) {
        X509v3CertificateBuilder builder =
                new JcaX509v3CertificateBuilder(name, serial(), Date.from(now.minus(CLOCK_SKEW)), until, name, subject);
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
            builder.addExtension(
                    Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.digitalSignature));
            identifyKeys(builder, subject, issuer);
        } catch (CertIOException e) {
            throw new CryptoException("the authority's certificate cannot be made", e);
        }
        return sign(builder, signer);
    }

    /** Adds the key identifiers by which strict verifiers find the issuer (RFC 5280 sections 4.2.1.1 and 4.2.1.2). */
    private static void identifyKeys(X509v3CertificateBuilder builder, PublicKey subject, @Nullable PublicKey issuer)
            throws CertIOException {
        try {
            JcaX509ExtensionUtils identifiers = new JcaX509ExtensionUtils();
            builder.addExtension(
                    Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(subject));
            if (issuer != null) {
                builder.addExtension(
                        Extension.authorityKeyIdentifier, false, identifiers.createAuthorityKeyIdentifier(issuer));
            }
        } catch (NoSuchAlgorithmException e) {
            throw new CryptoException("this Java has no SHA-1, by which keys are named in certificates", e);
        }
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /**
     * Issues a node's certificate for TLS as client and server.
     *
     * @param subject the node's key; a request's is {@link #subjectOf}
     */
    public X509Certificate issueNode(PublicKey subject, NodeIdentity identity, Instant now) {
        return Certificates.decode(issueEncoded(subject, identity, now));
    }

    /** Issues that certificate in DER, for whoever only sends it on: to read it takes longer than to sign it. */
    public Bytes issueEncoded(PublicKey subject, NodeIdentity identity, Instant now) {
        X509v3CertificateBuilder builder = leaf(identity.node().text(), identity.cluster(), subject, now, nodeLife);
        try {
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
            }));
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(new GeneralName[] {
                new GeneralName(GeneralName.uniformResourceIdentifier, identity.uri()),
                new GeneralName(GeneralName.dNSName, identity.node().text())
            }));
        } catch (CertIOException e) {
            throw new CryptoException("the node's certificate cannot be made", e);
        }
        return signed(builder, key);
    }

    /**
     * Issues the certificate of a key that signs configurations; it is good for nothing else.
     *
     * @param generation the generation of the key; nodes refuse those that they were told to be retired
     */
    public X509Certificate issueConfigSigner(ClusterId cluster, int generation, PublicKey subject, Instant now) {
        X509v3CertificateBuilder builder = leaf(CONFIG_SIGNER, cluster, subject, now, AUTHORITY_LIFE);
        try {
            builder.addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(new GeneralName(
                            GeneralName.uniformResourceIdentifier, configSignerUri(cluster, generation))));
        } catch (CertIOException e) {
            throw new CryptoException("the signer's certificate cannot be made", e);
        }
        return sign(builder, key);
    }

    /**
     * Returns the generation of the cluster's key that signs configurations with this certificate, which must be known
     * to be from the authority; empty if it is for none.
     */
    public static OptionalInt configSigner(X509Certificate certificate, ClusterId cluster) {
        List<String> uris = Certificates.uris(certificate);
        if (uris.size() != 1 || certificate.getBasicConstraints() >= 0) {
            return OptionalInt.empty();
        }
        String uri = uris.get(0);
        String first = configSignerUri(cluster, 1);
        if (uri.equals(first)) {
            return OptionalInt.of(1);
        }
        if (!uri.startsWith(first + "/")) {
            return OptionalInt.empty();
        }
        try {
            int generation = Integer.parseInt(uri.substring(first.length() + 1));
            return generation > 1 ? OptionalInt.of(generation) : OptionalInt.empty();
        } catch (NumberFormatException e) {
            return OptionalInt.empty();
        }
    }

    private static String configSignerUri(ClusterId cluster, int generation) {
        return "wgfabric://" + cluster + "/" + CONFIG_SIGNER + (generation == 1 ? "" : "/" + generation);
    }

    private X509v3CertificateBuilder leaf(
            String name, ClusterId cluster, PublicKey subject, Instant now, Duration life) {
        Validity validity = Validity.of(lastValidity, now, life);
        lastValidity = validity;
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()),
                serial(),
                validity.from(),
                validity.until(),
                new X500Name("CN=" + name + ",O=" + cluster),
                subject);
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            identifyKeys(builder, subject, certificate.getPublicKey());
        } catch (CertIOException e) {
            throw new CryptoException("the certificate cannot be made", e);
        }
        return builder;
    }

    /**
     * Returns the key that a request asks a certificate for.
     *
     * @throws CryptoException if it is not a request for a P-256 key that proves possession
     */
    public static PublicKey subjectOf(Bytes request) {
        if (request.length() > Certificates.MAX_BYTES) {
            throw new CryptoException("a certification request has at most " + Certificates.MAX_BYTES + " bytes");
        }
        try {
            PKCS10CertificationRequest parsed = new PKCS10CertificationRequest(request.toArray());
            PublicKey subject = KeyFactory.getInstance("EC")
                    .generatePublic(new X509EncodedKeySpec(
                            parsed.getSubjectPublicKeyInfo().getEncoded()));
            boolean p256 = subject instanceof ECPublicKey ec
                    && ec.getParams().getCurve().getField().getFieldSize() == 256;
            if (!p256 || !isSignedBy(parsed, subject)) {
                throw new CryptoException(
                        "the certification request is not one for a P-256 key, signed by that key with SHA-256");
            }
            return subject;
        } catch (CryptoException e) {
            throw e;
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            // The JDK and BouncyCastle throw undocumented exceptions at some damaged keys.
            throw new CryptoException("not a certification request", e);
        }
    }

    /** Checks the signature of a request (RFC 2986 section 4.2). BouncyCastle's verifier would compute that twice. */
    private static boolean isSignedBy(PKCS10CertificationRequest request, PublicKey key)
            throws GeneralSecurityException, IOException {
        Signature signature = Signatures.ecdsa();
        signature.initVerify(key);
        signature.update(request.toASN1Structure().getCertificationRequestInfo().getEncoded(ASN1Encoding.DER));
        return request.getSignatureAlgorithm().getAlgorithm().equals(EcdsaSigner.ALGORITHM.getAlgorithm())
                && signature.verify(request.getSignature());
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key) {
        return Certificates.decode(signed(builder, key));
    }

    private static Bytes signed(X509v3CertificateBuilder builder, PrivateKey key) {
        try {
            return Bytes.of(
                    builder.build(new EcdsaSigner(Signatures.ecdsa(), key)).getEncoded());
        } catch (GeneralSecurityException | IOException e) {
            throw new CryptoException("the certificate cannot be signed", e);
        }
    }

    /** Returns 128 random bits: RFC 5280 section 4.1.2.2 wants it positive and unique. */
    private static BigInteger serial() {
        return new BigInteger(127, RANDOM).add(BigInteger.ONE);
    }
}
