package io.wgfabric.scale.agents;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Holds many unauthenticated connections to managers and keeps them from going idle with periodic health checks. A
 * disconnected client reconnects when its next request is due.
 */
final class AnonymousConnectionFlood implements AutoCloseable {
    /**
     * The interval between a client's requests. It is just below the manager idle timeout at which such a flood could
     * crash a manager.
     */
    private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(24);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

    private static final class TrustAllManager implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    private final List<SharedHttp2Client> httpClients = new ArrayList<>();
    private final SslContextFactory.Client sslContextFactory = SharedHttp2Client.sslContextFactory(trustAllContext());
    private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(2, task -> {
        Thread thread = new Thread(task, "connection-flood");
        thread.setDaemon(true);
        return thread;
    });
    private final List<AnonymousClient> clients = new ArrayList<>();

    /** The number of successful connection attempts. */
    final LongAdder connects = new LongAdder();

    final LongAdder connectFailures = new LongAdder();

    /**
     * Starts {@code count} anonymous clients.
     *
     * @param sourceAddresses the number of loopback source addresses, starting at 127.0.0.1, assigned round-robin
     * @param managers the target managers, assigned round-robin
     */
    AnonymousConnectionFlood(int count, int sourceAddresses, List<String> managers) {
        for (int i = 1; i <= sourceAddresses; i++) {
            httpClients.add(new SharedHttp2Client("127.0.0." + i));
        }
        for (int i = 0; i < count; i++) {
            AnonymousClient client =
                    new AnonymousClient(httpClients.get(i % httpClients.size()), managers.get(i % managers.size()));
            clients.add(client);
            var unused = scheduler.scheduleAtFixedRate(
                    client,
                    ThreadLocalRandom.current().nextLong(REQUEST_INTERVAL.toMillis()),
                    REQUEST_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    private static SSLContext trustAllContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(null, new TrustManager[] {new TrustAllManager()}, null);
            return context;
        } catch (java.security.GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a TLS 1.3 context", e);
        }
    }

    /** Returns the number of clients that are currently connected. */
    long openConnections() {
        return clients.stream().filter(AnonymousClient::isConnected).count();
    }

    private final class AnonymousClient implements Runnable {
        private final SharedHttp2Client httpClient;
        private final String manager;
        private volatile @Nullable Session session;

        AnonymousClient(SharedHttp2Client httpClient, String manager) {
            this.httpClient = httpClient;
            this.manager = manager;
        }

        boolean isConnected() {
            Session current = session;
            return current != null && !current.isClosed();
        }

        @Override
        public void run() {
            Session current = session;
            if (current != null && !current.isClosed()) {
                sendHealthCheck(current);
                return;
            }
            var unused = httpClient
                    .connect(manager, sslContextFactory, CONNECT_TIMEOUT)
                    .whenComplete((newSession, failure) -> {
                        if (newSession == null) {
                            connectFailures.increment();
                        } else {
                            connects.increment();
                            session = newSession;
                            sendHealthCheck(newSession);
                        }
                    });
        }

        private void sendHealthCheck(Session openSession) {
            var unused = openSession.newStream(
                    SharedHttp2Client.request("GET", manager, "/healthz", HttpFields.EMPTY, true),
                    new Stream.Listener() {});
        }
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
        httpClients.forEach(SharedHttp2Client::close);
    }
}
