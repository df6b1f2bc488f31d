package io.wgfabric.core.crypto;

import io.wgfabric.api.common.Bytes;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/**
 * Decides when a node certificate is renewed. The schedule depends only on the certificate, so it survives restarts.
 */
public final class CertificateRenewalPolicy {
    /** How long an expired certificate can still be used to request a new one, and for nothing else. */
    public static final Duration GRACE_PERIOD = Duration.ofDays(30);

    /** The divisor of a certificate's lifetime that gives the time allowed to replace it after a CA rotation. */
    private static final long REISSUE_WINDOW_DIVISOR = 2_880;

    private static final Duration MAX_REISSUE_WINDOW = Duration.ofSeconds(30);

    private CertificateRenewalPolicy() {}

    /**
     * Returns whether a certificate should be renewed now. One that is not yet valid is also due: the issuer's clock
     * was ahead, and peers would reject it.
     */
    public static boolean isDue(X509Certificate certificate, Instant now) {
        return isNotYetValid(certificate, now) || !now.isBefore(dueAt(certificate));
    }

    /** Returns whether a certificate's validity period starts in the future. */
    public static boolean isNotYetValid(X509Certificate certificate, Instant now) {
        return now.isBefore(certificate.getNotBefore().toInstant());
    }

    public static boolean isValid(X509Certificate certificate, Instant now) {
        return !isNotYetValid(certificate, now)
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    /**
     * Returns the renewal time: two thirds into the certificate's lifetime, minus jitter of up to a tenth. The jitter
     * comes from the certificate's hash and spreads out nodes that joined together.
     */
    public static Instant dueAt(X509Certificate certificate) {
        long lifetimeMillis = lifetimeMillis(certificate);
        return issuedAt(certificate)
                .plusMillis(lifetimeMillis * 2 / 3 - jitterMillis(certificate, lifetimeMillis / 10));
    }

    /**
     * Returns when to replace a certificate after learning of a new CA: within 30 seconds, or sooner if its lifetime is
     * under a day.
     */
    public static Instant reissueAt(X509Certificate certificate, Instant now) {
        return now.plusMillis(jitterMillis(
                certificate,
                Math.min(MAX_REISSUE_WINDOW.toMillis(), lifetimeMillis(certificate) / REISSUE_WINDOW_DIVISOR)));
    }

    private static long lifetimeMillis(X509Certificate certificate) {
        return Math.max(
                0,
                Duration.between(
                                issuedAt(certificate), certificate.getNotAfter().toInstant())
                        .toMillis());
    }

    private static Instant issuedAt(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant().plus(CertificateAuthority.CLOCK_SKEW);
    }

    private static long jitterMillis(X509Certificate certificate, long maxMillis) {
        int fraction =
                ByteBuffer.wrap(Bytes.sha256(Certificates.encode(certificate).toArray())
                                        .toArray())
                                .getInt()
                        & 0xffff;
        return maxMillis * fraction / 0x1_0000;
    }

    /**
     * Returns the deadline for renewing a certificate.
     *
     * @param admittedAt when the node was last admitted; admission after expiry restarts the grace period
     */
    public static Instant renewableUntil(X509Certificate certificate, Instant admittedAt) {
        Instant expiry = certificate.getNotAfter().toInstant();
        return (expiry.isAfter(admittedAt) ? expiry : admittedAt).plus(GRACE_PERIOD);
    }
}
