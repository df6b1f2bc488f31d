package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failover while CPU-bound processes compete with the agents. */
@Tag("connections")
final class SaturatedHostFailoverTest extends NamespaceTestBase {
    private static final int PROCESSES_PER_CPU = 4;

    /** Ends by itself, in case the test's JVM is killed. */
    private static final List<String> BUSY_LOOP = List.of("bash", "-c", "while ((SECONDS < 180)); do :; done");

    private static final String DROP_RULE =
            "table inet lab-pair { chain c { type filter hook forward priority 0; ip saddr %s ip daddr %s drop; }; }";

    private static final Duration MAX_OUTAGE = Duration.ofSeconds(6);

    SaturatedHostFailoverTest() {
        super(1, "path blocked", "outage");
    }

    @Test
    void failsOverWithinSecondsRightAfterTheJoinAndLater() {
        NamespaceTestHost host = addHost("load");
        List<Process> load = Stream.generate(() -> host.spawn(Map.of(), Path.of(host.newTempPath()), BUSY_LOOP))
                .limit((long) PROCESSES_PER_CPU * Runtime.getRuntime().availableProcessors())
                .toList();
        try {
            List<NodeDriver> peers = cluster.addPeers(2);
            assertFailsOver("right after the join", peers.get(0), peers.get(1));
            assertFailsOver("later", peers.get(1), peers.get(0));
        } finally {
            load.forEach(Process::destroy);
        }
    }

    private void assertFailsOver(String when, NodeDriver from, NodeDriver to) {
        try (ContinuousPing pings = from.startPing(to.v4(), Duration.ofSeconds(1))) {
            pings.awaitReplies(1);
            await("a direct path", () -> from.isDirect(to) && to.isDirect(from));
            network.backbone().nft(DROP_RULE.formatted(from.address(), to.address()));
            pings.awaitReplies(3);
            Duration outage = pings.stop().longestOutage();
            table.addRow(when, outage);
            assertTrue(outage.compareTo(MAX_OUTAGE) <= 0, "the outage " + when + " lasted " + outage);
        }
        network.backbone().nft("delete table inet lab-pair");
    }
}
