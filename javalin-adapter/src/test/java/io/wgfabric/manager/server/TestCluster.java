package io.wgfabric.manager.server;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.javalin.http.RestServer;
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

/** A cluster of real managers on loopback, without tunnels, each with a folder below one that the test gives. */
public final class TestCluster implements AutoCloseable {
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();
    private static final int FIRST_PORT = 10_000;
    private static final int LAST_PORT = 32_000;
    private static final int PORT_TRIES = 100;

    /**
     * The number of processes in which test classes run at once. Each takes every eighth port, beginning with its own
     * number.
     */
    private static final int FORKS = 8;

    private static final int FORK = Integer.getInteger("fabric.test.fork", 0) % FORKS;

    /** This list keeps the loggers: Java forgets a logger that nobody refers to, and its level with it. */
    private static final List<Logger> QUIET = List.of(
            Logger.getLogger("io.javalin"), Logger.getLogger("org.eclipse.jetty"), Logger.getLogger("org.jgroups"));

    static {
        QUIET.forEach(logger -> logger.setLevel(Level.SEVERE));
        // The timeout means "never", not "slow": a machine that is busy with other tests takes seconds for one
        // passphrase.
        Awaitility.setDefaultTimeout(Duration.ofMinutes(2));
    }

    private final Path root;
    private final List<FabricServer> servers = new ArrayList<>();

    public TestCluster(Path root) {
        this.root = root;
    }

    /** Returns the data folder of a manager. */
    public Path data(String name) {
        return root.resolve(name);
    }

    /** A mesh that always fails, since these tests have no tunnels. */
    private static final class NoMesh implements Mesh {
        @Override
        public void check(Settings settings) throws IOException {
            throw new IOException("these managers have no tunnel");
        }

        @Override
        public Running start(NodeStore node, Settings settings) throws IOException {
            throw new IOException("these managers have no tunnel");
        }
    }

    static Environment environment() {
        return environment(LogOpener::jgroups);
    }

    static Environment environment(LogOpener replication) {
        return environment(replication, InstantSource.system());
    }

    private static Environment environment(LogOpener replication, InstantSource clock) {
        // Certificates that live an hour are replaced in a second after a change of the authority, not in half a
        // minute.
        return new Environment(RestServer.FRONT, replication, new NoMesh(), clock, line -> {})
                .withCertificateLife(Duration.ofHours(1));
    }

    /** Returns settings with ports that are free now. */
    public static Settings settings(String name) {
        int port = freePort();
        return new Settings(
                name, "127.0.0.1", port, "127.0.0.1", port, freePort(), freePort(), freePort(), 0, "wgf0", false);
    }

    /**
     * Returns a TCP port of loopback that is free now and was given to no other caller. It is below the ports that the
     * system gives to connections, so none takes it while a manager is away.
     */
    public static int freePort() {
        BindException taken = null;
        for (int i = 0; i < PORT_TRIES; i++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT / FORKS, LAST_PORT / FORKS) * FORKS + FORK;
            if (!GIVEN.add(port)) {
                continue;
            }
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException e) {
                taken = e;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        throw new IllegalStateException("no free port in " + PORT_TRIES + " tries", taken);
    }

    static List<Prefix> pools() {
        return List.of(Prefix.parse("10.0.0.0/16"), Prefix.parse("fd00::/64"));
    }

    public FabricServer init(String name) throws IOException {
        return init(name, environment());
    }

    /** Founds a cluster whose first manager has this clock. */
    public FabricServer init(String name, InstantSource clock) throws IOException {
        return init(name, environment(LogOpener::jgroups, clock));
    }

    FabricServer init(String name, Environment environment) throws IOException {
        return kept(FabricServer.init(data(name), settings(name), pools(), environment));
    }

    public FabricServer join(String name, String token) throws IOException {
        return join(name, token, environment());
    }

    FabricServer join(String name, String token, Environment environment) throws IOException {
        return kept(FabricServer.join(data(name), settings(name), token, environment));
    }

    FabricServer run(String name) throws IOException {
        return run(name, environment());
    }

    FabricServer run(String name, Environment environment) throws IOException {
        return kept(FabricServer.run(data(name), FabricServer.settings(data(name)), environment));
    }

    private FabricServer kept(FabricServer server) {
        servers.add(server);
        return server;
    }

    /** Issues a token at this manager that is valid for an hour. */
    public static String token(FabricServer server, Role role, int uses) {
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
        servers.forEach(FabricServer::close);
    }
}
