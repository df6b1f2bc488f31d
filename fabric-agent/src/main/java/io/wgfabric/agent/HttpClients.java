package io.wgfabric.agent;

import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The connections to managers that show one certificate. There are two kinds, by how long a connection may take: few
 * nodes ever need the second one, which has threads of its own. Thread-safe.
 */
final class HttpClients {
    /**
     * The time in which a manager has to accept a connection, TLS included; with three managers, two dead ones cost 3
     * s.
     */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1500);

    /**
     * The longer time that managers get after all of them were too slow: a busy manager is slow at handshakes, and
     * better than none.
     */
    private static final Duration LONG_CONNECT_TIMEOUT = Duration.ofSeconds(8);

    private final Supplier<SSLContext> source;
    private @Nullable SSLContext tls;
    private @Nullable HttpClient quick;
    private @Nullable HttpClient patient;

    /** @param source is asked at the first request, so that a tunnel does not wait for TLS to be set up */
    HttpClients(Supplier<SSLContext> source) {
        this.source = source;
    }

    private HttpClient client(Duration connectTimeout) {
        tls = tls == null ? source.get() : tls;
        return HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_2)
                .connectTimeout(connectTimeout)
                // These tasks wait for no manager, and waking other threads for them costs more than they do.
                .executor(Runnable::run)
                .build();
    }

    synchronized HttpClient get(boolean longer) {
        if (!longer) {
            quick = quick == null ? client(CONNECT_TIMEOUT) : quick;
            return quick;
        }
        patient = patient == null ? client(LONG_CONNECT_TIMEOUT) : patient;
        return patient;
    }

    /**
     * Never uses the present connections again. Java's client would send over one whose other end has vanished without
     * a word until the system gives that up, which takes a quarter of an hour.
     */
    synchronized void forgetAll() {
        quick = null;
        patient = null;
    }

    /** Uses the connections of a client no more if an answer over one was late. */
    synchronized void forgetIfLate(HttpClient used, ControlException failure) {
        if (!(failure.getCause() instanceof HttpTimeoutException) || isConnecting(failure)) {
            return;
        }
        if (used == quick) {
            quick = null;
        } else if (used == patient) {
            patient = null;
        }
    }

    /** Whether a request failed because there was no connection in time. */
    static boolean isConnecting(ControlException failure) {
        return failure.getCause() instanceof HttpConnectTimeoutException;
    }
}
