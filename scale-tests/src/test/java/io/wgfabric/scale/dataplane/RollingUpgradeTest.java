package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests a rolling upgrade and rollback. Following the runbook, it upgrades node by node from this build to a later
 * version. The cluster has three managers and ten peers, and each peer pings the next throughout. {@code .ci/packages
 * repository} builds both packages.
 *
 * <p>The later version is this one with {@code .ci/next-version.patch}, which makes each kind of protocol change. Agents
 * report their {@code os} in a new heartbeat field. At the next feature level, a new command stores it in the node, from
 * where it reaches the netmap. The patch also rewords the audit message of a join.
 */
@Tag("packages")
final class RollingUpgradeTest {
    private static final Path PACKAGES = Path.of("../target/packages");
    private static final String NEXT_VERSION = "99.0.0";
    private static final String REWORDED_MESSAGE = "became a member";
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
            assertFalse(first.runCli("audit", "--limit", "1000").contains(REWORDED_MESSAGE));
            NodeDriver earlyPeer = cluster.peers().get(0);
            measure("upgrade one peer, then the managers", cluster.peers(), () -> {
                switchVersion(earlyPeer, newLauncher);
                awaitNode(earlyPeer, "version", NEXT_VERSION);
                for (NodeDriver manager : managers) {
                    assertEquals(
                            featureLevel,
                            cluster.runCliJson("status").path("featureLevel").asInt());
                    switchVersion(manager, newLauncher);
                }
                awaitNode(first, "kernel", "Linux");
                cluster.peers().forEach(RollingUpgradeTest::awaitNewNetmapField);
                assertNoRejectedNetmaps();
            });
            assertTrue(first.runCli("audit", "--limit", "1000").contains(REWORDED_MESSAGE));
            first.runCli("audit", "--verify");
            measure("upgrade the other peers", cluster.peers(), () -> {
                cluster.peers().stream().skip(1).forEach(node -> switchVersion(node, newLauncher));
                awaitVersion(NEXT_VERSION, FeatureLevels.LATEST + 1);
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

    private void awaitNode(NodeDriver node, String field, String value) {
        Await.until(
                node + " to have the " + field + " " + value,
                () -> cluster.restClient()
                        .get("/v1/nodes/" + node)
                        .path(field)
                        .asString("")
                        .equals(value));
    }

    /** An agent stores a netmap or delta only after it has verified the signature and the digest. */
    private static void awaitNewNetmapField(NodeDriver peer) {
        Await.until(peer + " to store the new netmap field", () -> {
            String stored = TestFileUtils.read(peer.local().dataDirectory().resolve("netmap.jws"), 0);
            String base = new String(Base64.getUrlDecoder().decode(stored.split("\\.", -1)[1]), StandardCharsets.UTF_8);
            return (base + stored).contains("\"kernel\":\"Linux\"");
        });
    }

    private void assertNoRejectedNetmaps() {
        for (JsonNode node : cluster.restClient().get("/v1/nodes").required("items")) {
            assertEquals(0, node.path("rejectedNetmaps").asInt(0), node::toString);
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
