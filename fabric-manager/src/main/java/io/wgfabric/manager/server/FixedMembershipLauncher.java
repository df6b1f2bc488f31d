package io.wgfabric.manager.server;

import io.wgfabric.agent.client.ControlPlaneException;
import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.crypto.SecretCipher;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicationEngine;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.replica.FabricStateReplica;
import io.wgfabric.core.replica.FixedMembershipLog;
import io.wgfabric.core.storage.AtomicFiles;
import io.wgfabric.manager.storage.DataDirectory;
import io.wgfabric.manager.storage.HostPort;
import io.wgfabric.manager.storage.SealingKeyFile;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Starts a manager on a {@link ReplicationEngine}. Creating the cluster already needs a quorum, so a member starts its
 * log first and obtains its identity while the log runs: the first member bootstraps, and the others join through it.
 *
 * <p>A member without a log may have lost one, together with its vote and the entries that it acknowledged. It
 * therefore starts a new log only if no member has a cluster, or if the others have just committed a write without it,
 * which puts every acknowledged entry on a majority of intact disks.
 */
public final class FixedMembershipLauncher {
    private static final long RETRY_MILLIS = 250;

    /** A join token and the manager that issued it. */
    public record Invitation(HostPort manager, String token) {
        @Override
        public String toString() {
            return "Invitation[" + manager + "]";
        }
    }

    /** The protocol by which members without an identity find the cluster. */
    public interface Discovery {
        /**
         * Asks the other members for an invitation. Returns empty if all of them report that they have no cluster.
         *
         * @throws IOException if the answer is not known yet
         */
        Optional<Invitation> find() throws IOException;

        /** Sets whether this member reports to the others that it has no cluster. */
        void setUninitialized(boolean uninitialized);
    }

    private final Path dataDirectory;
    private final DataDirectory.EngineState engineState;
    private final Supplier<ReplicatedLog> logFactory;
    private final HostPort firstMember;
    private final List<Prefix> pools;
    private final ServerSettings settings;
    private final Discovery discovery;

    /**
     * Creates a launcher. {@code members} holds the API addresses of all members, in the same order on each.
     *
     * @throws IllegalArgumentException if the engine rejects the configuration
     */
    public FixedMembershipLauncher(
            Path dataDirectory,
            ReplicationEngine engine,
            List<HostPort> members,
            String secret,
            List<Prefix> pools,
            ServerSettings settings,
            Discovery discovery) {
        this.dataDirectory = dataDirectory;
        this.pools = List.copyOf(pools);
        this.settings = settings;
        this.discovery = discovery;
        firstMember = members.get(0);
        String self = settings.apiAddress().toString();
        engineState = new DataDirectory.EngineState(
                engine.name(), self, members.stream().map(HostPort::toString).toList());
        Map<String, InetSocketAddress> addresses = members.stream()
                .collect(Collectors.toMap(
                        HostPort::toString,
                        member -> InetSocketAddress.createUnresolved(member.host(), settings.replicationPort())));
        InetSocketAddress bind = InetSocketAddress.createUnresolved(settings.bind(), settings.replicationPort());
        logFactory = engine.configure(new ReplicationEngine.Config(
                DataDirectory.raftDirectory(dataDirectory), self, addresses, bind, secret));
    }

    /**
     * Starts the manager, and returns once a quorum has confirmed its state. After a failure or a crash at any step,
     * the next call continues from the data directory.
     */
    public ManagerServer start(ManagerDependencies environment) throws IOException {
        DataDirectory directory = DataDirectory.open(dataDirectory, engineState);
        FabricStateReplica fabric = null;
        try {
            Optional<Invitation> invitation = Optional.empty();
            if (directory.hasManager()) {
                ManagerLauncher.requireRestartable(directory, settings, environment);
                directory.updateSettings(settings);
            } else if (!directory.hasOperator()) {
                new NodeName(settings.name()).requireUnreserved();
                if (settings.tunnel()) {
                    environment.agentLauncher().check(settings);
                }
                discovery.setUninitialized(true);
                if (!directory.epoch().begun()) {
                    invitation = discovery.find();
                }
            }
            AdvertisedAddresses addresses = AdvertisedAddresses.of(settings, environment.featureLevel());
            fabric = openReplica(directory, environment);
            directory.saveEpoch(directory.epoch().withLog());
            while (!directory.hasManager()) {
                tryEnroll(directory, fabric, invitation, addresses, environment);
                invitation = Optional.empty();
            }
            return ManagerLauncher.serve(directory, settings, addresses, fabric, environment);
        } catch (IOException | RuntimeException | Error e) {
            ManagerLauncher.cleanUp(directory, fabric, false);
            throw e;
        }
    }

    private FabricStateReplica openReplica(DataDirectory directory, ManagerDependencies environment)
            throws IOException {
        if (directory.epoch().begun() && directory.isRaftDirectoryEmpty()) {
            throw new IOException("the Raft log is missing from " + directory.root()
                    + "; delete the directory, and this member will rejoin the others");
        }
        directory.saveEngine(engineState);
        AtomicFiles.createDirectory(DataDirectory.raftDirectory(dataDirectory));
        return FixedMembershipLog.openReplica(logFactory.get(), environment.clock(), environment.featureLevel());
    }

    /** Makes one attempt to become a manager. The log keeps running after a failure, because others need its vote. */
    private void tryEnroll(
            DataDirectory directory,
            FabricStateReplica fabric,
            Optional<Invitation> invitation,
            AdvertisedAddresses addresses,
            ManagerDependencies environment)
            throws IOException {
        ReplicaCatchUpWaiter.requireRunning(fabric);
        try {
            enroll(directory, fabric, invitation, addresses, environment);
        } catch (IOException | ControlPlaneException | UnavailableException | CompletionException e) {
            Throwable cause = e instanceof CompletionException ? Objects.requireNonNullElse(e.getCause(), e) : e;
            environment.progress().accept(Objects.toString(cause.getMessage(), cause.toString()));
            Sleeper.sleepMillis(RETRY_MILLIS);
        }
    }

    private void enroll(
            DataDirectory directory,
            FabricStateReplica fabric,
            Optional<Invitation> earlierInvitation,
            AdvertisedAddresses addresses,
            ManagerDependencies environment)
            throws IOException {
        if (directory.hasOperator()) {
            bootstrap(directory, fabric, addresses, environment);
            return;
        }
        discovery.setUninitialized(true);
        Optional<Invitation> invitation = earlierInvitation.isPresent() ? earlierInvitation : discovery.find();
        if (invitation.isEmpty() && !settings.apiAddress().equals(firstMember)) {
            throw new IOException("waiting for " + firstMember + " to bootstrap the cluster");
        }
        directory.eraseIdentity(settings);
        if (invitation.isEmpty()) {
            bootstrap(directory, fabric, addresses, environment);
            return;
        }
        discovery.setUninitialized(false);
        List<HostPort> managers = List.of(invitation.get().manager());
        ManagerLauncher.enroll(directory, settings, invitation.get().token(), managers, addresses, environment);
    }

    /**
     * Creates the cluster with this member as its first manager, skipping the steps that an earlier attempt completed.
     * Each secret is stored before the command that depends on it. The operator file marks a bootstrap in progress.
     */
    private void bootstrap(
            DataDirectory directory,
            FabricStateReplica fabric,
            AdvertisedAddresses addresses,
            ManagerDependencies environment)
            throws IOException {
        // The others start their logs only while this member reports that it has no cluster, so wait for a quorum
        // first.
        boolean exists = quorumRead(fabric).cluster().isPresent();
        if (exists && !directory.hasOperator()) {
            throw new IOException("the log contains a cluster, but no member has its keys;"
                    + " delete the data directories of all members to create a new cluster");
        }
        discovery.setUninitialized(false);
        Path keyPath = directory.sealingKey(settings);
        SealingKeyFile keyFile = directory.hasOperator()
                ? SealingKeyFile.open(keyPath, environment.passphrase())
                : SealingKeyFile.create(keyPath, SecretCipher.generateKey(), environment.passphrase());
        AdvertisedAddresses advertised = addresses.withKey(keyFile.managerKey().publicKey());
        if (!exists) {
            ClusterBootstrap bootstrap = ClusterBootstrap.prepare(pools, keyFile.sealingKey(), environment);
            directory.saveOperator(bootstrap.operatorFile(advertised.services().api()));
            bootstrap.createCluster(fabric);
        }
        ClusterKeyring keyring = ClusterKeyring.open(
                fabric.view(), new SecretCipher(keyFile.sealingKey()), environment.certificateLifetime());
        if (!directory.identityStore().hasJoined()) {
            BootstrapManagerIdentity manager = BootstrapManagerIdentity.prepare(keyring, environment.clock());
            ManagerLauncher.storeInitial(manager, directory, settings, advertised);
        }
        ClusterBootstrap.addFirstManager(keyring, fabric, directory, advertised);
        directory.saveSettings(settings);
    }

    private static FabricStateView quorumRead(FabricStateReplica fabric) throws IOException {
        try {
            return fabric.freshView().toCompletableFuture().get();
        } catch (ExecutionException e) {
            throw new IOException(ReplicaCatchUpWaiter.describeFailedRead(e), e);
        } catch (InterruptedException e) {
            throw Sleeper.cancelled();
        }
    }
}
