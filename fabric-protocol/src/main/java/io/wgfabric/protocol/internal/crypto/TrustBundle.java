package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The CA certificates that a node trusts: normally one, and two during a CA rotation. Immutable.
 *
 * <p>The old CA cross-certifies the new CA's key ("new with old", RFC 4210 section 4.4), so a node that missed the
 * rotation accepts certificates from the new CA until the old one is retired. Both CAs have the same subject name, so
 * the cross-certificate is self-issued and does not count against a path length limit (RFC 5280 section 4.2.1.9).
 */
public final class TrustBundle {
    /** The maximum chain length: leaf, cross-certificate and old CA. */
    private static final int MAX_CHAIN_LENGTH = 3;

    private static final int KEY_CERT_SIGN = 5;

    private static final Comparator<TrustBundle> ROTATION_ORDER = Comparator.<TrustBundle>comparingInt(
                    bundle -> bundle.entries.get(0).generation())
            .thenComparingInt(bundle -> bundle.generations().min().orElseThrow())
            .thenComparingInt(bundle -> bundle.generations().max().orElseThrow());

    /** A trusted CA and, optionally, its cross-certificate from the previous CA. */
    private record TrustAnchor(
            int generation,
            X509Certificate certificate,
            @Nullable X509Certificate crossCertificate) {}

    private final List<CaCertificate> entries;
    private final List<TrustAnchor> anchors;

    private TrustBundle(List<CaCertificate> entries, List<TrustAnchor> anchors) {
        this.entries = entries;
        this.anchors = anchors;
    }

    /**
     * Creates a trust bundle from one or two CA certificates. The active CA comes first, and two CAs must have
     * consecutive sequence numbers. Throws {@link CryptoException} for any other list.
     */
    public static TrustBundle of(List<CaCertificate> entries) {
        if (entries.isEmpty() || entries.size() > 2) {
            throw new CryptoException("trust bundle must contain one or two CAs");
        }
        if (entries.size() == 2
                && Math.abs(entries.get(0).generation() - entries.get(1).generation()) != 1) {
            throw new CryptoException("the two CAs in a trust bundle must have consecutive version numbers");
        }
        List<TrustAnchor> anchors = new ArrayList<>();
        for (CaCertificate ca : entries) {
            X509Certificate certificate = Certificates.decode(ca.certificate());
            Bytes cross = ca.crossCertificate();
            X509Certificate crossCertificate = cross == null ? null : Certificates.decode(cross);
            boolean sameKey =
                    crossCertificate == null || crossCertificate.getPublicKey().equals(certificate.getPublicKey());
            if (certificate.getBasicConstraints() < 0 || !sameKey || ca.generation() < 1) {
                throw new CryptoException("invalid CA certificate in trust bundle");
            }
            anchors.add(new TrustAnchor(ca.generation(), certificate, crossCertificate));
        }
        return new TrustBundle(List.copyOf(entries), List.copyOf(anchors));
    }

    /** Creates the trust bundle of a cluster whose CA has never been rotated. */
    public static TrustBundle of(X509Certificate ca) {
        return of(List.of(new CaCertificate(1, Certificates.encode(ca), null)));
    }

    /**
     * Returns a new trust bundle built from the proposed CAs. Keeps only those that are already trusted or cross-signed
     * by a trusted CA, so that a netmap signing key cannot introduce a CA.
     *
     * @throws CryptoException if none of them is trusted
     */
    public TrustBundle update(List<CaCertificate> proposed, Instant now) {
        TrustBundle candidate = of(proposed);
        List<CaCertificate> trusted = new ArrayList<>();
        for (int i = 0; i < proposed.size(); i++) {
            if (isTrusted(candidate.anchors.get(i), now)) {
                trusted.add(proposed.get(i));
            }
        }
        if (trusted.isEmpty()) {
            throw new CryptoException(
                    "cannot update the trust bundle: none of the received CA certificates is trusted by this node");
        }
        return of(trusted);
    }

    private boolean isTrusted(TrustAnchor other, Instant now) {
        X509Certificate cross = other.crossCertificate();
        PublicKey key = other.certificate().getPublicKey();
        return trustedCas().stream().anyMatch(trusted -> trusted.getPublicKey().equals(key))
                || (cross != null && isValidCrossCertificate(cross, now));
    }

    public List<CaCertificate> entries() {
        return entries;
    }

    public X509Certificate activeCa() {
        return anchors.get(0).certificate();
    }

    /** Returns all trusted CA certificates, the active one first. */
    public List<X509Certificate> trustedCas() {
        return anchors.stream().map(TrustAnchor::certificate).toList();
    }

    private IntStream generations() {
        return entries.stream().mapToInt(CaCertificate::generation);
    }

    /** Returns whether this trust bundle is newer than another. The newer one reflects a later CA rotation step. */
    public boolean isNewerThan(TrustBundle other) {
        return ROTATION_ORDER.compare(this, other) > 0;
    }

    /** Returns the version number of the CA that issued a certificate. Returns 0 if that CA is not in this bundle. */
    public int generationOf(X509Certificate certificate) {
        TrustAnchor anchor = issuerOf(certificate);
        return anchor == null ? 0 : anchor.generation();
    }

    /**
     * Returns the CA certificates to send after a leaf certificate. They link the leaf to every CA that a peer may
     * trust. Each certifies the preceding one (RFC 8446 section 4.4.2).
     */
    public List<X509Certificate> issuerChain(X509Certificate certificate) {
        TrustAnchor anchor = issuerOf(certificate);
        if (anchor == null) {
            return List.of();
        }
        X509Certificate cross = anchor.crossCertificate();
        if (cross != null) {
            for (TrustAnchor other : anchors) {
                if (other.generation() < anchor.generation()) {
                    return List.of(cross, other.certificate());
                }
            }
        }
        return List.of(anchor.certificate());
    }

    private @Nullable TrustAnchor issuerOf(X509Certificate certificate) {
        for (TrustAnchor anchor : anchors) {
            if (isIssuedBy(certificate, anchor.certificate())) {
                return anchor;
            }
        }
        return null;
    }

    /**
     * Returns the CA that issued a chain's leaf certificate. This is a trusted CA, or a new CA that a trusted one has
     * cross-certified. The rest of the chain is ignored.
     *
     * @param now the time at which a cross-certificate must be valid; the caller checks the leaf's validity period
     * @throws CertificateException if the leaf does not chain to a trusted CA
     */
    public X509Certificate issuer(X509Certificate[] chain, Instant now) throws CertificateException {
        if (chain.length == 0 || chain.length > MAX_CHAIN_LENGTH) {
            throw new CertificateException("certificate chain must contain 1 to " + MAX_CHAIN_LENGTH + " certificates");
        }
        TrustAnchor anchor = issuerOf(chain[0]);
        if (anchor != null) {
            return anchor.certificate();
        }
        if (chain.length > 1 && isValidCrossCertificate(chain[1], now) && isIssuedBy(chain[0], chain[1])) {
            return chain[1];
        }
        throw new CertificateException("certificate was not issued by this cluster's CA");
    }

    /**
     * Returns whether a certificate is a valid cross-certificate. That is a self-issued CA certificate signed by a
     * trusted CA.
     */
    private boolean isValidCrossCertificate(X509Certificate certificate, Instant now) {
        boolean[] usage = certificate.getKeyUsage();
        return CertificateRenewalPolicy.isValid(certificate, now)
                && certificate.getBasicConstraints() == 0
                && usage != null
                && usage[KEY_CERT_SIGN]
                && certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
                && issuerOf(certificate) != null;
    }

    private static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TrustBundle that && entries.equals(that.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    @Override
    public String toString() {
        return "TrustBundle" + generations().boxed().toList();
    }
}
