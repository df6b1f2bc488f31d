package io.wgfabric.manager.server;

import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.LeaveClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.NetworkConfigException;
import io.wgfabric.api.Node;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.DeviceAdmission;
import io.wgfabric.core.NodeAdmission;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.manager.NetmapPublisher;
import io.wgfabric.core.manager.PresharedKeyIssuer;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.manager.SealingKeyRotation;
import io.wgfabric.core.manager.SigningKeyRotation;
import io.wgfabric.core.presence.DriftDetector;
import io.wgfabric.core.presence.MonotonicClock;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.manager.rest.ManagerContext;
import io.wgfabric.manager.rest.ObservedEndpoints;
import io.wgfabric.manager.rest.PermissiveClientTrustManager;
import io.wgfabric.manager.rest.RestService;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A manager that serves: from the return of {@link #init}, {@link #join} or {@link #run} until it is closed. */
public final class FabricServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(FabricServer.class.getName());

    private final ManagerContext core;
    private final Settings settings;
    private final NodeStore node;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicBoolean closing = new AtomicBoolean();
    private final AtomicBoolean removed = new AtomicBoolean();
    private volatile @Nullable Throwable halted;

    /** The parts to close, the newest first. */
    private final Deque<AutoCloseable> parts = new ArrayDeque<>();

    private FabricServer(ManagerContext core, Settings settings, NodeStore node) {
        this.core = core;
        this.settings = settings;
        this.node = node;
    }

    /**
     * Founds a cluster with this machine as its first manager.
     *
     * @throws IOException if the folder or a port cannot be had; then nothing is left behind
     */
    public static FabricServer init(Path data, Settings settings, List<Prefix> pools, Environment environment)
            throws IOException {
        return Launch.init(data, settings, pools, environment);
    }

    /** Joins a cluster through the managers that the token names. */
    public static FabricServer join(Path data, Settings settings, String token, Environment environment)
            throws IOException {
        return join(data, settings, token, List.of(), environment);
    }

    /**
     * Joins a cluster as one more manager; waits for a manager that answers, and returns once this one has a vote.
     *
     * @param managers the REST interfaces to ask before those that the token names
     * @throws ControlException if the cluster refuses; then nothing is left behind
     */
    public static FabricServer join(
            Path data, Settings settings, String token, List<HostPort> managers, Environment environment)
            throws IOException {
        return Launch.join(data, settings, token, managers, environment);
    }

    /**
     * Starts a manager again.
     *
     * @param settings the settings from now on; they are stored
     */
    public static FabricServer run(Path data, Settings settings, Environment environment) throws IOException {
        return run(data, settings, List.of(), environment);
    }

    /**
     * Starts a manager again after the others may have moved. Returns once a majority of them is connected.
     *
     * @param managers the REST interfaces of other managers; they are stored, and used beside those that it knows
     */
    public static FabricServer run(Path data, Settings settings, List<HostPort> managers, Environment environment)
            throws IOException {
        return Launch.run(data, settings, managers, environment);
    }

    /**
     * Locks the file with the sealing key of a manager that does not run.
     *
     * @param passphrase the present passphrase, if there is one
     * @param next null to leave the file unlocked
     * @throws IOException if the passphrase is wrong or the manager runs; then nothing was changed
     */
    public static void relock(Path data, Passphrase passphrase, byte @Nullable [] next) throws IOException {
        try (DataFolder folder = DataFolder.open(data)) {
            SealingKeyFile.open(folder.sealingKey(folder.settings()), passphrase)
                    .relock(next);
        }
    }

    /** Returns whether a folder holds a manager that has founded or joined a cluster. */
    public static boolean exists(Path data) throws IOException {
        return DataFolder.local(data).isPresent();
    }

    /**
     * Removes what a founding or a join has left in a folder that holds no manager.
     *
     * @throws IOException if it holds a manager, or is in use
     */
    public static void clear(Path data) throws IOException {
        try (DataFolder folder = DataFolder.create(data)) {
            folder.discard();
        }
    }

    /**
     * Takes the tunnel and the rules of a manager that does not run off this machine, and erases its folder. The cluster
     * is not told.
     *
     * @throws IOException if the manager runs; then nothing was changed
     */
    public static void erase(Path data) throws IOException {
        try (DataFolder folder = DataFolder.open(data)) {
            LeaveClient.tearDown(folder.node());
            folder.discard();
        }
    }

    /** Returns the settings of the manager in this folder. */
    public static Settings settings(Path data) throws IOException {
        return DataFolder.settings(data);
    }

    /** Starts everything else once the replica is there; if it succeeds, the server owns the folder and the replica. */
    static FabricServer serve(
            DataFolder folder,
            Settings settings,
            Reachable reachable,
            OtherManagers others,
            ReplicatedFabric fabric,
            Environment environment,
            SealingKeyFile key,
            Credentials credentials)
            throws IOException {
        NodeStore node = folder.node();
        SealingKeeper sealing = new SealingKeeper(key, node.identity().node());
        ClusterKeyring keyring =
                ClusterKeyring.tracking(fabric::view, sealing::sealerOf, environment.certificateLife());
        NetmapPublisher netmaps = new NetmapPublisher(keyring::signer);
        RejectionAggregator refusals = new RejectionAggregator();
        PresenceTracker presence = new PresenceTracker(new MonotonicClock(environment.clock()));
        fabric.onDatagram(presence::onGossip);
        ManagerContext core = new ManagerContext(
                fabric,
                keyring,
                new NodeAdmission(
                        fabric, keyring, netmaps, refusals, sealing::keyOf, fabric.clock(), presence::isOffline),
                new TokenIssuer(fabric, keyring),
                new SealingKeyRotation(fabric, sealing::keyOf),
                new SigningKeyRotation(fabric, keyring, sealing::keyOf, fabric.clock()),
                new PresharedKeyIssuer(fabric, sealing::keyOf),
                new DeviceAdmission(fabric, keyring, refusals, presence, sealing::keyOf),
                netmaps,
                refusals,
                presence,
                new ObservedEndpoints(),
                new DriftDetector(),
                node.identity().node(),
                fabric.clock());
        FabricServer server = new FabricServer(core, settings, node);
        try {
            server.open(folder, node, reachable, others, sealing, credentials, environment);
        } catch (IOException | RuntimeException e) {
            server.closeParts();
            throw e;
        }
        server.parts.addLast(fabric);
        server.parts.addLast(folder);
        return server;
    }

    private void open(
            DataFolder folder,
            NodeStore node,
            Reachable reachable,
            OtherManagers others,
            SealingKeeper sealing,
            Credentials credentials,
            Environment environment)
            throws IOException {
        RestService service = new RestService(core);
        parts.addFirst(service);
        parts.addFirst(environment
                .front()
                .serve(
                        service,
                        credentials.keys(),
                        new PermissiveClientTrustManager(
                                credentials.authorities().activeCa()),
                        settings));
        Duties duties = new Duties(
                core,
                settings,
                reachable,
                others,
                sealing,
                new CertificateKeeper(node, credentials, core.fabric().clock()),
                folder,
                () -> MembershipQuestion.of(folder, credentials, core.fabric()),
                this::stopRemoved,
                this::stopHalted);
        parts.addFirst(duties);
        duties.start();
        if (settings.stunPort() != 0) {
            parts.addFirst(StunServer.start(settings.bind(), settings.stunPort()));
        }
        if (settings.tunnel()) {
            Mesh.Running part = environment.mesh().start(node, settings);
            parts.addFirst(part);
            core.observedEndpoints().setSource(part::sees);
        }
        LOGGER.log(
                Level.INFO,
                "manager {0} serves cluster {1} at {2}",
                self().name(),
                core.keyring().cluster(),
                reachable.services().api());
    }

    private void stopRemoved() {
        if (removed.compareAndSet(false, true)) {
            stopAside();
        }
    }

    private void stopHalted() {
        halted = core.fabric().haltCause();
        stopAside();
    }

    /** Closes the server on another thread: the caller is one of the duties, which are closed too. */
    private void stopAside() {
        new Thread(this::close, "fabric-stop").start();
    }

    /** Returns this manager as the state has it. */
    public Node self() {
        return core.fabric().view().node(core.self()).orElseThrow();
    }

    /** Returns the source of its join tokens. */
    public TokenIssuer tokens() {
        return core.tokens();
    }

    /** Returns its replica of the state, which is closed with the server. */
    public ReplicatedFabric fabric() {
        return core.fabric();
    }

    public Settings settings() {
        return settings;
    }

    /** Blocks until the server was closed, and returns whether it was removed from the cluster. */
    public boolean awaitStop() throws InterruptedException {
        stopped.await();
        return removed.get();
    }

    /**
     * Returns why this server stopped by itself, such as a failing disk; null if it serves or stopped for another
     * reason.
     */
    public @Nullable Throwable haltedBy() {
        return halted;
    }

    /** Stops serving, hands leadership over, and leaves the folder for the next run. Idempotent. */
    @Override
    public void close() {
        if (closing.compareAndSet(false, true)) {
            closeParts();
            if (removed.get()) {
                takeDown();
            }
            stopped.countDown();
        }
    }

    /**
     * Removes the interfaces of a manager that is no member any more; a manager that only stops leaves its tunnels up.
     */
    private void takeDown() {
        try {
            LeaveClient.tearDown(node);
        } catch (IOException | NetworkConfigException e) {
            LOGGER.log(Level.ERROR, e.getMessage());
        }
    }

    private void closeParts() {
        for (AutoCloseable part = parts.pollFirst(); part != null; part = parts.pollFirst()) {
            try {
                part.close();
            } catch (Exception e) {
                LOGGER.log(
                        Level.WARNING, "not closed cleanly: " + part.getClass().getSimpleName(), e);
            }
        }
    }
}
