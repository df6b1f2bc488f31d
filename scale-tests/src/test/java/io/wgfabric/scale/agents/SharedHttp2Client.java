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
 * An HTTP/2 over TLS 1.3 client whose thread pool is shared by many connections to the same manager. The JDK
 * client opens only one.
 */
final class SharedHttp2Client implements AutoCloseable {
    private static final int THREADS = 16;

    private final HTTP2Client client;

    SharedHttp2Client(String sourceAddress) {
        QueuedThreadPool threadPool = new QueuedThreadPool(THREADS);
        threadPool.setName("simulated-agents");
        threadPool.setDaemon(true);
        ClientConnector connector = new ClientConnector();
        connector.setExecutor(threadPool);
        connector.setSelectors(1);
        connector.setBindAddress(new InetSocketAddress(sourceAddress, 0));
        connector.setIdleTimeout(Duration.ofMinutes(1));
        client = new HTTP2Client(connector);
        try {
            client.start();
        } catch (Exception e) {
            throw new IllegalStateException("cannot start the HTTP/2 client", e);
        }
    }

    /** Suppresses Jetty's warning about disabled TLS hostname verification. Members do not use that check. */
    private static final class NoHostnameCheckSslContextFactory extends SslContextFactory.Client {
        @Override
        protected void checkConfiguration() {}
    }

    /** Returns a started factory that presents an agent's certificate in each TLS handshake. */
    static SslContextFactory.Client sslContextFactory(SSLContext tls) {
        SslContextFactory.Client factory = new NoHostnameCheckSslContextFactory();
        factory.setSslContext(tls);
        factory.setEndpointIdentificationAlgorithm(null);
        try {
            factory.start();
        } catch (Exception e) {
            throw new IllegalStateException("cannot start the SSL context factory", e);
        }
        return factory;
    }

    /** Connects to a manager at {@code HOST:PORT}. A connection that completes after the timeout is closed. */
    CompletableFuture<Session> connect(String manager, SslContextFactory.Client factory, Duration timeout) {
        int colon = manager.lastIndexOf(':');
        InetSocketAddress address =
                new InetSocketAddress(manager.substring(0, colon), Integer.parseInt(manager.substring(colon + 1)));
        CompletableFuture<Session> connection = client.connect(factory, address, new Session.Listener() {});
        CompletableFuture<Session> timedConnection =
                connection.copy().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        var unused = connection.thenAccept(session -> {
            if (timedConnection.isCompletedExceptionally()) {
                close(session);
            }
        });
        return timedConnection;
    }

    /** Closes a connection immediately. A graceful shutdown would wait for streams that never end. */
    static void close(Session session) {
        ((HTTP2Session) session).getEndPoint().close();
    }

    static HeadersFrame request(String method, String manager, String path, HttpFields fields, boolean endStream) {
        HttpURI uri = HttpURI.from("https://" + manager + path);
        return new HeadersFrame(new MetaData.Request(method, uri, HttpVersion.HTTP_2, fields), null, endStream);
    }

    @Override
    public void close() {
        try {
            client.stop();
        } catch (Exception e) {
            throw new IllegalStateException("cannot stop the HTTP/2 client", e);
        }
    }
}
