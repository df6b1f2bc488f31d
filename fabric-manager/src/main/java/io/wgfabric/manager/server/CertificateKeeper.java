package io.wgfabric.manager.server;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.CertificateIssuer;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.presence.ClusterClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.cert.X509Certificate;
import java.util.Optional;

/**
 * Renews a manager's own certificate, by its age and when another authority issues, and stores the authorities that it
 * believes. A manager has the authority's key and issues the certificate itself, so a cluster whose managers were all
 * away for long comes back too. Used by one thread at a time.
 */
final class CertificateKeeper {
    private static final Logger LOGGER = System.getLogger(CertificateKeeper.class.getName());

    private final NodeStore store;
    private final Credentials credentials;
    private final ClusterClock clock;

    CertificateKeeper(NodeStore store, Credentials credentials, ClusterClock clock) {
        this.store = store;
        this.credentials = credentials;
        this.clock = clock;
    }

    /**
     * Returns whether the certificate is not valid now, or is due by the agreed time. A valid one is not renewed by a
     * clock that nobody has confirmed: a certificate from a clock that is ahead would shut this manager out.
     */
    private boolean isDue(X509Certificate shown) {
        return !CertificateRenewalPolicy.isValid(shown, clock.instant())
                || clock.clusterTime()
                        .filter(now -> !now.isBefore(CertificateRenewalPolicy.dueAt(shown)))
                        .isPresent();
    }

    /**
     * Returns whether another authority issues by now. A state that is older than what this manager knows does not
     * count.
     */
    private boolean isOutdated(X509Certificate shown, TrustBundle newest) {
        return newest.equals(credentials.authorities())
                && newest.generationOf(shown) != newest.generationOf(newest.activeCa());
    }

    /** Returns the generation of the authority that issued this manager's certificate. */
    int authority() {
        return credentials.authorities().generationOf(credentials.certificate());
    }

    /**
     * Stores the believed authorities, and renews the certificate if it is time and this manager is an active member of
     * the view.
     *
     * @throws UncheckedIOException if something cannot be stored; then the old certificate is still shown
     */
    void look(FabricView view, ClusterKeyring keyring) {
        try {
            credentials.follow(view);
            if (!credentials.authorities().equals(store.trustBundle())) {
                store.saveTrustBundle(credentials.authorities());
            }
            X509Certificate shown = credentials.certificate();
            if (!isDue(shown) && !isOutdated(shown, keyring.trustBundle())) {
                return;
            }
            Optional<Node> self = view.node(store.identity().node());
            if (self.isEmpty() || !self.get().isActive()) {
                return;
            }
            X509Certificate fresh = CertificateIssuer.issue(keyring, self.get(), shown.getPublicKey(), clock);
            if (credentials.authorities().generationOf(fresh) == 0) {
                return;
            }
            store.saveCertificate(fresh);
            credentials.show(fresh);
            LOGGER.log(
                    Level.INFO,
                    "this manager''s certificate is renewed and valid until {0}",
                    fresh.getNotAfter().toInstant());
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
