package io.wgfabric.agent;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.api.common.Role;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.presence.MonotonicClock;
import io.wgfabric.core.storage.IdentityStore;
import io.wgfabric.core.wire.CertificateRequest;
import io.wgfabric.core.wire.CertificateResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Renews the node's certificate automatically before it expires. A peer requests a new certificate from a manager for
 * the key that it generated when it joined. A manager issues its own, which this class picks up from the data
 * directory.
 *
 * <p>Level-triggered: each check compares the stored certificate with the current time, the active CA and the
 * certificate that the client presents. Thread-safe.
 */
public final class CertificateRenewer {
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);
    private static final Logger LOGGER = System.getLogger(CertificateRenewer.class.getName());

    private final IdentityStore store;
    private final IdentityStore.Identity identity;
    private final ControlClient client;
    private final InstantSource clock;

    /**
     * The monotonic clock that measures retry delays. A brief forward jump of the wall clock therefore cannot postpone
     * a retry for days.
     */
    private final InstantSource monotonicClock;

    /** The cached properties of the node's certificate and trust bundle, as of the last renewal check. */
    private CertificateStatus status;

    private X509Certificate activeCertificate;
    private TrustBundle activeTrustBundle;
    private int generation;
    private Instant nextAttempt = Instant.MIN;

    /** When to request a certificate from the active CA after a CA rotation, or null if the node has one. */
    private @Nullable Instant caSwitchTime;

    private boolean rejectedAsExpired;

    /** @param client must present the currently stored certificate */
    public CertificateRenewer(NodeStore node, ControlClient client, InstantSource clock) throws IOException {
        store = node.identityStore();
        this.client = client;
        this.clock = clock;
        monotonicClock = new MonotonicClock(clock);
        identity = store.identity();
        activeCertificate = store.certificate();
        activeTrustBundle = store.trustBundle();
        generation = activeTrustBundle.generationOf(activeCertificate);
        status = CertificateStatus.of(activeCertificate, activeTrustBundle);
    }

    /**
     * Properties of a stored certificate, cached because they are checked on every heartbeat. The store returns the
     * same instances while its files are unchanged.
     */
    private record CertificateStatus(
            X509Certificate certificate, TrustBundle trustBundle, Instant dueAt, boolean issuedByActiveCa) {
        static CertificateStatus of(X509Certificate certificate, TrustBundle trustBundle) {
            return new CertificateStatus(
                    certificate,
                    trustBundle,
                    CertificateRenewalPolicy.dueAt(certificate),
                    trustBundle.generationOf(certificate) == trustBundle.generationOf(trustBundle.activeCa()));
        }

        @SuppressWarnings("ReferenceEquality")
        boolean matches(X509Certificate stored, TrustBundle storedBundle) {
            return certificate == stored && trustBundle == storedBundle;
        }
    }

    /** Records that a manager rejected the certificate as expired, regardless of the local clock. */
    public synchronized void markExpired() {
        rejectedAsExpired = true;
    }

    /**
     * Checks the certificate and renews it if renewal is due. A failed renewal is logged and retried later.
     *
     * @return whether the client now presents a different certificate
     * @throws IOException if the data directory cannot be read or written
     */
    public synchronized boolean renewIfDue() throws IOException {
        X509Certificate stored = store.certificate();
        TrustBundle trustBundle = store.trustBundle();
        Instant now = clock.instant();
        if (!status.matches(stored, trustBundle)) {
            status = CertificateStatus.of(stored, trustBundle);
        }
        boolean due = rejectedAsExpired
                || !now.isBefore(status.dueAt())
                || CertificateRenewalPolicy.isNotYetValid(stored, now)
                || isCaSwitchDue(now);
        if (due && identity.role() == Role.PEER && !monotonicClock.instant().isBefore(nextAttempt)) {
            nextAttempt = monotonicClock.instant().plus(retryDelay(stored));
            try {
                stored = renew(stored);
                trustBundle = store.trustBundle();
            } catch (ControlException | CryptoException e) {
                LOGGER.log(
                        Level.WARNING,
                        "Failed to renew the certificate, which expires at {0}; retrying: {1}",
                        stored.getNotAfter().toInstant(),
                        e.getMessage());
            }
        }
        boolean changed = !stored.equals(activeCertificate);
        if (changed || !trustBundle.equals(activeTrustBundle)) {
            // Prevent TLS session resumption, because the session's manager may no longer be trusted.
            client.setTls(NodeClientFactory.tlsContext(store));
            activeCertificate = stored;
            activeTrustBundle = trustBundle;
            generation = trustBundle.generationOf(stored);
            rejectedAsExpired = rejectedAsExpired && !changed;
        }
        return changed;
    }

    /** Returns the sequence number of the CA that issued the node's certificate, or 0 if that CA is untrusted. */
    public synchronized int caGeneration() {
        return generation;
    }

    /**
     * Returns whether it is time to replace the certificate with one from the active CA after a CA rotation. Nodes
     * switch at staggered times.
     */
    private boolean isCaSwitchDue(Instant now) {
        if (status.issuedByActiveCa()) {
            caSwitchTime = null;
            return false;
        }
        Instant switchTime =
                caSwitchTime == null ? CertificateRenewalPolicy.reissueAt(status.certificate(), now) : caSwitchTime;
        caSwitchTime = switchTime;
        return !now.isBefore(switchTime);
    }

    /**
     * Returns the retry delay: 1% of the certificate's lifetime, capped at one minute. This allows at least about 30
     * attempts before expiry.
     */
    private static Duration retryDelay(X509Certificate certificate) {
        Duration delay = Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant())
                .dividedBy(100);
        return delay.compareTo(MAX_RETRY_DELAY) < 0 ? delay : MAX_RETRY_DELAY;
    }

    private X509Certificate renew(X509Certificate stored) throws IOException {
        KeyPair key = new KeyPair(stored.getPublicKey(), store.tlsKey());
        CertificateResponse response = client.call(
                "POST",
                "/v1/nodes/" + identity.node() + "/certificate",
                new CertificateRequest(Certificates.createCsr(key)),
                CertificateResponse.class);
        X509Certificate renewed = Certificates.decode(response.certificate());
        TrustBundle trustBundle = store.trustBundle().update(response.authorities(), clock.instant());
        validate(renewed, stored, trustBundle);
        store.saveTrustBundleIfNewer(trustBundle);
        store.saveCertificate(Certificates.encode(renewed));
        LOGGER.log(
                Level.INFO,
                "Renewed the certificate; it is valid until {0}",
                renewed.getNotAfter().toInstant());
        return renewed;
    }

    /** Validates a new certificate before it replaces a working one. */
    private void validate(X509Certificate renewed, X509Certificate stored, TrustBundle trustBundle) {
        NodeIdentity expected = new NodeIdentity(identity.cluster(), identity.role(), identity.node());
        try {
            var unused = new ClusterTrustManager(() -> trustBundle, identity.cluster(), expected::equals, clock)
                    .verify(renewed);
        } catch (CertificateException e) {
            throw new ControlException(403, "untrusted", "manager returned an invalid certificate", e);
        }
        if (!renewed.getPublicKey().equals(stored.getPublicKey())) {
            throw new ControlException(
                    403,
                    "untrusted",
                    "cannot use the renewed node certificate: manager returned"
                            + " a certificate for a different key than this node's");
        }
    }
}
