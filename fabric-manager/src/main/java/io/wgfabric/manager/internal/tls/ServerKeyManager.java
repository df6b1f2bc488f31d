package io.wgfabric.manager.internal.tls;

import io.wgfabric.manager.internal.storage.TlsSettings;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The key manager of a manager's HTTPS port. It presents the {@link CustomCertificate} to the clients that expect it,
 * and the certificate from the cluster CA to all others. Thread-safe.
 */
public final class ServerKeyManager extends X509ExtendedKeyManager {
    /** How often the owner should call {@link #reload}. */
    public static final Duration RELOAD_INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOGGER = System.getLogger(ServerKeyManager.class.getName());
    private static final String CLUSTER_ALIAS = "cluster";

    private final ReloadableKeyManager cluster;
    private final TlsSettings settings;

    /** The current custom certificate, then the previous one, which a handshake may have chosen just before a reload. */
    private volatile List<Entry> custom = List.of();

    private long loadCount;
    private @Nullable String lastWarning;

    private record Entry(String alias, CustomCertificate certificate) {}

    /** Invalid files only cause a warning, so that a failed renewal cannot keep a manager from restarting. */
    public ServerKeyManager(ReloadableKeyManager cluster, TlsSettings settings) {
        this.cluster = cluster;
        this.settings = settings;
        reload();
    }

    /** Rereads the custom certificate. Keeps the previous one while the files are invalid, as during a renewal. */
    public synchronized void reload() {
        try {
            CustomCertificate.load(settings).ifPresent(this::use);
        } catch (IOException e) {
            String fallback = custom.isEmpty() ? "Using the cluster's" : "Keeping the previous";
            warnOnce(fallback + " TLS certificate: " + e.getMessage());
        }
    }

    private void use(CustomCertificate loaded) {
        Instant expiry = loaded.leaf().getNotAfter().toInstant();
        if (custom.isEmpty() || !custom.get(0).certificate().chain().equals(loaded.chain())) {
            loadCount++;
            Entry entry = new Entry("custom-" + loadCount, loaded);
            custom = custom.isEmpty() ? List.of(entry) : List.of(entry, custom.get(0));
            LOGGER.log(
                    Level.INFO, "Loaded the TLS certificate {0}; valid until {1}", settings.certificateFile(), expiry);
        }
        if (expiry.isBefore(Instant.now())) {
            warnOnce("The TLS certificate " + settings.certificateFile() + " expired at " + expiry + "; renew it");
        } else {
            lastWarning = null;
        }
    }

    private void warnOnce(String warning) {
        if (!warning.equals(lastWarning)) {
            lastWarning = warning;
            LOGGER.log(Level.WARNING, warning);
        }
    }

    private @Nullable String chooseAlias(String keyType, @Nullable SSLSession handshake) {
        Entry current = custom.isEmpty() ? null : custom.get(0);
        if (current != null
                && handshake instanceof ExtendedSSLSession session
                && current.certificate().isExpectedBy(session)) {
            return keyType.equals(current.certificate().keyType()) ? current.alias() : null;
        }
        return keyType.equals(cluster.certificate().getPublicKey().getAlgorithm()) ? CLUSTER_ALIAS : null;
    }

    private Optional<CustomCertificate> find(String alias) {
        return custom.stream()
                .filter(entry -> entry.alias().equals(alias))
                .map(Entry::certificate)
                .findFirst();
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
        return chooseAlias(keyType, engine == null ? null : engine.getHandshakeSession());
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return chooseAlias(keyType, socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return find(alias)
                .map(certificate -> certificate.chain().toArray(X509Certificate[]::new))
                .orElseGet(() -> cluster.getCertificateChain(alias));
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return find(alias).map(CustomCertificate::key).orElseGet(() -> cluster.getPrivateKey(alias));
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {CLUSTER_ALIAS};
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return null;
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[0];
    }
}
