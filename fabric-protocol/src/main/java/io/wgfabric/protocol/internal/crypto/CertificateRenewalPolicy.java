package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/** Decides when a node certificate is renewed. This depends only on the certificate, so it survives restarts. */
public final class CertificateRenewalPolicy {
    /** How long an expired node certificate can still be used to request a new one. It is accepted for nothing else. */
    public static final Duration GRACE_PERIOD = Duration.ofDays(30);

    private static final long REISSUE_WINDOW_DIVISOR = 2_880;

    private static final Duration MAX_REISSUE_WINDOW = Duration.ofSeconds(30);

    private CertificateRenewalPolicy() {}

    public static boolean isNotYetValid(X509Certificate certificate, Instant now) {
        return now.isBefore(certificate.getNotBefore().toInstant());
    }

    public static boolean isValid(X509Certificate certificate, Instant now) {
        return !isNotYetValid(certificate, now)
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    /**
     * Returns the time at which a certificate should be renewed. That is two thirds into its lifetime, minus jitter of
     * up to a tenth. The jitter comes from the certificate's hash and spreads out nodes that joined together.
     */
    public static Instant dueAt(X509Certificate certificate) {
        long lifetimeMillis = lifetimeMillis(certificate);
        return issuedAt(certificate)
                .plusMillis(lifetimeMillis * 2 / 3 - jitterMillis(certificate, lifetimeMillis / 10));
    }

    /**
     * Returns when to replace a certificate after a CA rotation. The delay is at most 30 seconds, and less for a
     * short-lived certificate.
     */
    public static Instant reissueAt(X509Certificate certificate, Instant now) {
        return now.plusMillis(jitterMillis(
                certificate,
                Math.min(MAX_REISSUE_WINDOW.toMillis(), lifetimeMillis(certificate) / REISSUE_WINDOW_DIVISOR)));
    }

    private static long lifetimeMillis(X509Certificate certificate) {
        Instant expiry = certificate.getNotAfter().toInstant();
        return Math.max(0, Duration.between(issuedAt(certificate), expiry).toMillis());
    }

    private static Instant issuedAt(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant().plus(CertificateAuthority.CLOCK_SKEW);
    }

    private static long jitterMillis(X509Certificate certificate, long maxMillis) {
        Bytes hash = Bytes.sha256(Certificates.encode(certificate).toArray());
        int fraction = ByteBuffer.wrap(hash.toArray()).getInt() & 0xffff;
        return maxMillis * fraction / 0x1_0000;
    }

    /** Returns the deadline for renewing a certificate. Admitting the node after expiry restarts the grace period. */
    public static Instant renewableUntil(X509Certificate certificate, Instant admittedAt) {
        Instant expiry = certificate.getNotAfter().toInstant();
        return (expiry.isAfter(admittedAt) ? expiry : admittedAt).plus(GRACE_PERIOD);
    }
}
