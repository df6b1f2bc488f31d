package io.wgfabric.manager.internal.server;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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

    /**
     * The third-party loggers that tests silence. Without these strong references, they would be garbage-collected and
     * lose their log levels.
     */
    private static final List<Logger> SILENCED_LOGGERS = List.of(
            Logger.getLogger("io.javalin"), Logger.getLogger("org.eclipse.jetty"), Logger.getLogger("org.jgroups"));

    static {
        SILENCED_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
        // The timeout detects hangs, not slowness: on a busy machine, deriving one key from a passphrase takes seconds.
        Awaitility.setDefaultTimeout(Duration.ofMinutes(2));
    }

    private final Path root;
    private final List<ManagerServer> servers = new CopyOnWriteArrayList<>();

    public TestCluster(Path root) {
        this.root = root;
    }

    public Path dataDirectory(String name) {
        return root.resolve(name);
    }

    public static ManagerDependencies environment() {
        return environment(ReplicatedLogFactory::overTcp);
    }

    public static ManagerDependencies environment(ReplicatedLogFactory logFactory) {
        return environment(logFactory, InstantSource.system());
    }

    private static ManagerDependencies environment(ReplicatedLogFactory logFactory, InstantSource clock) {
        // With a one-hour lifetime, certificates are renewed within a second of a CA change instead of half a minute.
        return new ManagerDependencies(
                        TestHttpServerFactory.DEFAULT, logFactory, AgentLauncher::load, clock, line -> {})
                .withCertificateLifetime(Duration.ofHours(1));
    }

    /** Returns manager settings whose ports are currently free. */
    public static ServerSettings settings(String name) {
        int port = freePort();
        return new ServerSettings(
                name, "127.0.0.1", port, "127.0.0.1", port, freePort(), freePort(), freePort(), "wgf0", false);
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

    public static List<Prefix> pools() {
        return List.of(Prefix.parse("10.0.0.0/16"), Prefix.parse("fd00::/64"));
    }

    public ManagerServer init(String name) throws IOException {
        return init(name, environment());
    }

    public ManagerServer init(String name, InstantSource clock) throws IOException {
        return init(name, environment(ReplicatedLogFactory::overTcp, clock));
    }

    public ManagerServer init(String name, ManagerDependencies environment) throws IOException {
        return track(ManagerServer.init(dataDirectory(name), settings(name), pools(), environment));
    }

    public ManagerServer join(String name, String token) throws IOException {
        return join(name, token, environment());
    }

    public ManagerServer join(String name, String token, ManagerDependencies environment) throws IOException {
        return track(ManagerServer.join(dataDirectory(name), settings(name), token, environment));
    }

    /** Adds a manager to the cluster with a token from an existing manager. */
    public ManagerServer joinManager(String name, ManagerServer tokenIssuer) throws IOException {
        return join(name, issueToken(tokenIssuer, NodeRole.MGMT, 1));
    }

    public TestPeer joinPeer(String name, ManagerServer tokenIssuer) throws IOException {
        return TestPeer.join(dataDirectory(name), issueToken(tokenIssuer, NodeRole.PEER, 1));
    }

    /** Joins a cluster as a peer on loopback, without starting an agent. */
    public static JoinResponse joinAsPeer(LocalNodeStore store, String name, String token) throws IOException {
        return JoinClient.join(
                store,
                new JoinClient.JoinOptions(
                        token, NodeRole.PEER, new NodeName(name), null, freePort(), freePort(), "127.0.0.1", null));
    }

    public ControlPlaneClient operatorClient(String manager) throws IOException {
        return ManagerApiClientFactory.forDataDirectory(dataDirectory(manager));
    }

    public byte[] sealingKey(String manager) throws IOException {
        return SealingKeyFile.open(dataDirectory(manager).resolve("sealing.key"), PassphraseProvider.NONE)
                .sealingKey();
    }

    public ManagerServer run(String name) throws IOException {
        return run(name, environment());
    }

    public ManagerServer run(String name, ManagerDependencies environment) throws IOException {
        return track(ManagerServer.run(dataDirectory(name), ManagerServer.settings(dataDirectory(name)), environment));
    }

    private ManagerServer track(ManagerServer server) {
        servers.add(server);
        return server;
    }

    public static String issueToken(ManagerServer server, NodeRole role, int uses) {
        return server.tokens()
                .issue(
                        server.fabric().call(Actor.system("test"), newRequestId()),
                        CreateTokenRequest.of(role, Duration.ofHours(1), uses))
                .text();
    }

    /** Submits a command to a manager and throws if it is rejected. */
    public static void submit(ManagerServer server, Command command) {
        server.fabric()
                .submit(Actor.system("test"), newRequestId(), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    public ClusterKeyring keyring(ManagerServer server) throws IOException {
        return ClusterKeyring.open(
                server.fabric().view(),
                new SecretCipher(sealingKey(server.settings().name())),
                CertificateAuthority.NODE_CERT_LIFETIME);
    }

    public static RequestId newRequestId() {
        return new RequestId(UUID.randomUUID().toString());
    }

    @Override
    public void close() {
        servers.forEach(ManagerServer::close);
    }
}
