package io.wgfabric.manager.internal.server;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/** Decides which HTTP server library the managers in a test use. */
public final class TestHttpServerFactory {
    /**
     * The default HTTP server for managers in tests. It is Javalin if that is on the class path, otherwise the JDK's
     * server.
     */
    public static final ManagerHttpServer DEFAULT = select();

    private TestHttpServerFactory() {}

    private static ManagerHttpServer select() {
        try {
            return (ManagerHttpServer) Class.forName("io.wgfabric.javalin.internal.RestServer")
                    .getField("FRONTEND")
                    .get(null);
        } catch (ClassNotFoundException e) {
            return new JdkManagerHttpServer();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot access the frontend of the standalone server", e);
        }
    }

    private static final class JdkManagerHttpServer implements ManagerHttpServer {
        static {
            // The server writes headers and body separately, so Nagle's algorithm would delay every response.
            System.setProperty("sun.net.httpserver.nodelay", "true");
        }

        @Override
        public void check(ServerSettings settings) throws IOException {
            PortChecker.checkApiPort(settings);
        }

        @Override
        public AutoCloseable serve(
                RestService service,
                X509ExtendedKeyManager keyManager,
                X509ExtendedTrustManager trustManager,
                ServerSettings settings) {
            HttpsServer server;
            try {
                server = HttpsServer.create(new InetSocketAddress(settings.bind(), settings.port()), 0);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            ExecutorService executor = Executors.newCachedThreadPool();
            server.setHttpsConfigurator(JdkHttpServerAdapter.tls(TlsContexts.context(keyManager, trustManager)));
            server.createContext("/", new JdkHttpServerAdapter(service));
            server.setExecutor(executor);
            server.start();
            return () -> {
                service.close();
                server.stop(0);
                executor.shutdown();
            };
        }
    }
}
