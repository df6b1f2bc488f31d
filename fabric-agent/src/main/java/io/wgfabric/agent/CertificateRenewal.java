package io.wgfabric.agent;

import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.presence.MonotonicClock;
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
 * Renews a node's certificate in time, without an operator: a peer asks a manager for the next one, with the key that
 * it has from its join; a manager's process issues its own, which is taken over from the folder. Level-triggered: each
 * look compares what is stored with the time, with the authority that issues now, and with what the client shows.
 * Thread-safe.
 */
public final class CertificateRenewal {
    private static final Duration MAX_PAUSE = Duration.ofMinutes(1);
    private static final Logger LOGGER = System.getLogger(CertificateRenewal.class.getName());

    private final NodeStore store;
    private final NodeStore.Identity identity;
    private final ControlClient client;
    private final InstantSource clock;

    /** The clock that measures the pauses: a wall clock that was ahead for a moment must not make a pause of days. */
    private final InstantSource steady;

    /** The facts about the certificate and the authorities that were stored at the last look. */
    private Standing standing;

    private X509Certificate shown;
    private TrustBundle shownTo;
    private int generation;
    private Instant nextTry = Instant.MIN;

    /** The time to change to a certificate of the authority that issues now; null while the node has one. */
    private @Nullable Instant turnsAt;

    private boolean refused;

    /** @param client shows the certificate that the store has now */
    public CertificateRenewal(NodeStore store, ControlClient client, InstantSource clock) throws IOException {
        this.store = store;
        this.client = client;
        this.clock = clock;
        steady = new MonotonicClock(clock);
        identity = store.identity();
        shown = store.certificate();
        shownTo = store.authorities();
        generation = shownTo.generationOf(shown);
        standing = Standing.of(shown, shownTo);
    }

    /**
     * The facts about a stored certificate. They are found once and not at each look, which comes with each heartbeat.
     * The store gives the same objects while its files are the same.
     *
     * @param isOfWhoIssues whether the certificate is of the authority that issues now
     */
    private record Standing(X509Certificate certificate, TrustBundle believed, Instant dueAt, boolean isOfWhoIssues) {
        static Standing of(X509Certificate certificate, TrustBundle believed) {
            return new Standing(
                    certificate,
                    believed,
                    CertificateRenewalPolicy.dueAt(certificate),
                    believed.generationOf(certificate) == believed.generationOf(believed.activeCa()));
        }

        @SuppressWarnings("ReferenceEquality")
        boolean isOf(X509Certificate stored, TrustBundle known) {
            return certificate == stored && believed == known;
        }
    }

    /** Notes that a manager calls the certificate expired, whatever the clock here says. */
    public synchronized void expired() {
        refused = true;
    }

    /**
     * Checks the certificate once, and renews it if that is due. A failure to renew is logged and tried again later.
     *
     * @return whether the client shows another certificate from now on
     * @throws IOException if the node's folder cannot be read or written
     */
    public synchronized boolean look() throws IOException {
        X509Certificate stored = store.certificate();
        TrustBundle believed = store.authorities();
        Instant now = clock.instant();
        if (!standing.isOf(stored, believed)) {
            standing = Standing.of(stored, believed);
        }
        boolean due = refused
                || !now.isBefore(standing.dueAt())
                || CertificateRenewalPolicy.isNotYetValid(stored, now)
                || turns(now);
        if (due && identity.role() == Role.PEER && !steady.instant().isBefore(nextTry)) {
            nextTry = steady.instant().plus(pause(stored));
            try {
                stored = renew(stored);
                believed = store.authorities();
            } catch (ControlException | CryptoException e) {
                LOGGER.log(
                        Level.WARNING,
                        "the certificate, valid until {0}, is not renewed yet: {1}",
                        stored.getNotAfter().toInstant(),
                        e.getMessage());
            }
        }
        boolean news = !stored.equals(shown);
        if (news || !believed.equals(shownTo)) {
            // A TLS session from before must not be resumed: its manager may not be believed any more.
            client.setTls(NodeClients.tls(store));
            shown = stored;
            shownTo = believed;
            generation = believed.generationOf(stored);
            refused = refused && !news;
        }
        return news;
    }

    /**
     * Returns the generation of the authority that issued the certificate which the client shows; 0 if it is not
     * believed any more.
     */
    public synchronized int authority() {
        return generation;
    }

    /** Whether it is time to change to the authority that issues now. Not all nodes do so at once. */
    private boolean turns(Instant now) {
        if (standing.isOfWhoIssues()) {
            turnsAt = null;
            return false;
        }
        Instant at = turnsAt == null ? CertificateRenewalPolicy.reissueAt(standing.certificate(), now) : turnsAt;
        turnsAt = at;
        return !now.isBefore(at);
    }

    /**
     * Returns the pause between two tries: a hundredth of the certificate's life but at most a minute. So there are at
     * least some thirty tries before it expires.
     */
    private static Duration pause(X509Certificate certificate) {
        Duration hundredth = Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant())
                .dividedBy(100);
        return hundredth.compareTo(MAX_PAUSE) < 0 ? hundredth : MAX_PAUSE;
    }

    private X509Certificate renew(X509Certificate stored) throws IOException {
        KeyPair key = new KeyPair(stored.getPublicKey(), store.tlsKey());
        CertificateResponse answer = client.call(
                "POST",
                "/v1/nodes/" + identity.node() + "/certificate",
                new CertificateRequest(Certificates.createCsr(key)),
                CertificateResponse.class);
        X509Certificate fresh = Certificates.decode(answer.certificate());
        TrustBundle offered = store.authorities().update(answer.authorities(), clock.instant());
        requireOwn(fresh, stored, offered);
        store.believeIfLater(offered);
        store.saveCertificate(fresh);
        LOGGER.log(
                Level.INFO,
                "the certificate is renewed and valid until {0}",
                fresh.getNotAfter().toInstant());
        return fresh;
    }

    /** Checks that a new certificate works, before it replaces one that does. */
    private void requireOwn(X509Certificate fresh, X509Certificate stored, TrustBundle authorities) {
        NodeIdentity own = new NodeIdentity(identity.cluster(), identity.role(), identity.node());
        try {
            var unused =
                    new ClusterTrustManager(() -> authorities, identity.cluster(), own::equals, clock).verify(fresh);
        } catch (CertificateException e) {
            throw new ControlException(403, "untrusted", "a manager gave a certificate that is of no use", e);
        }
        if (!fresh.getPublicKey().equals(stored.getPublicKey())) {
            throw new ControlException(403, "untrusted", "a manager gave a certificate for another key");
        }
    }
}
