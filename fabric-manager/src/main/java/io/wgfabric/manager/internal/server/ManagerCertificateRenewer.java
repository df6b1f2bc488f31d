package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.nodes.CertificateIssuer;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.manager.internal.tls.ManagerHostNames;
import io.wgfabric.protocol.internal.crypto.CertificateRenewalPolicy;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.SubjectAltName;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Renews a manager's own certificate. It does so when renewal is due or the active CA or the manager's names change,
 * and also persists the trust bundle. A manager holds the CA key and issues its own certificate, so a cluster recovers
 * even after all managers were down for a long time. Not thread-safe.
 */
public final class ManagerCertificateRenewer {
    private static final Logger LOGGER = System.getLogger(ManagerCertificateRenewer.class.getName());

    private final IdentityStore store;
    private final ManagerCredentials credentials;
    private final ClusterClock clock;
    private final ServerSettings settings;

    /** What a renewal depends on, apart from the time. */
    private record Input(StateVersion state, X509Certificate certificate, TrustBundle trustBundle) {}

    private @Nullable Input upToDateFor;

    public ManagerCertificateRenewer(
            IdentityStore store, ManagerCredentials credentials, ClusterClock clock, ServerSettings settings) {
        this.store = store;
        this.credentials = credentials;
        this.clock = clock;
        this.settings = settings;
    }

    /**
     * Returns whether the certificate needs renewal. It does if it is invalid now, or is due according to cluster time.
     * A valid certificate is never renewed based on an unconfirmed local clock, because a certificate issued by a fast
     * clock would lock this manager out.
     */
    private boolean isDue(X509Certificate certificate) {
        return !CertificateRenewalPolicy.isValid(certificate, clock.instant())
                || clock.clusterTime()
                        .filter(now -> !now.isBefore(CertificateRenewalPolicy.dueAt(certificate)))
                        .isPresent();
    }

    /** Returns whether the certificate's issuer is no longer the active CA. A stale trust bundle is ignored. */
    private boolean isFromOldCa(X509Certificate certificate, TrustBundle latestBundle) {
        return latestBundle.equals(credentials.trustBundle())
                && latestBundle.generationOf(certificate) != latestBundle.generationOf(latestBundle.activeCa());
    }

    /**
     * Reissues the certificate if this manager's names or addresses have changed. The validity period is kept, so this
     * needs no confirmed clock.
     */
    private X509Certificate withCurrentNames(
            X509Certificate certificate, Node self, FabricStateView view, ClusterKeyring keyring) {
        Set<SubjectAltName> names = ManagerHostNames.of(settings, self, view);
        return canIssue(keyring) && !names.equals(SubjectAltName.allOf(certificate))
                ? keyring.ca().reissueFor(certificate, names)
                : certificate;
    }

    /** Returns false while the key of the active CA cannot be decrypted yet. */
    private boolean canIssue(ClusterKeyring keyring) {
        return keyring.ca().certificate().equals(credentials.trustBundle().activeCa());
    }

    /** Returns the version number (generation) of the CA that issued this manager's certificate. */
    int caGeneration() {
        return credentials.trustBundle().generationOf(credentials.certificate());
    }

    /**
     * Renews this manager's certificate if needed. Also persists the trusted CAs. A failed write keeps the old
     * certificate.
     */
    public void renewIfNeeded(FabricStateView view, ClusterKeyring keyring) {
        Input input = new Input(view.stateVersion(), credentials.certificate(), keyring.trustBundle());
        if (input.equals(upToDateFor) && !isDue(input.certificate())) {
            return;
        }
        try {
            credentials.updateTrustBundle(view);
            if (!credentials.trustBundle().equals(store.trustBundle())) {
                store.saveTrustBundle(credentials.trustBundle());
            }
            X509Certificate current = credentials.certificate();
            Optional<Node> self =
                    NodeIdentity.of(current).map(NodeIdentity::node).flatMap(view::node);
            if (self.isEmpty() || !self.get().isActive()) {
                return;
            }
            boolean due = isDue(current) || isFromOldCa(current, keyring.trustBundle());
            X509Certificate valid =
                    due ? CertificateIssuer.issue(keyring, self.get(), current.getPublicKey(), clock) : current;
            X509Certificate renewed = withCurrentNames(valid, self.get(), view, keyring);
            upToDateFor = renewed.equals(current) && canIssue(keyring) ? input : null;
            if (renewed.equals(current) || credentials.trustBundle().generationOf(renewed) == 0) {
                return;
            }
            store.saveCertificate(Certificates.encode(renewed));
            credentials.setCertificate(renewed);
            Instant expires = renewed.getNotAfter().toInstant();
            LOGGER.log(due ? Level.INFO : Level.DEBUG, "Renewed the manager certificate; valid until {0}", expires);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
