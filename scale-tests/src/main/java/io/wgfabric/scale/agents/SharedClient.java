package io.wgfabric.scale.agents;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.client.HTTP2Client;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * The connections of all agents in this process, HTTP/2 over TLS 1.3. One client has threads for all of them, where
 * Java's own has one more for each agent, and so would need more of the machine than the managers that are measured.
 */
final class SharedClient implements AutoCloseable {
    private static final int THREADS = 16;

    private final HTTP2Client client;

    /** @param address the address of this machine that they come from */
    SharedClient(String address) {
        QueuedThreadPool threads = new QueuedThreadPool(THREADS);
        threads.setName("light-agents");
        threads.setDaemon(true);
        ClientConnector connector = new ClientConnector();
        connector.setExecutor(threads);
        connector.setSelectors(1);
        connector.setBindAddress(new InetSocketAddress(address, 0));
        connector.setIdleTimeout(Duration.ofMinutes(1));
        client = new HTTP2Client(connector);
        try {
            client.start();
        } catch (Exception e) {
            throw new IllegalStateException("no connections can be made", e);
        }
    }

    /** Trusts members of its cluster, whatever their host's name, and logs no warning of that. */
    private static final class Unnamed extends SslContextFactory.Client {
        @Override
        protected void checkConfiguration() {}
    }

    /** Returns the identity of an agent, which each of its handshakes shows. */
    static SslContextFactory.Client identity(SSLContext tls) {
        SslContextFactory.Client identity = new Unnamed();
        identity.setSslContext(tls);
        identity.setEndpointIdentificationAlgorithm(null);
        try {
            identity.start();
        } catch (Exception e) {
            throw new IllegalStateException("no TLS", e);
        }
        return identity;
    }

    /**
     * Connects to a manager.
     *
     * @param manager {@code HOST:PORT}
     * @param limit the time until TLS is agreed on; a connection that comes later is closed
     */
    CompletableFuture<Session> open(String manager, SslContextFactory.Client identity, Duration limit) {
        int colon = manager.lastIndexOf(':');
        InetSocketAddress address =
                new InetSocketAddress(manager.substring(0, colon), Integer.parseInt(manager.substring(colon + 1)));
        CompletableFuture<Session> opened = client.connect(identity, address, new Session.Listener() {});
        CompletableFuture<Session> inTime = opened.copy().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
        var unused = opened.thenAccept(session -> {
            if (inTime.isCompletedExceptionally()) {
                close(session);
            }
        });
        return inTime;
    }

    /**
     * Closes a connection at once: closed in the way of HTTP/2 it would live as long as its streams, and a watch never
     * ends by itself.
     */
    static void close(Session session) {
        ((HTTP2Session) session).getEndPoint().close();
    }

    /** @param last whether nothing follows it */
    static HeadersFrame request(String method, String manager, String path, HttpFields fields, boolean last) {
        HttpURI uri = HttpURI.from("https://" + manager + path);
        return new HeadersFrame(new MetaData.Request(method, uri, HttpVersion.HTTP_2, fields), null, last);
    }

    @Override
    public void close() {
        try {
            client.stop();
        } catch (Exception e) {
            throw new IllegalStateException("connections do not end", e);
        }
    }
}
