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

/** Floods managers with unauthenticated connections, and reopens those that the managers close. */
final class AnonymousConnectionFlood implements AutoCloseable {
    /** The interval between requests on each connection. It is just below the manager's idle timeout. */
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

    final LongAdder connects = new LongAdder();

    final LongAdder connectFailures = new LongAdder();

    /**
     * Starts {@code count} anonymous clients. They are spread evenly over the managers and over source addresses from
     * 127.0.0.1 up.
     */
    AnonymousConnectionFlood(int count, int sourceAddresses, List<String> managers) {
        for (int i = 1; i <= sourceAddresses; i++) {
            httpClients.add(new SharedHttp2Client("127.0.0." + i));
        }
        long period = REQUEST_INTERVAL.toMillis();
        for (int i = 0; i < count; i++) {
            var client =
                    new AnonymousClient(httpClients.get(i % httpClients.size()), managers.get(i % managers.size()));
            clients.add(client);
            long offset = ThreadLocalRandom.current().nextLong(period);
            var unused = scheduler.scheduleAtFixedRate(client, offset, period, TimeUnit.MILLISECONDS);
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
