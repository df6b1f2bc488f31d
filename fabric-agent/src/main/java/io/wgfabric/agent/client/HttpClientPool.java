package io.wgfabric.agent.client;

import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Holds the HTTP clients that connect to managers with one client certificate. There is one with a short connect
 * timeout and one with a long one. The latter is created lazily, because it has its own threads and few nodes need it.
 * Thread-safe.
 */
public final class HttpClientPool {
    /** The connect timeout, including the TLS handshake. Skipping two dead managers takes 3 s. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1500);

    /**
     * The longer connect timeout, used after connection attempts to all managers have timed out. A busy manager
     * handshakes slowly but is better than none.
     */
    private static final Duration LONG_CONNECT_TIMEOUT = Duration.ofSeconds(8);

    private final Supplier<SSLContext> tlsSupplier;
    private @Nullable SSLContext tls;
    private @Nullable HttpClient shortTimeoutClient;
    private @Nullable HttpClient longTimeoutClient;

    /**
     * Creates a pool that builds its HTTP clients on first use.
     *
     * @param tlsSupplier called on the first request, so that TLS initialization does not delay the tunnel
     */
    public HttpClientPool(Supplier<SSLContext> tlsSupplier) {
        this.tlsSupplier = tlsSupplier;
    }

    private HttpClient newClient(Duration connectTimeout) {
        tls = tls == null ? tlsSupplier.get() : tls;
        return HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_2)
                .connectTimeout(connectTimeout)
                // These tasks never block on a manager and cost less than a handoff to another thread.
                .executor(Runnable::run)
                .build();
    }

    synchronized HttpClient get(boolean longTimeout) {
        if (!longTimeout) {
            shortTimeoutClient = shortTimeoutClient == null ? newClient(CONNECT_TIMEOUT) : shortTimeoutClient;
            return shortTimeoutClient;
        }
        longTimeoutClient = longTimeoutClient == null ? newClient(LONG_CONNECT_TIMEOUT) : longTimeoutClient;
        return longTimeoutClient;
    }

    /**
     * Discards all connections. The JDK client would otherwise keep using a half-open connection until TCP times out,
     * which takes about 15 minutes.
     */
    synchronized void discardAll() {
        shortTimeoutClient = null;
        longTimeoutClient = null;
    }

    /** Discards a client's connections if the failure was a response timeout. */
    synchronized void discardOnTimeout(HttpClient client, ControlException failure) {
        if (!(failure.getCause() instanceof HttpTimeoutException) || isConnectTimeout(failure)) {
            return;
        }
        if (client == shortTimeoutClient) {
            shortTimeoutClient = null;
        } else if (client == longTimeoutClient) {
            longTimeoutClient = null;
        }
    }

    /** Returns whether a request failed with a connect timeout. */
    static boolean isConnectTimeout(ControlException failure) {
        return failure.getCause() instanceof HttpConnectTimeoutException;
    }
}
