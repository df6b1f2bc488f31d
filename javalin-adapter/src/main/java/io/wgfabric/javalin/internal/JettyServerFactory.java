package io.wgfabric.javalin.internal;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.module.ModuleDescriptor;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.alpn.server.ALPNServerConnectionFactory;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * Configures Jetty for a manager. The Spring Boot starter uses this class without Javalin and the Servlet API, and
 * with the application's version of Jetty 12.1.
 */
public final class JettyServerFactory {
    private static final Logger LOGGER = System.getLogger(JettyServerFactory.class.getName());

    private static final int MAX_THREADS = 64;
    private static final int MIN_THREADS = 4;
    private static final int MAX_STREAMS = 128;

    /** Every connection can have a task waiting, because all nodes answer their probes at about the same time. */
    private static final int MAX_QUEUE = 2 * RestService.MAX_STREAMS;

    /** The accept backlog. With the Java default of 50, further clients would wait for a TCP retransmission. */
    private static final int ACCEPT_QUEUE_SIZE = 4_096;

    private JettyServerFactory() {}

    /** Starts a server for all paths of an embedded manager, with the connection limits of a standalone one. */
    public static AutoCloseable start(
            RequestHandler handler, SSLContext tls, InetSocketAddress address, ReverseProxySettings proxies)
            throws Exception {
        ConnectionLimits limits = ConnectionLimits.DEFAULT;
        var api = new JettyHandler("", withRootRedirect(handler), limits, ProblemDetails::toResponse);
        var guard = new ConnectionLimitEnforcer(api, limits, proxies, handler, () -> {});
        HttpConfiguration http = new HttpConfiguration();
        configure(http);
        Server server = new Server(createThreadPool());
        server.setErrorHandler(new ProblemDetailsErrorHandler(ProblemDetails::toResponse));
        server.setHandler(guard);
        server.addConnector(connector(server, http, tls, address, guard));
        try {
            server.start();
        } catch (Exception e) {
            server.stop();
            throw e;
        }
        return server::stop;
    }

    static ReverseProxySettings proxiesOf(EmbeddedManager manager) {
        return new ReverseProxySettings(null, manager.trustedProxies(), manager.proxyProtocolFrom());
    }

    static void configure(HttpConfiguration http) {
        http.setSendServerVersion(false);
        http.setSendDateHeader(false);
        http.setRequestHeaderSize(RestRequest.MAX_HEADER_BYTES);
    }

    static RequestHandler withRootRedirect(RequestHandler service) {
        return new RequestHandler() {
            @Override
            public CompletionStage<RestResponse> handle(RestRequest request) {
                return isRootPage(request)
                        ? CompletableFuture.completedFuture(redirectToWebUi())
                        : service.handle(request);
            }

            @Override
            public Optional<String> callerId(RestRequest request) {
                return service.callerId(request);
            }
        };
    }

    private static boolean isRootPage(RestRequest request) {
        return "/".equals(request.path()) && Set.of("GET", "HEAD").contains(request.method());
    }

    /** Redirects here and not in the route table, because an application that shares the port owns the root path. */
    private static RestResponse redirectToWebUi() {
        Map<String, String> headers = new LinkedHashMap<>(RestService.SECURITY_HEADERS);
        headers.put("Location", "/ui/");
        return new RestResponse(302, headers, new byte[0], null);
    }

    static QueuedThreadPool createThreadPool() {
        QueuedThreadPool threads =
                new QueuedThreadPool(MAX_THREADS, MIN_THREADS, 60_000, new LinkedBlockingQueue<>(MAX_QUEUE));
        threads.setName("fabric-rest");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(Thread::startVirtualThread);
        return threads;
    }

    static ServerConnector connector(
            Server server,
            HttpConfiguration baseConfig,
            SSLContext tls,
            InetSocketAddress address,
            ConnectionLimitEnforcer guard) {
        SslContextFactory.Server ssl = new SslContextFactory.Server();
        ssl.setSslContext(tls);
        ssl.setIncludeProtocols("TLSv1.3");
        ssl.setWantClientAuth(true);
        HttpConfiguration http = new HttpConfiguration(baseConfig);
        // Disable the SNI host check, because nodes are identified by node identity and not by host name.
        http.addCustomizer(new SecureRequestCustomizer(false));
        ServerConnector connector = guard.handshakes().connector(server, protocols(ssl, http, guard.handshakes()));
        connector.setAcceptQueueSize(ACCEPT_QUEUE_SIZE);
        connector.setHost(address.getHostString());
        connector.setPort(address.getPort());
        return guard.attach(connector);
    }

    private static ConnectionFactory[] protocols(
            SslContextFactory.Server ssl, HttpConfiguration http, HandshakeLimiter handshakes) {
        // Jetty's modules must match even in the patch release. A mix can lose response bodies without an error.
        List<String> versions = Stream.of(
                        Server.class,
                        HttpFields.class,
                        EndPoint.class,
                        SslContextFactory.class,
                        HTTP2ServerConnectionFactory.class)
                .map(JettyServerFactory::versionOf)
                .distinct()
                .toList();
        if (versions.size() > 1) {
            LOGGER.log(
                    Level.WARNING,
                    "HTTP/2 is disabled, because this application mixes Jetty {0}; import org.eclipse.jetty:jetty-bom to use one version",
                    String.join(" and ", versions));
            return new ConnectionFactory[] {
                handshakes.connectionFactory(ssl, "http/1.1"), new HttpConnectionFactory(http)
            };
        }
        HTTP2ServerConnectionFactory h2 = new HTTP2ServerConnectionFactory(http);
        h2.setMaxConcurrentStreams(MAX_STREAMS);
        // Watch streams are long-lived; their pings and the stall limit replace the idle timeout.
        h2.setStreamIdleTimeout(-1);
        ALPNServerConnectionFactory alpn = new ALPNServerConnectionFactory();
        alpn.setDefaultProtocol("http/1.1");
        return new ConnectionFactory[] {
            handshakes.connectionFactory(ssl, "alpn"), alpn, h2, new HttpConnectionFactory(http)
        };
    }

    private static String versionOf(Class<?> type) {
        return Optional.ofNullable(type.getModule().getDescriptor())
                .flatMap(ModuleDescriptor::rawVersion)
                .orElseGet(() -> String.valueOf(type.getPackage().getImplementationVersion()));
    }
}
