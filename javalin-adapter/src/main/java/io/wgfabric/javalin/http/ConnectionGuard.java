package io.wgfabric.javalin.http;

import io.wgfabric.core.manager.SourceAddresses;
import io.wgfabric.manager.rest.FairConnectionLimiter;
import io.wgfabric.manager.rest.RestService;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.CyclicTimeout;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslConnection.SslEndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Closes connections by {@link ConnectionLimits}. Jetty's own timeouts begin anew with every byte, so a client that
 * sends one from time to time outlives them; these do not. Thread-safe.
 *
 * <p>A connection is either between requests, and then its next one must come in time, or has some under way, and then
 * each of them must end in time. So a handshake or headers that never end need no clock of their own.
 */
final class ConnectionGuard extends Handler.Wrapper implements Connection.Listener, SslHandshakeListener {
    private static final String ASKED = ConnectionGuard.class.getName() + ".asked";

    private final ConnectionLimits limits;
    private final RestService service;
    private final Map<EndPoint, Client> clients = new ConcurrentHashMap<>();

    /** Connections that have shown no credential yet, by source. */
    private final FairConnectionLimiter<Client> newcomers;

    /** The other connections, by the node or operator whose credential they have shown. */
    private final FairConnectionLimiter<Client> known;

    /** The answers that wait to be read, in KiB. */
    private final SourceCount unread =
            new SourceCount(ConnectionLimits.UNREAD_KIB, ConnectionLimits.UNREAD_KIB / ConnectionLimits.SHARE);

    ConnectionGuard(Handler next, ConnectionLimits limits, RestService service) {
        super(next);
        this.limits = limits;
        this.service = service;
        newcomers = new FairConnectionLimiter<>(limits.newcomers(), limits.newcomers(), true);
        known = new FairConnectionLimiter<>(limits.known(), limits.knownOfOne(), false);
    }

    /** Returns what hears from the handler about the connection of a request. */
    static io.wgfabric.manager.http.RestRequest.Connection of(Request request) {
        return request.getAttribute(ASKED) instanceof Asked asked
                ? asked
                : io.wgfabric.manager.http.RestRequest.Connection.NOOP;
    }

    /** Returns the number of connections that have shown no credential. */
    int newcomers() {
        return newcomers.size();
    }

    @Override
    public void onOpened(Connection connection) {
        // A connection within TLS belongs to the same client, so it does not count.
        if (connection instanceof SslConnection tls) {
            String address = tls.getEndPoint().getRemoteSocketAddress() instanceof InetSocketAddress remote
                    ? remote.getAddress().getHostAddress()
                    : "";
            Client client = new Client(getServer().getScheduler(), tls.getEndPoint(), address);
            clients.put(tls.getEndPoint(), client);
            client.schedule(limits.firstRequest().toMillis(), TimeUnit.MILLISECONDS);
            client.came();
        }
    }

    /** @param decrypted the end point within TLS */
    private @Nullable Client client(EndPoint decrypted) {
        return decrypted instanceof SslEndPoint inner
                ? clients.get(inner.getSslConnection().getEndPoint())
                : null;
    }

    private static void cut(@Nullable Client client) {
        if (client != null) {
            client.onTimeoutExpired();
        }
    }

    /** Counts a client that shows a member's certificate as known before its first request. */
    @Override
    public void handshakeSucceeded(Event event) {
        Client client = client(event.getEndPoint());
        try {
            if (client != null
                    && event.getSSLEngine().getSession().getPeerCertificates() instanceof X509Certificate[] chain) {
                service.memberId(chain).ifPresent(client::known);
            }
        } catch (SSLPeerUnverifiedException e) {
            // The client shows no certificate, like most operators.
            return;
        }
    }

    @Override
    public void onClosed(Connection connection) {
        if (connection instanceof SslConnection tls) {
            Client client = clients.remove(tls.getEndPoint());
            if (client != null) {
                client.left();
            }
        }
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Client client = client(request.getConnectionMetaData().getConnection().getEndPoint());
        if (client != null) {
            client.began();
            Asked asked = new Asked(client);
            request.setAttribute(ASKED, asked);
            Request.addCompletionListener(request, failure -> asked.ended());
        }
        return super.handle(request, response, callback);
    }

    /** A request that is under way. */
    private final class Asked implements io.wgfabric.manager.http.RestRequest.Connection {
        private final Client client;
        private final Scheduler.Task deadline;
        private int heldKib;
        private boolean over;

        Asked(Client client) {
            this.client = client;
            deadline = client.getScheduler().schedule(client::onTimeoutExpired, limits.answer());
        }

        @Override
        public void markAuthenticated(String id) {
            client.known(id);
        }

        @Override
        public void disableTimeout() {
            deadline.cancel();
        }

        @Override
        public synchronized boolean tryReserve(int bytes) {
            int kib = bytes / 1024;
            if (over || !unread.take(client.address, kib)) {
                return false;
            }
            heldKib += kib;
            return true;
        }

        void ended() {
            deadline.cancel();
            synchronized (this) {
                over = true;
                unread.release(client.address, heldKib);
            }
            client.ended();
        }
    }

    /** The client of one connection; it expires if the connection does nothing useful for too long. */
    private final class Client extends CyclicTimeout {
        private final EndPoint endPoint;
        private final String address;

        /** The client's source until it is known, then its node or operator. */
        private String owner;

        private boolean isKnown;
        private int underWay;
        private boolean gone;

        Client(Scheduler scheduler, EndPoint endPoint, String address) {
            super(scheduler);
            this.endPoint = endPoint;
            this.address = address;
            this.owner = SourceAddresses.normalize(address);
        }

        void came() {
            Client goes;
            synchronized (this) {
                goes = gone ? null : newcomers.add(owner, this);
            }
            cut(goes);
        }

        synchronized void began() {
            underWay++;
            cancel();
        }

        void known(String whose) {
            Client goes;
            synchronized (this) {
                if (isKnown || gone) {
                    return;
                }
                newcomers.remove(owner, this);
                isKnown = true;
                owner = whose;
                goes = known.add(whose, this);
            }
            cut(goes);
        }

        synchronized void ended() {
            underWay--;
            if (underWay == 0 && !gone) {
                Duration next = isKnown ? limits.nextRequest() : limits.rest();
                schedule(next.toMillis(), TimeUnit.MILLISECONDS);
            }
        }

        synchronized void left() {
            gone = true;
            (isKnown ? known : newcomers).remove(owner, this);
            destroy();
        }

        @Override
        public void onTimeoutExpired() {
            service.recordDroppedConnection();
            endPoint.close();
        }
    }
}
