package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Follows the runbook to upgrade a cluster of the previous release to this build, and to roll it back. Throughout, each
 * peer pings the next. {@code .ci/previous-release} builds that release.
 */
@Tag("upgrade")
final class RollingUpgradeTest {
    private static final Duration PING_INTERVAL = Duration.ofMillis(100);
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(200);

    private final Path oldLauncher = launcher("fabric.previous.launcher");
    private final Path newLauncher = launcher("fabric.launcher");

    /** The IDs of the tokens whose creation a manager has acknowledged. */
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private ClusterDriver cluster;

    private static Path launcher(String property) {
        return Path.of(Objects.requireNonNull(System.getProperty(property), "set -D" + property));
    }

    @Test
    void upgradeAndRollbackLoseNoPacketsOrWrites() {
        try (ClusterDriver started = ClusterDriver.of(3, 4)
                .withRoutedNetwork()
                .withLauncher(oldLauncher)
                .start()) {
            cluster = started;
            cluster.awaitMesh().requireComplete();
            List<NodeDriver> managers = cluster.managers();
            List<NodeDriver> peers = cluster.peers();
            NodeDriver first = managers.get(0);
            String oldVersion = cluster.runCliJson("status").required("version").asString();
            int oldLevel = featureLevel();
            assertNotEquals(BuildVersion.text(), oldVersion);

            measureWithWrites("upgrade and roll back one manager", () -> {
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
            List<String> beforeBackup = List.copyOf(acknowledged);

            measureWithWrites("upgrade one peer, then the managers, and kill one", () -> {
                switchVersion(peers.get(0), newLauncher);
                switchVersion(first, newLauncher);
                awaitNode(first, "version", BuildVersion.text());
                Path mixed = directory.resolve("mixed.backup");
                first.runCli("backup", mixed);
                runOldCli(first, "restore", mixed, "--backup-key", sealingKey, "--check");

                NodeDriver leader = cluster.leader();
                leader.kill();
                int written = acknowledged.size();
                Await.until("writes without " + leader, () -> acknowledged.size() > written + 5);
                leader.restart();

                for (NodeDriver manager : managers.subList(1, managers.size())) {
                    assertEquals(oldLevel, featureLevel());
                    switchVersion(manager, newLauncher);
                }
                Await.until("the new feature level", () -> featureLevel() == FeatureLevels.LATEST);
            });

            measureWithWrites("serve old agents and commands", () -> {
                awaitNode(peers.get(1), "version", oldVersion);
                cluster.rotateKeys(peers.get(1));
                NodeDriver late = cluster.addPeer();
                cluster.awaitMesh().requireComplete();
                awaitNode(late, "version", oldVersion);
                cluster.remove(late);
                runOldCli(
                        first,
                        "backup",
                        directory.resolve("after.backup"),
                        "--context",
                        first.local().dataDirectory().resolve("operator.json"));
                assertNoRejectedNetmaps();
            });

            measureWithWrites("upgrade the other peers", () -> {
                peers.stream().skip(1).forEach(node -> switchVersion(node, newLauncher));
                awaitVersion(BuildVersion.text(), FeatureLevels.LATEST);
            });
            cluster.awaitConsistentState();
            assertTokensExist(acknowledged);
            first.runCli("audit", "--verify");

            // The backup contains this peer's old keys, so after a restore it is unreachable until it rotates again.
            List<NodeDriver> others =
                    peers.stream().filter(peer -> !peer.equals(peers.get(1))).toList();
            measure("restore the old backup with the new version", others, () -> {
                restore(managers, newLauncher, backup, sealingKey, 2);
                awaitVersion(BuildVersion.text(), FeatureLevels.LATEST);
            });
            assertTokensExist(beforeBackup);
            cluster.awaitMesh().requireComplete();

            measure("roll back all nodes from the backup", others, () -> {
                peers.forEach(node -> switchVersion(node, oldLauncher));
                restore(managers, oldLauncher, backup, sealingKey, 3);
                awaitVersion(oldVersion, oldLevel);
            });
            assertTokensExist(beforeBackup);
            cluster.awaitMesh().requireComplete();
        }
    }

    private void runOldCli(NodeDriver host, Object... arguments) {
        host.runChecked(Stream.concat(Stream.of(oldLauncher), Stream.of(arguments))
                .map(Object::toString)
                .toArray(String[]::new));
    }

    private int featureLevel() {
        return cluster.restClient().get("/v1/status").required("featureLevel").asInt();
    }

    private void assertTokensExist(Collection<String> ids) {
        assertFalse(ids.isEmpty());
        ids.forEach(id -> assertEquals(
                id, cluster.restClient().get("/v1/tokens/" + id).path("id").asString()));
        System.out.println("All " + ids.size() + " acknowledged writes are present");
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

    private void restore(List<NodeDriver> managers, Path launcher, Path backup, Path sealingKey, int epoch) {
        managers.forEach(manager -> wipe(manager, launcher));
        NodeDriver first = managers.get(0);
        first.runCli(
                "restore",
                backup,
                "--backup-key",
                sealingKey,
                "--name",
                first.name(),
                "--advertise",
                first.address(),
                "--epoch",
                epoch);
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
            return matching == cluster.nodes().size() && featureLevel() == featureLevel;
        });
    }

    private void measure(String step, List<NodeDriver> peers, Runnable change) {
        ContinuousPing pings = IntStream.range(0, peers.size())
                .mapToObj(i ->
                        peers.get(i).startPing(peers.get((i + 1) % peers.size()).v4(), PING_INTERVAL))
                .reduce(ContinuousPing::and)
                .orElseThrow();
        long startNanos = System.nanoTime();
        PingStats stats = pings.measureDuring(change);
        System.out.println(step + ": " + Durations.format(Durations.since(startNanos)) + "; " + stats);
        assertEquals(0, stats.lost(), step);
    }

    private void measureWithWrites(String step, Runnable change) {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Duration> maxLatency =
                CompletableFuture.supplyAsync(() -> maxWriteLatency(done), task -> new Thread(task).start());
        try {
            measure(step, cluster.peers(), change);
        } finally {
            done.set(true);
        }
        System.out.println(step + ": max write latency " + Durations.format(maxLatency.join()));
    }

    /** Returns the highest latency of a series of writes. Writes continue until {@code done} is set. */
    private Duration maxWriteLatency(AtomicBoolean done) {
        List<Duration> times = new ArrayList<>();
        while (!done.get()) {
            times.add(Durations.measure(() -> acknowledged.add(cluster.restClient()
                    .sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer"))
                    .findValue("id")
                    .asString())));
            Await.sleep(WRITE_INTERVAL);
        }
        return Durations.max(times);
    }
}
