package io.wgfabric.scale.policy;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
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
 * Measures how quickly a new access policy reaches all peers of a mesh. A peer's time is taken from {@code nft
 * monitor}, because polling a hundred rulesets would slow the agents down. Each peer needs about 120 MiB of memory.
 */
@Tag("policy")
final class PolicyPropagationTest extends NamespaceTestBase {
    /** The number of peers in the mesh. {@code -Dspread.peers=100} runs the test at full scale. */
    private static final int PEERS = Integer.getInteger("spread.peers", 10);

    private int port = 20_000;

    PolicyPropagationTest() {
        super(
                ClusterDriver.of(3, 0).withRoutedNetwork().start(),
                "peers",
                "rules",
                "command duration",
                "installed on first peer",
                "on half of the peers",
                "on last peer");
        // Give the managers CPU priority, because in production they have dedicated hosts.
        cluster.managers().forEach(manager -> manager.setCpuWeight(PEERS));
        cluster.addPeers(PEERS);
        cluster.runCliJson("node", "approve", "p1");
        cluster.awaitMesh().requireComplete();
        cluster.peers().forEach(peer -> {
            List<String> monitor = List.of("stdbuf", "-oL", "nft", "monitor", "rules");
            var unused = peer.host().spawn(Map.of(), monitorLog(peer), monitor);
        });
    }

    private static Path monitorLog(NodeDriver peer) {
        return peer.host().disk().resolve("nft.log");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1, 1, 1, 1, 100})
    void policyReachesAllPeersPromptly(int ruleCount) {
        port++;
        String policy = IntStream.range(0, ruleCount)
                .mapToObj(rule -> "{from: [\"node:p1\"], to: [\"*\"], ports: [tcp/%d]}".formatted(port + 100 * rule))
                .collect(Collectors.joining(", ", "rules: [", "]"));
        Path file = TestFileUtils.write(network.directory().resolve("policy.yaml"), policy);
        Instant start = Instant.now();
        Duration commandTime =
                Durations.measure(() -> cluster.runCliJson("policy", "set", "--no-wait", file.toString()));
        List<Duration> times = cluster.peers().stream()
                .map(peer -> Duration.between(start, awaitPolicyInstalled(peer)))
                .sorted()
                .toList();
        table.addRow(PEERS, ruleCount, commandTime, times.get(0), times.get(PEERS / 2), times.get(PEERS - 1));
        checkLatency("policy of " + ruleCount + " rules reaches all peers", 20, times.get(PEERS - 1));
    }

    private Instant awaitPolicyInstalled(NodeDriver peer) {
        Await.until(
                peer + " to install the policy",
                () -> TestFileUtils.read(monitorLog(peer), 0).contains(" " + port));
        return Instant.ofEpochMilli(monitorLog(peer).toFile().lastModified());
    }
}
