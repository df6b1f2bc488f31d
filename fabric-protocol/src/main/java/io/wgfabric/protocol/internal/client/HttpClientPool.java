package io.wgfabric.protocol.internal.client;

import java.net.http.HttpConnectTimeoutException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Provides the HTTP clients for requests to managers. One has a short connect timeout, the other a long one. Both are
 * created on first use, because each has its own threads. Thread-safe.
 */
public final class HttpClientPool {
    /** The connect timeout, including the TLS handshake. Skipping two dead managers takes 3 s. */
    static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1500);

    /**
     * The connect timeout for retries after all managers have timed out. A busy manager is slow, but better than none.
     */
    private static final Duration LONG_CONNECT_TIMEOUT = Duration.ofSeconds(8);

    private final HttpClientGroup group = new HttpClientGroup();
    private final ProxySettings proxies;

    /** The client through which each manager has answered the last request. */
    private final Map<String, ManagerHttpClient> connected = new HashMap<>();

    private Supplier<SSLContext> tlsSupplier;
    private @Nullable SSLContext tls;
    private @Nullable ManagerHttpClient shortTimeoutClient;
    private @Nullable ManagerHttpClient longTimeoutClient;
    private volatile List<String> overlayAddresses = List.of();

    /** @param tlsSupplier called on the first request, so that TLS initialization does not delay the tunnel */
    public HttpClientPool(Supplier<SSLContext> tlsSupplier, ProxySettings proxies) {
        this.tlsSupplier = tlsSupplier;
        this.proxies = proxies;
    }

    ProxySettings proxies() {
        return proxies;
    }

    /** Sets the managers' overlay addresses ({@code HOST:PORT}), which a proxy cannot reach. */
    void setOverlayAddresses(List<String> addresses) {
        overlayAddresses = List.copyOf(addresses);
    }

    synchronized void setTls(SSLContext newTls) {
        replaceTls(() -> newTls);
        connected.clear();
    }

    /** Keeps the open connections until they fail, and sends the certificate with their requests. */
    synchronized void continueAs(X509Certificate certificate, Supplier<SSLContext> newTls) {
        replaceTls(newTls);
        connected.values().forEach(client -> client.setIssuedCertificate(certificate));
    }

    private void replaceTls(Supplier<SSLContext> newTls) {
        tlsSupplier = newTls;
        tls = null;
        shortTimeoutClient = null;
        longTimeoutClient = null;
    }

    private ManagerHttpClient newClient(Duration connectTimeout) {
        tls = tls == null ? tlsSupplier.get() : tls;
        return new ManagerHttpClient(
                group, tls, connectTimeout, proxies, manager -> overlayAddresses.contains(manager));
    }

    /** Returns the client for a manager. A connection is reused while it works, whichever timeout it needed. */
    synchronized ManagerHttpClient get(String manager, boolean longTimeout) {
        ManagerHttpClient client = connected.get(manager);
        return client == null ? get(longTimeout) : client;
    }

    synchronized boolean isConnected(String manager) {
        return connected.containsKey(manager);
    }

    synchronized void recordAttempt(String manager, ManagerHttpClient client, boolean responded) {
        if (responded && (client == shortTimeoutClient || client == longTimeoutClient)) {
            connected.put(manager, client);
        } else if (!responded) {
            connected.remove(manager, client);
        }
    }

    /** Returns the client for a new connection. */
    synchronized ManagerHttpClient get(boolean longTimeout) {
        if (!longTimeout) {
            shortTimeoutClient = shortTimeoutClient == null ? newClient(CONNECT_TIMEOUT) : shortTimeoutClient;
            return shortTimeoutClient;
        }
        longTimeoutClient = longTimeoutClient == null ? newClient(LONG_CONNECT_TIMEOUT) : longTimeoutClient;
        return longTimeoutClient;
    }

    synchronized boolean hasShortTimeout(ManagerHttpClient client) {
        return client == shortTimeoutClient;
    }

    /** Discards all pooled connections. Otherwise the JDK would keep using a dead one for 15 minutes. */
    synchronized void discardAll() {
        connected.clear();
        Stream.of(shortTimeoutClient, longTimeoutClient)
                .filter(Objects::nonNull)
                .forEach(ManagerHttpClient::discardConnections);
    }

    void close() {
        group.close();
    }

    static boolean isConnectTimeout(ControlPlaneException failure) {
        return ControlPlaneException.hasCause(failure, HttpConnectTimeoutException.class);
    }
}
