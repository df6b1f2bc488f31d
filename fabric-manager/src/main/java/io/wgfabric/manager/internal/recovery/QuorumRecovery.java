package io.wgfabric.manager.internal.recovery;

import static io.wgfabric.manager.internal.server.ConnectivityProbe.acceptsTcp;
import static io.wgfabric.manager.internal.server.ConnectivityProbe.isTrustedServer;
import static java.util.concurrent.CompletableFuture.supplyAsync;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeApi.Outage;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.managers.ManagerCommands.RecoverCluster;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.jgroups.internal.StoppedRaftLog;
import io.wgfabric.manager.internal.nodes.OutageDetector;
import io.wgfabric.manager.internal.server.BootstrapCommandSubmitter;
import io.wgfabric.manager.internal.server.ManagerAddressBook;
import io.wgfabric.manager.internal.server.ManagerCredentials;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.RaftReplicaLauncher;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.DataDirectory.EpochState;
import io.wgfabric.manager.internal.storage.DataDirectory.ManagerAddresses;
import io.wgfabric.manager.internal.storage.DataDirectory.PendingRecovery;
import io.wgfabric.manager.internal.storage.FormatUpgrade;
import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/**
 * Recovers a cluster from one surviving manager after quorum is permanently lost. Each step is durable before the next
 * starts and is idempotent, so a crashed recovery can simply be run again:
 *
 * <ol>
 *   <li>Persist the next epoch, which prevents this manager from connecting to the old managers.
 *   <li>Make this manager the only voter in the log.
 *   <li>Commit the new epoch to the state, removing the other managers.
 *   <li>Mark the recovery as finished in the data directory.
 * </ol>
 *
 * <p>The log keeps all entries, including those not known to be committed, because a majority may have acknowledged
 * them.
 */
public final class QuorumRecovery implements AutoCloseable {
    /** The maximum wait for a connection test to another manager. It only cuts off a hung DNS lookup. */
    private static final long PROBE_TIMEOUT_SECONDS = 10;

    /**
     * The changes that a recovery would make.
     *
     * @param epoch the new epoch
     * @param revision the revision from which the state continues
     * @param position the end of the log, by which the surviving managers are compared
     * @param isOldCopy whether another manager has proved that the log lacks committed changes
     * @param dropped the names and IDs of the managers to remove
     * @param wasVoter whether this manager was a voter; a learner may be far behind
     * @param inProgress whether an earlier recovery was started but not finished
     * @param outages what is lost with the removed managers
     */
    public record RecoveryPlan(
            ClusterId cluster,
            NodeName survivor,
            NodeId node,
            long epoch,
            Revision revision,
            StoppedRaftLog.Position position,
            boolean isOldCopy,
            List<String> dropped,
            boolean wasVoter,
            boolean inProgress,
            List<Outage> outages) {}

    private final DataDirectory directory;
    private final ManagerDependencies environment;
    private final ServerSettings settings;
    private final IdentityStore.Identity identity;
    private final FabricStateView storedView;
    private final RecoveryPlan plan;

    private QuorumRecovery(DataDirectory directory, ManagerDependencies environment) throws IOException {
        this.directory = directory;
        this.environment = environment;
        settings = directory.settings();
        identity = directory.identityStore().identity();
        if (!directory.hasLog()) {
            throw new IOException("the Raft log is missing on this manager; recover on another "
                    + "manager, or restore a backup if none is left");
        }
        OfflineStateLoader replay = new OfflineStateLoader();
        boolean voter;
        StoppedRaftLog.Position position;
        try (StoppedRaftLog log = openStoppedLog(directory, identity)) {
            log.replay(replay);
            position = log.position();
            voter = log.voters().contains(identity.node().text());
        }
        storedView = replay.view();
        plan = plan(directory, storedView, identity.node(), voter, position);
    }

    /** Reads a stopped manager's state and plans the recovery, without changing anything. */
    public static QuorumRecovery open(Path dataDirectory, ManagerDependencies environment) throws IOException {
        DataDirectory directory = DataDirectory.open(dataDirectory);
        try {
            FormatUpgrade.check(directory);
            return new QuorumRecovery(directory, environment);
        } catch (IOException | RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    private static StoppedRaftLog openStoppedLog(DataDirectory directory, IdentityStore.Identity identity)
            throws IOException {
        return StoppedRaftLog.open(
                directory.raftDirectory(),
                identity.cluster().text(),
                identity.node().text());
    }

    private static RecoveryPlan plan(
            DataDirectory directory, FabricStateView view, NodeId self, boolean voter, StoppedRaftLog.Position position)
            throws IOException {
        EpochState epoch = directory.epoch();
        Node node = view.node(self)
                .filter(candidate -> candidate.isManager() && candidate.isActive())
                .orElseThrow(() -> new IOException("this node is not an active manager as of revision "
                        + view.revision() + "; recover on another manager, or restore a backup if none is left"));
        boolean inProgress = epoch.pendingRecovery() != null;
        List<Node> others = view.managers().stream()
                .filter(other -> !other.id().equals(self))
                .toList();
        return new RecoveryPlan(
                view.cluster().orElseThrow().id(),
                node.name(),
                self,
                inProgress
                        ? epoch.number()
                        : Math.max(epoch.number(), view.stateVersion().epoch()) + 1,
                view.revision(),
                position,
                DataDirectory.isOldCopy(directory.root()),
                others.stream()
                        .map(other -> other.name() + " (" + other.id() + ")")
                        .toList(),
                voter,
                inProgress,
                OutageDetector.without(view, others));
    }

    public RecoveryPlan plan() {
        return plan;
    }

    /**
     * Recovers the cluster, with this manager as its only Raft voter.
     *
     * @param user the user to record in the audit log
     * @return the first revision of the new epoch
     * @throws IOException if another manager is reachable or a step fails; the recovery can be retried
     */
    public Revision execute(String user, String reason) throws IOException {
        directory.unlockIfEncrypted(environment.passphrase());
        requireOthersDown();
        FormatUpgrade.apply(directory);
        begin(user, reason);
        makeSoleVoter();
        Revision revision = commitEpoch();
        finish();
        return revision;
    }

    private void requireOthersDown() throws IOException {
        if (!otherManagers().isEmpty()) {
            environment.progress().accept("checking whether the other managers are reachable");
        }
        List<String> reachable = reachableManagers();
        if (!reachable.isEmpty()) {
            throw new IOException("cannot recover while manager " + String.join(", ", reachable)
                    + " is reachable; stop it permanently, or use 'fabric server run' instead");
        }
    }

    private List<String> reachableManagers() throws IOException {
        SSLContext tls = managerTls();
        Map<String, CompletableFuture<Boolean>> probes = new LinkedHashMap<>();
        ExecutorService executor = Executors.newCachedThreadPool(
                Thread.ofPlatform().daemon().name("fabric-probe").factory());
        try {
            otherManagers().forEach((name, services) -> {
                HostPort api = HostPort.parse(services.api(), ServerSettings.DEFAULT_PORT);
                HostPort replication = HostPort.parse(services.replication(), ServerSettings.DEFAULT_REPLICATION_PORT);
                probes.put(name + " at " + api, supplyAsync(() -> isTrustedServer(api, tls), executor));
                probes.put(name + " at " + replication, supplyAsync(() -> acceptsTcp(replication), executor));
            });
            for (String address : directory.managers().replication()) {
                HostPort replication = HostPort.parse(address, ServerSettings.DEFAULT_REPLICATION_PORT);
                probes.putIfAbsent("at " + replication, supplyAsync(() -> acceptsTcp(replication), executor));
            }
            return probes.entrySet().stream()
                    .filter(probe -> awaitProbe(probe.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
        } finally {
            executor.shutdownNow();
        }
    }

    private static boolean awaitProbe(CompletableFuture<Boolean> probe) {
        try {
            return probe.get(PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException | ExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }

    private Map<String, ManagerEndpoints> otherManagers() {
        Map<String, ManagerEndpoints> others = new LinkedHashMap<>();
        for (Node node : storedView.nodes()) {
            ManagerEndpoints services = node.services();
            if (services != null && !node.id().equals(identity.node())) {
                others.put(node.name().text(), services);
            }
        }
        return others;
    }

    private SSLContext managerTls() throws IOException {
        ManagerCredentials credentials = ManagerCredentials.of(directory.identityStore());
        return credentials.sslContext(new ClusterTrustManager(
                credentials::trustBundle,
                identity.cluster(),
                other -> other.role() == NodeRole.MGMT,
                environment.clock()));
    }

    /** Starts the quorum recovery. Persists a new epoch number, which permanently fences off the old managers. */
    void begin(String user, String reason) throws IOException {
        if (!plan.inProgress()) {
            directory.saveEpoch(new EpochState(plan.epoch(), true, new PendingRecovery(user, reason)));
        }
    }

    void makeSoleVoter() throws IOException {
        try (StoppedRaftLog log = openStoppedLog(directory, identity)) {
            log.forceSingleVoter();
        }
    }

    Revision commitEpoch() throws IOException {
        PendingRecovery pending = Objects.requireNonNull(directory.epoch().pendingRecovery());
        NodeId self = identity.node();
        ManagerCredentials credentials = ManagerCredentials.of(directory.identityStore());
        RaftReplicaLauncher launcher =
                new RaftReplicaLauncher(identity.cluster(), self, credentials, new ManagerAddressBook(self));
        try (FabricStateReplica fabric = launcher.open(plan.epoch(), settings, directory, environment)) {
            RecoverCluster recover = new RecoverCluster(plan.epoch(), self, pending.reason());
            BootstrapCommandSubmitter.submit(fabric, Actor.system(pending.actor()), "recover:" + plan.epoch(), recover);
            return fabric.view().revision();
        }
    }

    void finish() throws IOException {
        String ownApi = settings.apiAddress().toString();
        directory.saveManagers(new ManagerAddresses(List.of(), List.of(ownApi)));
        directory.saveEpoch(new EpochState(plan.epoch(), true, null));
    }

    @Override
    public void close() throws IOException {
        directory.close();
    }
}
