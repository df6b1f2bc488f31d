package io.wgfabric.scale.nat;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A new access policy reaches many peers of one mesh. Each peer needs some 120 MiB. The time of a peer is when its kernel
 * tells {@code nft monitor} of the new rules, since asking a hundred kernels again and again would slow the agents down.
 */
@Tag("policy")
final class SpreadTest extends LabTest {
    /** {@code -Dspread.peers=100} runs it at full size. */
    private static final int PEERS = Integer.getInteger("spread.peers", 10);

    private int port = 20_000;

    SpreadTest() {
        super(
                FabricCluster.of(3, 0).withRoutedNetwork().start(),
                "peers",
                "rules",
                "the command ends",
                "in the kernel of the first",
                "of half of them",
                "of the last");
        // Managers have machines of their own in the field.
        fabric.managers().forEach(manager -> manager.setCpuWeight(PEERS));
        fabric.addPeers(PEERS);
        fabric.awaitMesh().requireComplete();
        fabric.peers().forEach(peer -> {
            var unused =
                    peer.host().spawn(Map.of(), events(peer), Shell.args("stdbuf", "-oL", "nft", "monitor", "rules"));
        });
    }

    private static Path events(FabricNode peer) {
        return peer.host().disk().resolve("nft.log");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1, 1, 1, 1, 100})
    void allPeersKeepToItSoon(int rules) {
        port++;
        String policy = IntStream.range(0, rules)
                .mapToObj(rule -> "{from: [\"node:p1\"], to: [\"*\"], ports: [tcp/%d]}".formatted(port + 100 * rule))
                .collect(Collectors.joining(", ", "rules: [", "]"));
        Path file = TestFiles.write(network.directory().resolve("policy.yaml"), policy);
        Instant start = Instant.now();
        Duration command = Durations.measure(() -> fabric.runCliJson("policy", "set", file.toString()));
        List<Duration> times = fabric.peers().stream()
                .map(peer -> Duration.between(start, awaitRules(peer)))
                .sorted()
                .toList();
        table.row(PEERS, rules, command, times.get(0), times.get(PEERS / 2), times.get(PEERS - 1));
        latencyTarget("policy of " + rules + " rules reaches all peers", 20, times.get(PEERS - 1));
    }

    private Instant awaitRules(FabricNode peer) {
        Await.until(peer + " keeps to it", () -> TestFiles.read(events(peer), 0).contains(" " + port));
        return Instant.ofEpochMilli(events(peer).toFile().lastModified());
    }
}
