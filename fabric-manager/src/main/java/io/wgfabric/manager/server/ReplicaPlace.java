package io.wgfabric.manager.server;

import io.wgfabric.api.ClusterId;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.replica.ReplicatedFabric;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;

/** Brings up a manager's replica of the state, and tells it where the others are as that changes. */
final class ReplicaPlace {
    private final ManagerTrust trust = new ManagerTrust();
    private final Credentials credentials;
    private final Speakers speakers;
    private final OtherManagers others;

    /**
     * The clock that decides whether the others' certificates are valid: this machine's, until it can be compared with
     * theirs.
     */
    private volatile InstantSource clock;

    private ReplicaPlace(ClusterId cluster, Credentials credentials, OtherManagers others, InstantSource clock) {
        this.clock = clock;
        this.credentials = credentials;
        speakers = new Speakers(cluster, credentials::authorities);
        this.others = others;
    }

    /**
     * Opens the log, restores what it has stored, and begins to take part.
     *
     * @param others follow the state from now on
     */
    static ReplicatedFabric open(
            ClusterId cluster,
            long epoch,
            NodeId self,
            Settings settings,
            DataFolder folder,
            Credentials credentials,
            boolean first,
            OtherManagers others,
            Environment environment)
            throws IOException {
        InstantSource clock = environment.clock();
        ReplicaPlace place = new ReplicaPlace(cluster, credentials, others, clock);
        ClusterTrustManager managers =
                new ClusterTrustManager(credentials::authorities, cluster, place.trust, () -> place.clock.instant());
        ReplicatedFabric fabric = ReplicatedFabric.open(
                environment
                        .replication()
                        .open(new LogOpener.Place(
                                cluster,
                                epoch,
                                self,
                                new InetSocketAddress(settings.bind(), settings.replicationPort()),
                                new HostPort(settings.advertise(), settings.replicationPort()).resolve(),
                                folder.raft(),
                                first,
                                others::addresses,
                                credentials.tls(managers),
                                place.speakers,
                                place.trust::admits,
                                place.trust::mayComeFrom)),
                clock,
                environment.level());
        place.clock = fabric.clock();
        place.update(fabric, fabric.view());
        var unused = fabric.watch(view -> place.update(fabric, view));
        return fabric;
    }

    private void update(ReplicatedFabric fabric, FabricView view) {
        trust.update(fabric.log(), view);
        credentials.follow(view);
        others.update(view, fabric.log().status());
    }
}
