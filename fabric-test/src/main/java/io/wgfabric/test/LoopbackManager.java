package io.wgfabric.test;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** An embedded manager and its HTTPS server on free loopback ports, which it keeps across restarts. Not thread-safe. */
final class LoopbackManager {
    private static final Address HOST = Address.parse("127.0.0.1");

    private record Running(EmbeddedManager manager, HttpsServer server, ExecutorService threads) {}

    private final Path directory;

    private int port;
    private int replicationPort;
    private @Nullable Running running;

    LoopbackManager(Path directory) {
        this.directory = directory;
    }

    /** Starts the manager, unless it is running. */
    void start() throws IOException {
        if (running != null) {
            return;
        }
        HttpsServer server;
        try (var reserved = new ServerSocket()) {
            reserved.bind(new InetSocketAddress(HOST.toInetAddress(), replicationPort));
            replicationPort = reserved.getLocalPort();
            server = HttpsServer.create(new InetSocketAddress(HOST.toInetAddress(), port), 0);
            port = server.getAddress().getPort();
        }
        EmbeddedManager manager;
        try {
            manager = EmbeddedManager.builder(directory)
                    .self(HOST + ":" + port)
                    .withoutListener()
                    .pools("10.120.0.0/16", "fd00:120::/64")
                    .replicationPort(replicationPort)
                    .start();
        } catch (FabricException e) {
            server.stop(0);
            throw new IOException(e.getMessage(), e);
        }
        running = new Running(manager, server, Executors.newCachedThreadPool());
        server.setExecutor(running.threads());
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.start();
    }

    Fabric fabric() {
        return manager().as("test-fabric");
    }

    private EmbeddedManager manager() {
        if (running == null) {
            throw new IllegalStateException("the manager is stopped; call startManager() first");
        }
        return running.manager();
    }

    void stop() {
        if (running != null) {
            running.manager().close();
            // The server cannot close a TLS connection while a thread is reading from it.
            running.threads().shutdownNow();
            running.server().stop(0);
            running = null;
        }
    }
}
