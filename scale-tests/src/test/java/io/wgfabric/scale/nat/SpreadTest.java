package io.wgfabric.scale.nat;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.machine.Parallel;
import io.wgfabric.simulation.machine.Times;
import io.wgfabric.simulation.machine.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new access policy reaches many peers of one mesh. Each peer needs some 120 MiB. */
final class SpreadTest extends LabTest {
    /** {@code -Dspread.peers=100} runs it at full size. */
    private static final int PEERS = Integer.getInteger("spread.peers", 10);

    private int port = 20_000;

    SpreadTest() {
        super(
                FabricCluster.of(3, PEERS).routed().start(),
                "peers",
                "rules",
                "the command takes",
                "the last peer has them in its kernel after");
        fabric.awaitMesh().require();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1, 1, 1, 100})
    void allPeersKeepToItSoon(int rules) {
        port++;
        String policy = IntStream.range(0, rules)
                .mapToObj(rule -> "{from: [\"node:p1\"], to: [\"*\"], ports: [tcp/%d]}".formatted(port + 100 * rule))
                .collect(Collectors.joining(", ", "rules: [", "]"));
        Path file = Trees.write(network.folder().resolve("policy.yaml"), policy);
        long start = System.nanoTime();
        Duration command = Times.of(() -> fabric.ask("policy", "set", file.toString()));
        Parallel.map(
                fabric.peers(),
                peer -> await(
                        peer + " keeps to it",
                        () -> peer.run("nft", "list", "table", "inet", "wgfabric_wgf0")
                                .out()
                                .contains(" " + port)));
        table.row(PEERS, rules, command, Times.since(start));
        assertAtMost(20, Times.since(start));
    }
}
