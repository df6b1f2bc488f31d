package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.protocol.internal.crypto.CertificateBuilder.Validity;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.pkcs.CertificationRequest;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralNamesBuilder;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.Time;
import org.jspecify.annotations.Nullable;

/** The cluster's certificate authority: a single-level ECDSA P-256 CA. Thread-safe. */
public final class CertificateAuthority {
    private static final Duration CA_LIFETIME = Duration.ofDays(3650);

    /** The tolerated clock skew. Certificates are backdated by this amount. */
    public static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    /** The default lifetime of a node certificate. */
    public static final Duration NODE_CERT_LIFETIME = Duration.ofDays(7);

    private static final String NETMAP_SIGNER = "netmap-signer";

    private static final SecureRandom RANDOM = new SecureRandom();

    private final X509Certificate certificate;
    private final PrivateKey key;
    private final Duration nodeCertLifetime;
    private volatile @Nullable CachedValidity lastValidity;

    /**
     * A cached certificate validity period. Certificates issued in the same second share it, because encoding times is
     * slow.
     */
    private record CachedValidity(long second, Duration lifetime, Validity validity) {}

    public CertificateAuthority(X509Certificate certificate, PrivateKey key) {
        this(certificate, key, NODE_CERT_LIFETIME);
    }

    public CertificateAuthority(X509Certificate certificate, PrivateKey key, Duration nodeCertLifetime) {
        this.certificate = certificate;
        this.key = key;
        this.nodeCertLifetime = nodeCertLifetime;
    }

    /** Creates the self-signed CA of a new cluster. */
    public static CertificateAuthority create(ClusterId cluster, KeyPair keyPair, Instant now) {
        X500Name name = new X500Name("CN=fabric CA,O=" + cluster);
        X509Certificate selfSigned =
                buildCaCertificate(name, keyPair.getPublic(), now.plus(CA_LIFETIME), keyPair.getPrivate(), null, now);
        return new CertificateAuthority(selfSigned, keyPair.getPrivate());
    }

    /**
     * Cross-signs the next CA's public key. Nodes that trust this CA then also trust its successor. The certificate has
     * the shared subject name and is valid until this CA's certificate expires ("new with old", RFC 4210 section
     * 4.4.1).
     */
    public X509Certificate crossCertify(PublicKey next, Instant now) {
        X500Name name =
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
        return buildCaCertificate(
                name, next, certificate.getNotAfter().toInstant(), key, certificate.getPublicKey(), now);
    }

    /** Builds and signs a CA certificate, which is self-signed if {@code issuer} is null. */
    private static X509Certificate buildCaCertificate(
            X500Name name,
            PublicKey subject,
            Instant notAfter,
            PrivateKey signer,
            @Nullable PublicKey issuer,
            Instant now) {
        CertificateBuilder builder = new CertificateBuilder(
                name, randomSerial(), new Validity(now.minus(CLOCK_SKEW), notAfter), name, subject);
        // Go counts the next CA's cross-certificate against the path length, although it is self-issued.
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(issuer == null ? 1 : 0));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.digitalSignature));
        builder.addKeyIdentifiers(subject, issuer);
        return sign(builder, signer);
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /** Issues a node certificate for TLS client and server authentication. */
    public X509Certificate issueNode(PublicKey subject, NodeIdentity identity, Instant now) {
        return Certificates.decode(issueEncoded(subject, identity, now));
    }

    /** Issues a node certificate in DER form. This skips parsing, which is slower than signing. */
    public Bytes issueEncoded(PublicKey subject, NodeIdentity identity, Instant now) {
        return issue(
                subject,
                identity,
                validity(now, nodeCertLifetime),
                Set.of(new SubjectAltName(identity.node().text())));
    }

    /** Reissues a node certificate for the given DNS names and IP addresses. Its key and validity period are kept. */
    public X509Certificate reissueFor(X509Certificate node, Set<SubjectAltName> hosts) {
        Validity validity = new Validity(new Time(node.getNotBefore()), new Time(node.getNotAfter()));
        return Certificates.decode(
                issue(node.getPublicKey(), NodeIdentity.of(node).orElseThrow(), validity, hosts));
    }

    private Bytes issue(PublicKey subject, NodeIdentity identity, Validity validity, Set<SubjectAltName> hosts) {
        GeneralNamesBuilder names = new GeneralNamesBuilder()
                .addName(new GeneralName(GeneralName.uniformResourceIdentifier, identity.uri()));
        hosts.forEach(host -> names.addName(host.toGeneralName()));
        CertificateBuilder builder = leafBuilder(identity.node().text(), identity.cluster(), subject, validity);
        builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
            KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
        }));
        builder.addExtension(Extension.subjectAlternativeName, false, names.build());
        return signEncoded(builder, key);
    }

    /**
     * Issues a certificate that is valid only for signing netmaps. {@code generation} is the version of the signing
     * key.
     */
    public X509Certificate issueNetmapSigner(ClusterId cluster, int generation, PublicKey subject, Instant now) {
        CertificateBuilder builder = leafBuilder(NETMAP_SIGNER, cluster, subject, validity(now, CA_LIFETIME));
        var uri = new GeneralName(GeneralName.uniformResourceIdentifier, netmapSignerUri(cluster, generation));
        builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(uri));
        return sign(builder, key);
    }

    /**
     * Returns the key version (generation) stated in a netmap signing certificate. The result is empty if the
     * certificate is not a netmap signer certificate of this cluster. The caller must have verified the issuer.
     */
    public static OptionalInt netmapSignerGeneration(X509Certificate certificate, ClusterId cluster) {
        List<String> uris = Certificates.uris(certificate);
        if (uris.size() != 1 || certificate.getBasicConstraints() >= 0) {
            return OptionalInt.empty();
        }
        String uri = uris.get(0);
        String baseUri = netmapSignerUri(cluster, 1);
        if (uri.equals(baseUri)) {
            return OptionalInt.of(1);
        }
        if (!uri.startsWith(baseUri + "/")) {
            return OptionalInt.empty();
        }
        try {
            int generation = Integer.parseInt(uri.substring(baseUri.length() + 1));
            return generation > 1 ? OptionalInt.of(generation) : OptionalInt.empty();
        } catch (NumberFormatException e) {
            return OptionalInt.empty();
        }
    }

    /** Returns the cluster that a netmap signing certificate names, if any. The certificate is not verified. */
    public static Optional<ClusterId> netmapSignerCluster(X509Certificate certificate) {
        return Certificates.uris(certificate).stream()
                .map(uri -> uri.split("/", -1))
                .filter(parts -> parts.length > 3 && parts[3].equals(NETMAP_SIGNER))
                .findFirst()
                .map(parts -> new ClusterId(parts[2]));
    }

    private static String netmapSignerUri(ClusterId cluster, int generation) {
        return "wgfabric://" + cluster + "/" + NETMAP_SIGNER + (generation == 1 ? "" : "/" + generation);
    }

    private Validity validity(Instant now, Duration lifetime) {
        CachedValidity cached = lastValidity;
        if (cached == null
                || cached.second() != now.getEpochSecond()
                || !cached.lifetime().equals(lifetime)) {
            Validity validity = new Validity(now.minus(CLOCK_SKEW), now.plus(lifetime));
            cached = new CachedValidity(now.getEpochSecond(), lifetime, validity);
            lastValidity = cached;
        }
        return cached.validity();
    }

    private CertificateBuilder leafBuilder(String name, ClusterId cluster, PublicKey subject, Validity validity) {
        CertificateBuilder builder = new CertificateBuilder(
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()),
                randomSerial(),
                validity,
                new X500Name("CN=" + name + ",O=" + cluster),
                subject);
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        builder.addKeyIdentifiers(subject, certificate.getPublicKey());
        return builder;
    }

    /** Returns a CSR's public key. Throws {@link CryptoException} unless it is a P-256 key that signed the CSR. */
    public static PublicKey verifyCsr(Bytes csr) {
        if (csr.length() > Certificates.MAX_BYTES) {
            throw new CryptoException("CSR must be at most " + Certificates.MAX_BYTES + " bytes");
        }
        try {
            var parsed = CertificationRequest.getInstance(ASN1Primitive.fromByteArray(csr.toArray()));
            var spec = new X509EncodedKeySpec(parsed.getCertificationRequestInfo()
                    .getSubjectPublicKeyInfo()
                    .getEncoded());
            PublicKey subject = KeyFactory.getInstance("EC").generatePublic(spec);
            boolean p256 = subject instanceof ECPublicKey ec
                    && ec.getParams().getCurve().getField().getFieldSize() == 256;
            if (!p256 || !isSignedBy(parsed, subject)) {
                throw new CryptoException("CSR must be for a P-256 key and be signed by that key with SHA-256");
            }
            return subject;
        } catch (CryptoException e) {
            throw e;
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            // The JDK and BouncyCastle throw undocumented exceptions for some malformed keys.
            throw new CryptoException("malformed CSR", e);
        }
    }

    /** Verifies a CSR's signature (RFC 2986 section 4.2). */
    private static boolean isSignedBy(CertificationRequest csr, PublicKey key)
            throws GeneralSecurityException, IOException {
        // The return type of getSignature() differs between BouncyCastle's editions.
        var value = ASN1BitString.getInstance(ASN1Sequence.getInstance(csr).getObjectAt(2));
        Signature signature = SignatureProviderSelector.ecdsa();
        signature.initVerify(key);
        signature.update(csr.getCertificationRequestInfo().getEncoded(ASN1Encoding.DER));
        return csr.getSignatureAlgorithm().getAlgorithm().equals(Certificates.SIGNATURE_ALGORITHM.getAlgorithm())
                && signature.verify(value.getOctets());
    }

    private static X509Certificate sign(CertificateBuilder builder, PrivateKey key) {
        return Certificates.decode(signEncoded(builder, key));
    }

    private static Bytes signEncoded(CertificateBuilder builder, PrivateKey key) {
        try {
            return builder.sign(SignatureProviderSelector.ecdsa(), key);
        } catch (GeneralSecurityException | IOException e) {
            throw new CryptoException("cannot sign the certificate", e);
        }
    }

    /**
     * Returns a random certificate serial number of up to 128 bits. Serial numbers must be positive and unique (RFC
     * 5280 section 4.1.2.2).
     */
    private static BigInteger randomSerial() {
        return new BigInteger(127, RANDOM).add(BigInteger.ONE);
    }
}
