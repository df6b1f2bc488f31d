package io.wgfabric.agent.internal.membership;

import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.CertificateRenewalPolicy;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.MonotonicClock;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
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
 * Renews the node's certificate before it expires. A peer requests a new one from a manager, for the same key. A
 * manager issues its own, which this class picks up from the data directory. Thread-safe.
 */
public final class CertificateRenewer {
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);
    private static final Logger LOGGER = System.getLogger(CertificateRenewer.class.getName());

    private final IdentityStore store;
    private final IdentityStore.Identity identity;
    private final ControlPlaneClient client;
    private final InstantSource clock;

    /** The clock for retry delays. A jump of the wall clock could otherwise postpone a retry for days. */
    private final InstantSource monotonicClock;

    private CertificateStatus status;

    private X509Certificate activeCertificate;
    private TrustBundle activeTrustBundle;
    private int generation;
    private Instant nextAttempt = Instant.MIN;

    /** The time at which to renew this node's certificate after a CA rotation. Null if none is needed. */
    private @Nullable Instant caSwitchTime;

    private boolean rejectedAsExpired;

    /** @param client must present the currently stored certificate */
    public CertificateRenewer(LocalNodeStore node, ControlPlaneClient client, InstantSource clock) throws IOException {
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

    /** This node's certificate with its renewal time. Cached until the certificate files change. */
    private record CertificateStatus(
            X509Certificate certificate, TrustBundle trustBundle, Instant dueAt, boolean issuedByActiveCa) {
        static CertificateStatus of(X509Certificate certificate, TrustBundle trustBundle) {
            boolean fromActiveCa =
                    trustBundle.generationOf(certificate) == trustBundle.generationOf(trustBundle.activeCa());
            Instant dueAt = CertificateRenewalPolicy.dueAt(certificate);
            return new CertificateStatus(certificate, trustBundle, dueAt, fromActiveCa);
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
        if (due && identity.role() == NodeRole.PEER && !monotonicClock.instant().isBefore(nextAttempt)) {
            nextAttempt = monotonicClock.instant().plus(retryDelay(stored));
            try {
                stored = renew(stored);
                trustBundle = store.trustBundle();
            } catch (ControlPlaneException | CryptoException e) {
                String message = "Failed to renew the certificate, which expires at {0}; retrying: {1}";
                LOGGER.log(Level.WARNING, message, stored.getNotAfter().toInstant(), e.getMessage());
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

    /** Returns the version number of the CA that issued this node's certificate. Zero if that CA is untrusted. */
    public synchronized int caGeneration() {
        return generation;
    }

    /** Returns whether this node should now request a certificate from the new CA. Applies after a CA rotation. */
    private boolean isCaSwitchDue(Instant now) {
        if (status.issuedByActiveCa()) {
            caSwitchTime = null;
            return false;
        }
        if (caSwitchTime == null) {
            caSwitchTime = CertificateRenewalPolicy.reissueAt(status.certificate(), now);
        }
        return !now.isBefore(caSwitchTime);
    }

    /** Returns the delay between renewal attempts: 1% of the certificate's lifetime, at most one minute. */
    private static Duration retryDelay(X509Certificate certificate) {
        Instant start = certificate.getNotBefore().toInstant();
        Duration lifetime = Duration.between(start, certificate.getNotAfter().toInstant());
        return ReconcileScheduler.min(lifetime.dividedBy(100), MAX_RETRY_DELAY);
    }

    private X509Certificate renew(X509Certificate stored) throws IOException {
        KeyPair key = new KeyPair(stored.getPublicKey(), store.tlsKey());
        var request = new CertificateRequest(Certificates.createCsr(key));
        String path = "/v1/nodes/" + identity.node() + "/certificate";
        CertificateResponse response = client.call("POST", path, request, CertificateResponse.class);
        X509Certificate renewed = Certificates.decode(response.certificate());
        TrustBundle trustBundle = store.trustBundle().update(response.trustBundle(), clock.instant());
        validate(renewed, stored, trustBundle);
        store.saveTrustBundleIfNewer(trustBundle);
        store.saveCertificate(Certificates.encode(renewed));
        Instant expiry = renewed.getNotAfter().toInstant();
        LOGGER.log(Level.INFO, "Renewed the certificate; it is valid until {0}", expiry);
        return renewed;
    }

    private void validate(X509Certificate renewed, X509Certificate stored, TrustBundle trustBundle) {
        NodeIdentity expected = new NodeIdentity(identity.cluster(), identity.role(), identity.node());
        try {
            var unused = new ClusterTrustManager(() -> trustBundle, identity.cluster(), expected::equals, clock)
                    .verify(renewed);
        } catch (CertificateException e) {
            throw new ControlPlaneException(403, "untrusted", "manager returned an invalid certificate", e);
        }
        if (!renewed.getPublicKey().equals(stored.getPublicKey())) {
            String message = "cannot use the renewed node certificate: manager returned"
                    + " a certificate for a different key than this node's";
            throw new ControlPlaneException(403, "untrusted", message);
        }
    }
}
