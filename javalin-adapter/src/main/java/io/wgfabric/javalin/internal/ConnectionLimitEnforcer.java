package io.wgfabric.javalin.internal;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.internal.configs.FairConnectionLimiter;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import io.wgfabric.protocol.internal.ratelimit.ClientIpNormalizer;
import io.wgfabric.protocol.internal.ratelimit.PerIpQuota;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.CyclicTimeout;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection.SslEndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.ProxyConnectionFactory.ProxyEndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@link ConnectionLimits} by closing connections. Jetty's idle timeouts restart with every byte, so a client
 * can evade them by trickling data; these deadlines are absolute. Thread-safe.
 *
 * <p>A connection is either idle, with a deadline for its next request, or has requests in flight, each with a deadline
 * to complete. A stalled handshake or stalled headers therefore need no separate timer.
 */
final class ConnectionLimitEnforcer extends Handler.Wrapper implements Connection.Listener, SslHandshakeListener {
    private static final String REQUEST_ATTRIBUTE = ConnectionLimitEnforcer.class.getName() + ".request";

    private final ConnectionLimits limits;
    private final ReverseProxySettings proxies;
    private final RequestHandler handler;
    private final Runnable onDropped;
    private final HandshakeLimiter handshakes;
    private final Map<EndPoint, ClientConnection> clients = new ConcurrentHashMap<>();

    /** Unauthenticated connections, grouped by source address. */
    private final FairConnectionLimiter<ClientConnection> unauthenticated;

    /** The authenticated connections, grouped by client identity. A client is a node or an API user. */
    private final FairConnectionLimiter<ClientConnection> authenticated;

    /** The memory held by responses that authenticated clients have not read yet, in KiB. */
    private final PerIpQuota responseBuffers = ConnectionLimits.quota(ConnectionLimits.MAX_UNREAD_KIB);

    private final PerIpQuota anonymousResponseBuffers =
            ConnectionLimits.quota(ConnectionLimits.MAX_ANONYMOUS_UNREAD_KIB);

    ConnectionLimitEnforcer(
            Handler next,
            ConnectionLimits limits,
            ReverseProxySettings proxies,
            RequestHandler handler,
            Runnable onDropped) {
        super(next);
        this.limits = limits;
        this.proxies = proxies;
        this.handler = handler;
        this.onDropped = onDropped;
        handshakes = new HandshakeLimiter(
                Math.max(1, Runtime.getRuntime().availableProcessors() / 2), limits.maxWaitingHandshakes(), proxies);
        unauthenticated = new FairConnectionLimiter<>(limits.maxUnauthenticated(), limits.maxUnauthenticated(), true);
        authenticated = new FairConnectionLimiter<>(limits.maxAuthenticated(), limits.maxPerPrincipal(), false);
    }

    /** Returns a handle for controlling the request's connection. */
    static RestRequest.Connection of(Request request) {
        return request.getAttribute(REQUEST_ATTRIBUTE) instanceof InFlightRequest inFlight
                ? inFlight
                : RestRequest.Connection.NOOP;
    }

    /** Returns the address to which a request's buffers are charged. Behind a trusted proxy, that is its client's. */
    static String clientAddress(Request request) {
        return of(request) instanceof InFlightRequest inFlight ? inFlight.address : Request.getRemoteAddr(request);
    }

    /** Returns all {@code X-Forwarded-For} values. Behind a pass-through proxy, they are the client's own claim. */
    static @Nullable String forwardedFor(Request request) {
        boolean isPassedThrough =
                request.getConnectionMetaData().getConnection().getEndPoint() instanceof SslEndPoint tls
                        && (tls.getSslConnection().getEndPoint() instanceof ProxyEndPoint
                                || (request.getAttribute(EndPoint.SslSessionData.ATTRIBUTE)
                                                instanceof EndPoint.SslSessionData session
                                        && session.peerCertificates() != null));
        List<String> values = request.getHeaders().getValuesList(ReverseProxySettings.FORWARDED_FOR);
        return isPassedThrough || values.isEmpty() ? null : String.join(",", values);
    }

    /** Applies the limits to a connector, and returns it. The server's other connectors are not affected. */
    ServerConnector attach(ServerConnector connector) {
        connector.setIdleTimeout(limits.idle().toMillis());
        connector.addBean(this, false);
        connector.addBean(new NetworkConnectionLimit(limits.maxConnections(), connector));
        return connector;
    }

    /** Returns whether a request arrived through a connector whose limits are enforced. */
    static boolean isLimited(Request request) {
        return request.getAttribute(REQUEST_ATTRIBUTE) != null;
    }

    HandshakeLimiter handshakes() {
        return handshakes;
    }

    int unauthenticatedCount() {
        return unauthenticated.size();
    }

    @Override
    public void onOpened(Connection connection) {
        // Count only the outer connection, which is TLS or awaits a PROXY header. The inner one has the same client.
        EndPoint endPoint = connection.getEndPoint();
        if (!(endPoint instanceof SslEndPoint)) {
            String address = ProxyProtocolFactory.remoteAddress(endPoint);
            ClientConnection client = new ClientConnection(getServer().getScheduler(), endPoint, address);
            clients.put(endPoint, client);
            client.schedule(limits.firstRequest().toMillis(), TimeUnit.MILLISECONDS);
            client.onOpened();
        }
    }

    private @Nullable ClientConnection client(EndPoint decrypted) {
        return decrypted instanceof SslEndPoint inner
                ? clients.get(inner.getSslConnection().getEndPoint())
                : null;
    }

    private static void evict(@Nullable ClientConnection client) {
        if (client != null) {
            client.onTimeoutExpired();
        }
    }

    /** Marks a TLS connection as authenticated if the client presented a valid node certificate. */
    @Override
    public void handshakeSucceeded(Event event) {
        ClientConnection client = client(event.getEndPoint());
        try {
            if (client != null
                    && event.getSSLEngine().getSession().getPeerCertificates() instanceof X509Certificate[] chain) {
                var handshake = new RestRequest(
                        "", "", null, name -> null, new byte[0], client.address, chain, RestRequest.Connection.NOOP);
                handler.callerId(handshake).ifPresent(client::markAuthenticated);
            }
        } catch (SSLPeerUnverifiedException e) {
            // The client presented no certificate, which is normal for operators.
        }
    }

    @Override
    public void onClosed(Connection connection) {
        ClientConnection client = clients.remove(connection.getEndPoint());
        if (client != null) {
            client.onClosed();
        }
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        ClientConnection client =
                client(request.getConnectionMetaData().getConnection().getEndPoint());
        if (client != null) {
            client.onRequestStart();
            InFlightRequest inFlight =
                    new InFlightRequest(client, proxies.clientAddress(client.address, forwardedFor(request)));
            request.setAttribute(REQUEST_ATTRIBUTE, inFlight);
            Request.addCompletionListener(request, failure -> inFlight.onCompleted());
        }
        return super.handle(request, response, callback);
    }

    /** An HTTP request in progress. Tracks its deadline and the memory reserved for its response. */
    private final class InFlightRequest implements RestRequest.Connection {
        private final ClientConnection client;
        private final String address;
        private final Scheduler.Task deadline;
        private PerIpQuota buffers = anonymousResponseBuffers;
        private int heldKib;
        private boolean completed;

        InFlightRequest(ClientConnection client, String address) {
            this.address = address;
            this.client = client;
            deadline = client.getScheduler().schedule(client::onTimeoutExpired, limits.response());
        }

        @Override
        public void markAuthenticated(String id) {
            client.markAuthenticated(id);
            synchronized (this) {
                if (heldKib == 0) {
                    buffers = responseBuffers;
                }
            }
        }

        @Override
        public void disableTimeout() {
            deadline.cancel();
        }

        @Override
        public void keepOpenFor(Duration extension) {
            client.extendIdleTimeout(extension);
        }

        @Override
        public synchronized boolean tryReserve(int bytes) {
            int kib = bytes / 1024;
            if (completed || !buffers.tryAcquire(address, kib)) {
                return false;
            }
            heldKib += kib;
            return true;
        }

        void onCompleted() {
            deadline.cancel();
            synchronized (this) {
                completed = true;
                buffers.release(address, heldKib);
            }
            client.onRequestEnd();
        }
    }

    /** The state of one client connection, which times out if it makes no progress. */
    private final class ClientConnection extends CyclicTimeout {
        private final EndPoint endPoint;
        private final String address;

        /** The client whose limit this connection counts against. An IP address or, once authenticated, a client ID. */
        private String owner;

        private boolean isAuthenticated;
        private Duration idleExtension = Duration.ZERO;
        private int activeRequests;
        private boolean closed;

        ClientConnection(Scheduler scheduler, EndPoint endPoint, String address) {
            super(scheduler);
            this.endPoint = endPoint;
            this.address = address;
            this.owner = ClientIpNormalizer.normalize(address);
        }

        void onOpened() {
            ClientConnection evicted;
            synchronized (this) {
                evicted = closed ? null : unauthenticated.add(owner, this);
            }
            evict(evicted);
        }

        synchronized void onRequestStart() {
            activeRequests++;
            cancel();
        }

        void markAuthenticated(String principal) {
            ClientConnection evicted;
            synchronized (this) {
                if (isAuthenticated || closed) {
                    return;
                }
                unauthenticated.remove(owner, this);
                isAuthenticated = true;
                owner = principal;
                evicted = authenticated.add(principal, this);
            }
            if (!NodeId.isValid(principal)) {
                handshakes.addOperatorAddress(ClientIpNormalizer.normalize(address));
            }
            evict(evicted);
        }

        synchronized void extendIdleTimeout(Duration extension) {
            if (isAuthenticated && !extension.equals(idleExtension)) {
                idleExtension = extension;
                endPoint.setIdleTimeout(limits.idle().plus(extension).toMillis());
            }
        }

        synchronized void onRequestEnd() {
            activeRequests--;
            if (activeRequests == 0 && !closed) {
                Duration timeout =
                        isAuthenticated ? limits.nextRequest().plus(idleExtension) : limits.unauthenticatedIdle();
                schedule(timeout.toMillis(), TimeUnit.MILLISECONDS);
            }
        }

        synchronized void onClosed() {
            closed = true;
            (isAuthenticated ? authenticated : unauthenticated).remove(owner, this);
            destroy();
        }

        @Override
        public void onTimeoutExpired() {
            onDropped.run();
            endPoint.close();
        }
    }
}
