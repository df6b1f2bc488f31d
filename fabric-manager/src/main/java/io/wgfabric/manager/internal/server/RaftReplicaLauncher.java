package io.wgfabric.manager.internal.server;

import static java.util.Objects.requireNonNull;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Starts a manager's Raft replica. It keeps the replica's trusted CAs and peer addresses in sync with the cluster
 * state.
 */
public final class RaftReplicaLauncher {
    private final ReplicationAuthorizer authorizer = new ReplicationAuthorizer(this::currentView);
    private volatile @Nullable FabricStateReplica replica;
    private final ClusterId cluster;
    private final NodeId self;
    private final ManagerCredentials credentials;
    private final ManagerAddressBook addressBook;

    public RaftReplicaLauncher(
            ClusterId cluster, NodeId self, ManagerCredentials credentials, ManagerAddressBook addressBook) {
        this.cluster = cluster;
        this.self = self;
        this.credentials = credentials;
        this.addressBook = addressBook;
    }

    /** Opens the Raft log, restores the persisted state, and starts replicating. */
    public FabricStateReplica open(
            long epoch, ServerSettings settings, DataDirectory directory, ManagerDependencies environment)
            throws IOException {
        // Certificates are validated with the local clock until it can be compared with the other managers' clocks.
        AtomicReference<InstantSource> clock = new AtomicReference<>(environment.clock());
        ClusterTrustManager managerTrust = new ClusterTrustManager(
                credentials::trustBundle,
                cluster,
                identity -> identity.role() == NodeRole.MGMT,
                () -> requireNonNull(clock.get()).instant());
        ReplicatedLogFactory.LogConfig config = new ReplicatedLogFactory.LogConfig(
                cluster,
                epoch,
                self,
                new InetSocketAddress(settings.bind(), settings.replicationPort()),
                InetSocketAddress.createUnresolved(
                        settings.replicationAddress().host(),
                        settings.replicationAddress().port()),
                directory.raftDirectory(),
                addressBook::replicationAddresses,
                () -> credentials.sslContext(managerTrust),
                new CertificateNodeIdResolver(cluster, credentials::trustBundle),
                authorizer::accessOf,
                authorizer::isAllowedSource);
        addressBook.setSharedChannel(!environment.logFactory().usesReplicationPort());
        FabricStateReplica fabric = ReplicaFactory.open(
                environment.logFactory().open(config), environment.clock(), environment.featureLevel());
        replica = fabric;
        clock.set(fabric.clock());
        update(fabric, fabric.view());
        var unused = fabric.watch(view -> update(fabric, view));
        return fabric;
    }

    private @Nullable FabricStateView currentView() {
        FabricStateReplica current = replica;
        return current == null ? null : current.view();
    }

    private void update(FabricStateReplica fabric, FabricStateView view) {

        credentials.updateTrustBundle(view);
        addressBook.update(view, fabric.log().status());
    }
}
