package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector.BlockedLink;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Injects the faults that add, remove or roll back managers. Only one may run at a time. */
final class MembershipFaultInjector {
    /** Enough for the state of a run of several hours. */
    static final int DISK_MEBIBYTES = 512;

    private static final int WRITES_TO_SECOND_CLUSTER = 20;

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;

    /** The first manager, while its snapshot is from before the others joined. */
    private volatile Optional<NodeDriver> founder = Optional.empty();

    MembershipFaultInjector(ChaosCluster cluster, ChaosHistoryRecorder recorder) {
        this.cluster = cluster;
        this.recorder = recorder;
        cluster.onJoined(host -> {
            DiskFaultInjector.takeSnapshot(host.host());
            if (cluster.members().isEmpty()) {
                founder = Optional.of(host);
            }
        });
    }

    Optional<NodeDriver> founder() {
        return founder;
    }

    /** Erases a manager's disk. The manager must then refuse to start, and rejoins as a new member. */
    void loseDisk(NodeDriver host) {
        host.kill();
        DiskFaultInjector.format(host.host());
        host.relaunch();
        if (host.machine().awaitExit() == 0) {
            recorder.recordViolation(
                    host + " should refuse to start after its disk was erased, but exited with status 0");
        }
        rejoin(host);
    }

    /** Starts a manager from the snapshot that was taken when it joined. */
    void returnWithOldDisk(NodeDriver host) {
        host.kill();
        // An entry that only this manager and a minority have stored would be lost; see docs/concepts/replication.md.
        cluster.commitWrite();
        DiskFaultInjector.rollBack(host.host());
        if (founder.equals(Optional.of(host))) {
            formSecondCluster(host);
        } else {
            host.relaunch("--advertise=" + host.address());
            cluster.awaitServing(host);
        }
    }

    /** Lets the first manager lead alone. It must stop as soon as another manager reaches it. */
    private void formSecondCluster(NodeDriver host) {
        cluster.withdraw(host);
        List<BlockedLink> links = cluster.members().stream()
                .map(other -> new BlockedLink(other.host(), host.host()))
                .toList();
        cluster.linkFaults.block(links);
        host.relaunch("--advertise=" + host.address());
        cluster.awaitServing(host);
        for (int i = 0; i < WRITES_TO_SECOND_CLUSTER; i++) {
            var unused = cluster.fabric
                    .restClient()
                    .send(host, "POST", "/v1/tokens", "second-cluster-" + i, Map.of("role", "peer"));
        }
        cluster.linkFaults.unblock(links);
        if (host.machine().awaitExit() == 0 || !host.machine().output().contains("old copy")) {
            recorder.recordViolation(host + " should report its old disk, but printed " + host.tailOutput(3));
        }
        rejoin(host);
    }

    private void rejoin(NodeDriver host) {
        cluster.remove(host);
        wipe(host);
        cluster.join(host);
    }

    void replace(NodeDriver host) {
        decommission(host);
        cluster.join(cluster.spareHosts().get(0));
    }

    /** Replaces a manager. As soon as each change is acknowledged, kills the manager that it concerns and another. */
    void replaceAndKill(NodeDriver replaced, NodeDriver bystander) {
        cluster.remove(replaced);
        kill(replaced, bystander);
        wipe(replaced);
        restart(bystander);

        NodeDriver replacement = cluster.spareHosts().get(0);
        cluster.join(replacement);
        kill(replacement, bystander);
        restart(replacement, bystander);
    }

    private static void kill(NodeDriver... hosts) {
        Stream.of(hosts).forEach(host -> host.local().process().destroyForcibly());
        Stream.of(hosts).forEach(NodeDriver::kill);
    }

    private void restart(NodeDriver... hosts) {
        Stream.of(hosts).forEach(NodeDriver::relaunch);
        Stream.of(hosts).forEach(cluster::awaitServing);
    }

    void decommission(NodeDriver host) {
        cluster.remove(host);
        int status = host.machine().awaitExit();
        if (status != 1) {
            recorder.recordViolation("removed manager " + host + " exited with status " + status + " instead of 1; see "
                    + host.local().logFile());
        }
        wipe(host);
    }

    private void wipe(NodeDriver host) {
        founder = founder.filter(first -> !first.equals(host));
        DiskFaultInjector.format(host.host());
        host.wipe();
    }
}
