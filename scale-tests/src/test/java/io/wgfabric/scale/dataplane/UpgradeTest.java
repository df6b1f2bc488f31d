package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Role;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.PingStream;
import io.wgfabric.simulation.machine.Shell;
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
 * Three managers and ten peers go from the package of 0.1.0 to that of this build and back, one at a time, by the
 * runbook, while each peer pings the next. {@code .ci/packages repository} makes both packages.
 */
@Tag("upgrade")
final class UpgradeTest {
    private static final Path PACKAGES = Path.of("../target/packages");
    private static final String OLD = "0.1.0";
    private static final Duration PING = Duration.ofMillis(100);
    private static final Duration DECISION = Duration.ofMillis(200);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @SuppressWarnings("NullAway.Init")
    private FabricCluster fabric;

    /** Unpacks a package, and returns its command, which has made its archive of classes as after an installation. */
    private Path unpack(String file, String name) {
        Shell.runChecked("dpkg-deb", "-x", PACKAGES.resolve(file).toString(), folder.toString());
        Path command = folder.resolve("usr/share/" + name + "/fabric");
        assertTrue(Shell.run(Await.DEFAULT_TIMEOUT, Map.of(), List.of(command.toString(), "--version"))
                .ok());
        return command;
    }

    @Test
    void peersTalkOnWhileAllGoUpAndBack() {
        Path old = unpack("old/fabric_" + OLD + "_all.deb", "fabric");
        Path next = unpack("repository/pool/wgfabric_" + BuildVersion.text() + "_all.deb", "wgfabric");
        try (FabricCluster started =
                FabricCluster.of(3, 10).withRoutedNetwork().withLauncher(old).start()) {
            fabric = started;
            fabric.awaitMesh().requireComplete();
            List<FabricNode> managers = fabric.managers();
            FabricNode first = managers.get(0);
            measure("one manager up and back", fabric.peers(), () -> {
                FabricNode tried = managers.get(2);
                replaceAndAwaitOthers(tried, next);
                fabric.runCliJson("node", "remove", tried.name());
                wipe(tried, old);
                join(tried);
            });

            Path backup = folder.resolve("before.backup");
            first.runCli("backup", backup);
            Path key = folder.resolve("sealing.key");
            first.runChecked(
                    "cp", first.local().dataDirectory().resolve("sealing.key").toString(), key.toString());
            int level = fabric.runCliJson("status").path("level").asInt();
            measure("all up", fabric.peers(), () -> {
                replaceAndAwaitOthers(first, next);
                fabric.nodes().stream().skip(1).forEach(node -> replace(node, next));
                awaitAll(BuildVersion.text(), FeatureLevels.LATEST);
            });
            // The backup has the old keys of this peer, so it is cut off until it has rotated once more.
            FabricNode rotated = fabric.peers().get(0);
            fabric.rotateKeys(rotated);
            fabric.awaitMesh().requireComplete();
            List<FabricNode> others = fabric.peers().subList(1, fabric.peers().size());
            PingStream cutOff = rotated.startPing(others.get(0).v4(), PING);
            measure("all back, by the backup", others, () -> {
                fabric.peers().forEach(node -> replace(node, old));
                restore(managers, old, backup, key);
                awaitAll(OLD, level);
            });
            fabric.awaitMesh().requireComplete();
            System.out.println("the peer that was rotated after the backup: " + cutOff.stop());
        }
    }

    private static void begin(FabricNode node, Path command) {
        stop(node);
        node.local().setCommand(JvmCommands.launcher(command.toString(), List.of()));
        node.relaunch();
    }

    private static void replace(FabricNode node, Path command) {
        begin(node, command);
        node.awaitReady();
    }

    /** Managers of 0.1.0 connect by another protocol, so the first new one serves only once there is a second. */
    private static void replaceAndAwaitOthers(FabricNode manager, Path command) {
        begin(manager, command);
        Await.until(
                manager + " waits for the others",
                () -> manager.machine().output().contains("waiting for a majority"));
    }

    private static void stop(FabricNode node) {
        node.local().process().destroy();
        node.machine().awaitExit();
    }

    private static void wipe(FabricNode manager, Path command) {
        stop(manager);
        manager.runCli("server", "erase", "--yes");
        manager.wipe();
        manager.local().setCommand(JvmCommands.launcher(command.toString(), List.of()));
    }

    private void join(FabricNode manager) {
        manager.launch(fabric.createToken(Role.MGMT, 1));
        manager.awaitReady();
    }

    private void restore(List<FabricNode> managers, Path old, Path backup, Path key) {
        managers.forEach(manager -> wipe(manager, old));
        FabricNode first = managers.get(0);
        first.runCli("restore", backup, "--backup-key", key, "--name", first.name(), "--advertise", first.address());
        first.restart();
        managers.stream().skip(1).forEach(this::join);
    }

    private void awaitAll(String version, int level) {
        Await.until("all nodes are online with version " + version, () -> {
            long good = fabric.restClient()
                    .get("/v1/nodes")
                    .path("items")
                    .valueStream()
                    .filter(node -> node.path("status").asString().equals("online")
                            && node.path("version").asString("").equals(version))
                    .count();
            return good == fabric.nodes().size()
                    && fabric.restClient().get("/v1/status").path("level").asInt() == level;
        });
    }

    private void measure(String what, List<FabricNode> peers, Runnable change) {
        PingStream pings = IntStream.range(0, peers.size())
                .mapToObj(at -> peers.get(at)
                        .startPing(peers.get((at + 1) % peers.size()).v4(), PING))
                .reduce(PingStream::and)
                .orElseThrow();
        AtomicBoolean over = new AtomicBoolean();
        CompletableFuture<Duration> gap =
                CompletableFuture.supplyAsync(() -> longestGap(over), task -> new Thread(task).start());
        long began = System.nanoTime();
        PingStats count;
        try {
            count = pings.measureDuring(change);
        } finally {
            over.set(true);
        }
        System.out.println(what + ": " + Durations.format(Durations.since(began)) + "; " + count + "; at most "
                + Durations.format(gap.join()) + " without a decision");
        assertEquals(0, count.lost(), what);
    }

    /** Asks for one decision after another, and returns the longest time that one took. */
    private Duration longestGap(AtomicBoolean over) {
        List<Duration> times = new ArrayList<>();
        while (!over.get()) {
            times.add(Durations.measure(
                    () -> fabric.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer"))));
            Await.sleep(DECISION);
        }
        return Durations.max(times);
    }
}
