package io.wgfabric.manager.server;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.storage.IdentityStore;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.awaitility.Awaitility;

/** A test cluster of real managers on loopback, without tunnels. Each has a data directory under the given root. */
public final class TestCluster implements AutoCloseable {
    private static final Set<Integer> ALLOCATED_PORTS = ConcurrentHashMap.newKeySet();
    private static final int FIRST_PORT = 10_000;
    private static final int LAST_PORT = 32_000;
    private static final int MAX_PORT_ATTEMPTS = 100;

    /** The number of JVM forks that run tests in parallel. Each uses every eighth port, offset by its fork number. */
    private static final int FORKS = 8;

    private static final int FORK = Integer.getInteger("fabric.test.fork", 0) % FORKS;

    /** Strong references to the loggers, which would otherwise be garbage-collected along with their levels. */
    private static final List<Logger> SILENCED_LOGGERS = List.of(
            Logger.getLogger("io.javalin"), Logger.getLogger("org.eclipse.jetty"), Logger.getLogger("org.jgroups"));

    static {
        SILENCED_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
        // The timeout detects hangs, not slowness: on a busy machine, deriving one key from a passphrase takes seconds.
        Awaitility.setDefaultTimeout(Duration.ofMinutes(2));
    }

    private final Path root;
    private final List<ManagerServer> servers = new ArrayList<>();

    public TestCluster(Path root) {
        this.root = root;
    }

    /** Returns a manager's data directory. */
    public Path dataDirectory(String name) {
        return root.resolve(name);
    }

    /** An agent launcher that always fails, because these tests run without tunnels. */
    private static final class FailingAgentLauncher implements AgentLauncher {
        @Override
        public void check(ServerSettings settings) throws IOException {
            throw new IOException("test managers do not support tunnels");
        }

        @Override
        public RunningAgent start(IdentityStore node, ServerSettings settings) throws IOException {
            throw new IOException("test managers do not support tunnels");
        }
    }

    static ServerEnvironment environment() {
        return environment(ReplicatedLogFactory::jgroups);
    }

    static ServerEnvironment environment(ReplicatedLogFactory logFactory) {
        return environment(logFactory, InstantSource.system());
    }

    private static ServerEnvironment environment(ReplicatedLogFactory logFactory, InstantSource clock) {
        // With a one-hour lifetime, certificates are renewed within a second of a CA change instead of half a minute.
        return new ServerEnvironment(
                        TestHttpServerSelector.DEFAULT, logFactory, new FailingAgentLauncher(), clock, line -> {})
                .withCertificateLifetime(Duration.ofHours(1));
    }

    /** Returns settings with currently free ports. */
    public static ServerSettings settings(String name) {
        int port = freePort();
        return new ServerSettings(
                name, "127.0.0.1", port, "127.0.0.1", port, freePort(), freePort(), freePort(), 0, "wgf0", false);
    }

    /**
     * Returns a free loopback TCP port that no other caller has received. It is below the ephemeral range, so no
     * outgoing connection can take it while a manager is stopped.
     */
    public static int freePort() {
        BindException lastFailure = null;
        for (int i = 0; i < MAX_PORT_ATTEMPTS; i++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT / FORKS, LAST_PORT / FORKS) * FORKS + FORK;
            if (!ALLOCATED_PORTS.add(port)) {
                continue;
            }
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException e) {
                lastFailure = e;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        throw new IllegalStateException("no free port found after " + MAX_PORT_ATTEMPTS + " attempts", lastFailure);
    }

    static List<Prefix> pools() {
        return List.of(Prefix.parse("10.0.0.0/16"), Prefix.parse("fd00::/64"));
    }

    public ManagerServer init(String name) throws IOException {
        return init(name, environment());
    }

    /** Bootstraps a cluster whose first manager uses the given clock. */
    public ManagerServer init(String name, InstantSource clock) throws IOException {
        return init(name, environment(ReplicatedLogFactory::jgroups, clock));
    }

    ManagerServer init(String name, ServerEnvironment environment) throws IOException {
        return track(ManagerServer.init(dataDirectory(name), settings(name), pools(), environment));
    }

    public ManagerServer join(String name, String token) throws IOException {
        return join(name, token, environment());
    }

    ManagerServer join(String name, String token, ServerEnvironment environment) throws IOException {
        return track(ManagerServer.join(dataDirectory(name), settings(name), token, environment));
    }

    ManagerServer run(String name) throws IOException {
        return run(name, environment());
    }

    ManagerServer run(String name, ServerEnvironment environment) throws IOException {
        return track(ManagerServer.run(dataDirectory(name), ManagerServer.settings(dataDirectory(name)), environment));
    }

    private ManagerServer track(ManagerServer server) {
        servers.add(server);
        return server;
    }

    /** Issues a join token, valid for one hour, on the given manager. */
    public static String issueToken(ManagerServer server, Role role, int uses) {
        return server.tokens()
                .issue(
                        Actor.system("test"),
                        new RequestId(UUID.randomUUID().toString()),
                        CreateTokenRequest.of(role, Duration.ofHours(1), uses))
                .toCompletableFuture()
                .join()
                .text();
    }

    @Override
    public void close() {
        servers.forEach(ManagerServer::close);
    }
}
