package io.wgfabric.agent.client;

import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Provides the HTTP clients for requests to managers. One has a short connect timeout, the other a long one. Both are
 * created on first use, because each has its own threads. Thread-safe.
 */
public final class HttpClientPool {
    /** The connect timeout, including the TLS handshake. Skipping two dead managers takes 3 s. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1500);

    /**
     * The connect timeout for retries after all managers have timed out. A busy manager is slow, but better than none.
     */
    private static final Duration LONG_CONNECT_TIMEOUT = Duration.ofSeconds(8);

    private final Supplier<SSLContext> tlsSupplier;
    private @Nullable SSLContext tls;
    private @Nullable HttpClient shortTimeoutClient;
    private @Nullable HttpClient longTimeoutClient;

    /** @param tlsSupplier called on the first request, so that TLS initialization does not delay the tunnel */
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

    /** Discards all pooled connections. Otherwise the JDK would keep using a dead one for 15 minutes. */
    synchronized void discardAll() {
        shortTimeoutClient = null;
        longTimeoutClient = null;
    }

    /** Discards a client's connections if the failure was a response timeout. */
    synchronized void discardOnTimeout(HttpClient client, ControlPlaneException failure) {
        if (!(failure.getCause() instanceof HttpTimeoutException) || isConnectTimeout(failure)) {
            return;
        }
        if (client == shortTimeoutClient) {
            shortTimeoutClient = null;
        } else if (client == longTimeoutClient) {
            longTimeoutClient = null;
        }
    }

    static boolean isConnectTimeout(ControlPlaneException failure) {
        return failure.getCause() instanceof HttpConnectTimeoutException;
    }
}
