package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a rolling upgrade and rollback. Following the runbook, it upgrades node by node from this build to a later
 * version. The cluster has three managers and ten peers, and each peer pings the next throughout. {@code .ci/packages
 * repository} builds both packages.
 */
@Tag("upgrade")
final class RollingUpgradeTest {
    private static final Path PACKAGES = Path.of("../target/packages");
    private static final String NEXT_VERSION = "99.0.0";
    private static final Duration PING_INTERVAL = Duration.ofMillis(100);
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(200);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private ClusterDriver cluster;

    /**
     * Unpacks a Debian package and returns its launcher script. Runs the script once to create the class data sharing
     * (CDS) archive.
     */
    private Path unpack(String file, String name) {
        ExternalCommandRunner.runChecked(
                "dpkg-deb",
                "-x",
                PACKAGES.resolve(file).toString(),
                directory.resolve(name).toString());
        Path launcher = directory.resolve(name + "/usr/share/wgfabric/fabric");
        assertTrue(ExternalCommandRunner.run(Await.DEFAULT_TIMEOUT, Map.of(), List.of(launcher.toString(), "--version"))
                .ok());
        return launcher;
    }

    @Test
    void upgradeAndRollbackLoseNoPackets() {
        Path oldLauncher = unpack("repository/pool/wgfabric_" + BuildVersion.text() + "_all.deb", "old");
        Path newLauncher = unpack("next/next.deb", "new");
        try (ClusterDriver started = ClusterDriver.of(3, 10)
                .withRoutedNetwork()
                .withLauncher(oldLauncher)
                .start()) {
            cluster = started;
            cluster.awaitMesh().requireComplete();
            List<NodeDriver> managers = cluster.managers();
            NodeDriver first = managers.get(0);
            measure("upgrade and roll back one manager", cluster.peers(), () -> {
                NodeDriver canary = managers.get(2);
                switchVersion(canary, newLauncher);
                cluster.runCliJson("node", "remove", canary.name());
                wipe(canary, oldLauncher);
                join(canary);
            });

            Path backup = directory.resolve("before.backup");
            first.runCli("backup", backup);
            Path sealingKey = directory.resolve("sealing.key");
            first.runChecked(
                    "cp", first.local().dataDirectory().resolve("sealing.key").toString(), sealingKey.toString());
            int featureLevel = cluster.runCliJson("status").path("featureLevel").asInt();
            measure("upgrade all nodes", cluster.peers(), () -> {
                cluster.nodes().forEach(node -> switchVersion(node, newLauncher));
                awaitVersion(NEXT_VERSION, FeatureLevels.LATEST);
            });
            // The backup contains this peer's old keys, so after the restore it is unreachable until it rotates again.
            NodeDriver rotated = cluster.peers().get(0);
            cluster.rotateKeys(rotated);
            cluster.awaitMesh().requireComplete();
            List<NodeDriver> others = cluster.peers().subList(1, cluster.peers().size());
            ContinuousPing rotatedPeerPings = rotated.startPing(others.get(0).v4(), PING_INTERVAL);
            measure("roll back all nodes from the backup", others, () -> {
                cluster.peers().forEach(node -> switchVersion(node, oldLauncher));
                restore(managers, oldLauncher, backup, sealingKey);
                awaitVersion(BuildVersion.text(), featureLevel);
            });
            cluster.awaitMesh().requireComplete();
            System.out.println("Pings of the peer that rotated its keys after the backup: " + rotatedPeerPings.stop());
        }
    }

    private static void switchVersion(NodeDriver node, Path launcher) {
        stop(node);
        node.local().setCommand(JavaCommandLineBuilder.launcher(launcher.toString(), List.of()));
        node.restart();
    }

    private static void stop(NodeDriver node) {
        node.local().process().destroy();
        node.machine().awaitExit();
    }

    private static void wipe(NodeDriver manager, Path launcher) {
        stop(manager);
        manager.runCli("server", "erase", "--yes");
        manager.wipe();
        manager.local().setCommand(JavaCommandLineBuilder.launcher(launcher.toString(), List.of()));
    }

    private void join(NodeDriver manager) {
        manager.launch(cluster.createToken(NodeRole.MGMT, 1));
        manager.awaitReady();
    }

    private void restore(List<NodeDriver> managers, Path oldLauncher, Path backup, Path sealingKey) {
        managers.forEach(manager -> wipe(manager, oldLauncher));
        NodeDriver first = managers.get(0);
        first.runCli(
                "restore", backup, "--backup-key", sealingKey, "--name", first.name(), "--advertise", first.address());
        first.restart();
        managers.stream().skip(1).forEach(this::join);
    }

    private void awaitVersion(String version, int featureLevel) {
        Await.until("all nodes to be online with version " + version, () -> {
            long matching = cluster.restClient()
                    .get("/v1/nodes")
                    .path("items")
                    .valueStream()
                    .filter(node -> node.path("status").asString().equals("online")
                            && node.path("version").asString("").equals(version))
                    .count();
            return matching == cluster.nodes().size()
                    && cluster.restClient()
                                    .get("/v1/status")
                                    .path("featureLevel")
                                    .asInt()
                            == featureLevel;
        });
    }

    private void measure(String step, List<NodeDriver> peers, Runnable change) {
        ContinuousPing pings = IntStream.range(0, peers.size())
                .mapToObj(i ->
                        peers.get(i).startPing(peers.get((i + 1) % peers.size()).v4(), PING_INTERVAL))
                .reduce(ContinuousPing::and)
                .orElseThrow();
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Duration> maxLatency =
                CompletableFuture.supplyAsync(() -> maxWriteLatency(done), task -> new Thread(task).start());
        long startNanos = System.nanoTime();
        PingStats stats;
        try {
            stats = pings.measureDuring(change);
        } finally {
            done.set(true);
        }
        System.out.println(step + ": " + Durations.format(Durations.since(startNanos)) + "; " + stats
                + "; max write latency " + Durations.format(maxLatency.join()));
        assertEquals(0, stats.lost(), step);
    }

    /** Returns the highest latency of a series of writes. Writes continue until {@code done} is set. */
    private Duration maxWriteLatency(AtomicBoolean done) {
        List<Duration> times = new ArrayList<>();
        while (!done.get()) {
            times.add(Durations.measure(
                    () -> cluster.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer"))));
            Await.sleep(WRITE_INTERVAL);
        }
        return Durations.max(times);
    }
}
