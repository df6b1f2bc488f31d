package io.wgfabric.test;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A real cluster inside this JVM: one manager on loopback, and peers with WireGuard tunnels for IPv4 and IPv6. It needs
 * neither root nor Docker, but {@code fabric-manager} and {@code fabric-peer} must be on the class path.
 *
 * <pre>{@code
 * try (TestFabric fabric = TestFabric.start()) {
 *     ServerSocket server = fabric.addPeer("db-1", "db").listen(5432);
 *     Socket client = fabric.addPeer("web-1", "web").connect("db-1", 5432);
 * }
 * }</pre>
 *
 * <p>A change returns once all peers have applied it, or throws an {@link IOException} after a minute. A rejected change
 * throws {@link FabricException}. Not thread-safe.
 */
@SuppressWarnings("exports") // The peer module is optional, so a caller requires it itself.
public final class TestFabric implements Closeable {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long POLL_MILLIS = 10;

    private final Path directory;
    private final LoopbackManager manager;
    private final List<FabricPeer> peers = new ArrayList<>();

    private TestFabric(Path directory) {
        this.directory = directory;
        manager = new LoopbackManager(directory.resolve("manager"));
    }

    /** Starts a cluster without peers and without an access policy, in a temporary directory. */
    public static TestFabric start() throws IOException {
        requireDependency("fabric-manager", "io.wgfabric.manager.EmbeddedManager");
        requireDependency("fabric-peer", "io.wgfabric.peer.FabricPeer");
        var fabric = new TestFabric(Files.createTempDirectory("fabric-"));
        try {
            fabric.startManager();
            return fabric;
        } catch (IOException | RuntimeException e) {
            fabric.close();
            throw e;
        }
    }

    static void requireDependency(String artifact, String className) {
        try {
            Class.forName(className);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(
                    "this test cluster needs io.wgfabric:" + artifact + "; add it as a test dependency", e);
        }
    }

    /** Starts a peer with an approved name and these tags. It is closed with the cluster. */
    public FabricPeer addPeer(String name, String... tags) throws IOException {
        String token = manager()
                .tokens()
                .issue(options -> options.name(name).tags(tags))
                .token();
        return addPeer(FabricPeer.builder(directory.resolve("peer-" + peers.size()))
                .name(name)
                .token(token));
    }

    /** Starts a peer with your own settings and a token from {@link #manager}. It is closed with the cluster. */
    public FabricPeer addPeer(FabricPeer.Builder builder) throws IOException {
        FabricPeer peer = builder.start();
        peers.add(peer);
        awaitApplied();
        return peer;
    }

    /** Creates a service, which the peers with the tag can then {@linkplain FabricPeer#announce announce}. */
    public void addService(String name, String tag) throws IOException {
        apply(fabric -> fabric.services().set(name, tag));
    }

    /** Replaces the access policy with the content of a policy file, in YAML or JSON. */
    public void setPolicy(String policy) throws IOException {
        apply(fabric -> fabric.policy().set(policy));
    }

    /**
     * Makes a change through {@link #manager}, and waits until all peers have applied it.
     *
     * <pre>{@code
     * cluster.apply(fabric -> fabric.nodes().approve("web-1"));
     * }</pre>
     */
    public void apply(Consumer<Fabric> change) throws IOException {
        change.accept(manager());
        awaitApplied();
    }

    /** Returns the API of the running manager. Call {@link #awaitApplied} after a change through it. */
    public Fabric manager() {
        return manager.fabric();
    }

    /** Simulates an outage. On a host with only loopback addresses, this also stops the tunnels, which are relayed. */
    public void stopManager() {
        manager.stop();
    }

    /** Ends an outage. */
    public void startManager() throws IOException {
        manager.start();
    }

    /** Waits until the peers from {@link #addPeer} have applied the current state of the cluster. */
    public void awaitApplied() throws IOException {
        awaitResolved(() -> peers.stream()
                .filter(peer -> !peer.isClosed() && !isUpToDate(peer))
                .findFirst()
                .map(peer -> "peer " + peer.name() + " has not applied the change: "
                        + peer.trafficProblem().orElse("it is at revision " + peer.appliedRevision())));
    }

    private boolean isUpToDate(FabricPeer peer) {
        CoreServices local = InProcessTransport.contextOf(manager()).api();
        FabricStateReplica replica = local.fabric();
        Optional<Node> node = replica.view().node(peer.id());
        boolean isUp = peer.trafficProblem().isEmpty();
        return node.filter(Node::isActive).isPresent()
                ? isUp && !peer.appliedRevision().isBefore(local.publishedRevision(peer.id()))
                : node.isPresent() && !isUp;
    }

    private static void awaitResolved(Supplier<Optional<String>> problems) throws IOException {
        Deadline deadline = Deadline.after(TIMEOUT);
        try {
            for (var problem = problems.get(); problem.isPresent(); problem = problems.get()) {
                if (deadline.hasPassed()) {
                    throw new IOException(problem.get());
                }
                Thread.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the cluster");
        }
    }

    /** Stops the peers and the manager, and deletes the temporary directory. Idempotent. */
    @Override
    public void close() throws IOException {
        try {
            for (FabricPeer peer : peers) {
                peer.close();
            }
        } finally {
            manager.stop();
        }
        AtomicFiles.deleteRecursively(directory);
    }
}
