package io.wgfabric.manager.server;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.manager.storage.DataDirectory;
import io.wgfabric.manager.storage.HostPort;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;

/** Starts a manager's Raft replica and updates its trusted CAs and peer addresses as the state changes. */
final class ReplicaLauncher {
    private final ReplicationAuthorizer authorizer = new ReplicationAuthorizer();
    private final ManagerCredentials credentials;
    private final CertificateNodeIdResolver identities;
    private final ManagerAddressBook addressBook;

    /**
     * The clock for validating other managers' certificates. It is the local clock until that can be compared with
     * their clocks.
     */
    private volatile InstantSource clock;

    private ReplicaLauncher(
            ClusterId cluster, ManagerCredentials credentials, ManagerAddressBook addressBook, InstantSource clock) {
        this.clock = clock;
        this.credentials = credentials;
        identities = new CertificateNodeIdResolver(cluster, credentials::trustBundle);
        this.addressBook = addressBook;
    }

    /**
     * Opens the log, restores the persisted state, and starts replicating.
     *
     * @param addressBook updated from the replicated state from now on
     */
    static ReplicatedFabric open(
            ClusterId cluster,
            long epoch,
            NodeId self,
            ServerSettings settings,
            DataDirectory directory,
            ManagerCredentials credentials,
            boolean bootstrap,
            ManagerAddressBook addressBook,
            ServerEnvironment environment)
            throws IOException {
        InstantSource clock = environment.clock();
        ReplicaLauncher launcher = new ReplicaLauncher(cluster, credentials, addressBook, clock);
        ClusterTrustManager managerTrust = new ClusterTrustManager(
                credentials::trustBundle, cluster, launcher.authorizer, () -> launcher.clock.instant());
        ReplicatedFabric fabric = ReplicatedFabric.open(
                environment
                        .logFactory()
                        .open(new ReplicatedLogFactory.LogConfig(
                                cluster,
                                epoch,
                                self,
                                new InetSocketAddress(settings.bind(), settings.replicationPort()),
                                new HostPort(settings.advertise(), settings.replicationPort()).resolve(),
                                directory.raftDirectory(),
                                bootstrap,
                                addressBook::replicationAddresses,
                                credentials.sslContext(managerTrust),
                                launcher.identities,
                                launcher.authorizer::isAllowed,
                                launcher.authorizer::isAllowedSource)),
                clock,
                environment.featureLevel());
        launcher.clock = fabric.clock();
        launcher.update(fabric, fabric.view());
        var unused = fabric.watch(view -> launcher.update(fabric, view));
        return fabric;
    }

    private void update(ReplicatedFabric fabric, FabricView view) {
        authorizer.update(fabric.log(), view);
        credentials.updateTrustBundle(view);
        addressBook.update(view, fabric.log().status());
    }
}
