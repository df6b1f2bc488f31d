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
 * Strangers have connections without a credential, and now and then ask what anybody may ask, so that the connections
 * are not idle. A stranger that is cut off connects again at its next turn to ask.
 */
final class Strangers implements AutoCloseable {
    /**
     * The time between two questions of a stranger. It is just below that after which a manager cuts silent clients, as
     * it was when a crowd had ended a manager.
     */
    private static final Duration PERIOD = Duration.ofSeconds(24);

    private static final Duration CONNECT = Duration.ofSeconds(20);

    /** Trusts every certificate. */
    private static final class Anybody implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    private final List<SharedClient> connections = new ArrayList<>();
    private final SslContextFactory.Client identity = SharedClient.identity(tls());
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2, task -> {
        Thread thread = new Thread(task, "strangers");
        thread.setDaemon(true);
        return thread;
    });
    private final List<Stranger> all = new ArrayList<>();

    /** Connections that were made, and those that could not be. */
    final LongAdder made = new LongAdder();

    final LongAdder failed = new LongAdder();

    /**
     * @param addresses how many addresses of the loopback network, from 127.0.0.1 on, they come from in turns
     * @param managers the managers that they ask, in turns
     */
    Strangers(int count, int addresses, List<String> managers) {
        for (int i = 1; i <= addresses; i++) {
            connections.add(new SharedClient("127.0.0." + i));
        }
        for (int i = 0; i < count; i++) {
            Stranger stranger =
                    new Stranger(connections.get(i % connections.size()), managers.get(i % managers.size()));
            all.add(stranger);
            var unused = timer.scheduleAtFixedRate(
                    stranger,
                    ThreadLocalRandom.current().nextLong(PERIOD.toMillis()),
                    PERIOD.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    private static SSLContext tls() {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(null, new TrustManager[] {new Anybody()}, null);
            return context;
        } catch (java.security.GeneralSecurityException e) {
            throw new IllegalStateException("no TLS", e);
        }
    }

    /** Returns how many strangers hold a connection now. */
    long held() {
        return all.stream().filter(Stranger::holds).count();
    }

    private final class Stranger implements Runnable {
        private final SharedClient own;
        private final String manager;
        private volatile @Nullable Session session;

        Stranger(SharedClient own, String manager) {
            this.own = own;
            this.manager = manager;
        }

        boolean holds() {
            Session now = session;
            return now != null && !now.isClosed();
        }

        @Override
        public void run() {
            Session now = session;
            if (now != null && !now.isClosed()) {
                ask(now);
                return;
            }
            var unused = own.open(manager, identity, CONNECT).whenComplete((opened, failure) -> {
                if (opened == null) {
                    failed.increment();
                } else {
                    made.increment();
                    session = opened;
                    ask(opened);
                }
            });
        }

        private void ask(Session open) {
            var unused = open.newStream(
                    SharedClient.request("GET", manager, "/healthz", HttpFields.EMPTY, true), new Stream.Listener() {});
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        connections.forEach(SharedClient::close);
    }
}
