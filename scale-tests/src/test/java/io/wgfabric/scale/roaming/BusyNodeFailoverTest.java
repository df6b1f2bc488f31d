package io.wgfabric.scale.roaming;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests nodes that have enough active peers to rely on WireGuard's counters instead of checks. */
@Tag("connections")
final class BusyNodeFailoverTest extends NamespaceTestBase {
    private static final String PAIR_RULE =
            "table inet lab-pair { chain c { type filter hook forward priority 0; ip saddr %s ip daddr %s %s; }; }";

    /** A pause in the traffic that stops the samples, but leaves the pairs active. */
    private static final Duration PAUSE = Duration.ofSeconds(3);

    private final List<NodeDriver> peers = cluster.addPeers(7);
    private final NodeDriver a = peers.get(0);
    private final NodeDriver b = peers.get(1);

    BusyNodeFailoverTest() {
        super(1);
    }

    @Test
    void failsOverWithoutRoutineChecksAndThenGoesIdle() {
        List<Address> addresses = peers.stream().map(NodeDriver::v4).toList();
        List<Process> traffic = Stream.of(a, b)
                .map(node -> node.host()
                        .spawn(
                                Map.of(),
                                Path.of(node.host().newTempPath()),
                                ExternalCommandRunner.args("fping", "-l", "-p500", addresses)))
                .toList();

        network.backbone()
                .nft(PAIR_RULE.formatted(
                        a.address(), b.address(), "meta l4proto udp @th,128,64 0xffffffffffffffff counter"));
        await("a direct path", () -> a.isDirect(b) && b.isDirect(a));
        await("the checks to pause", () -> {
            long before = network.backbone().countedPackets("lab-pair");
            return !Await.poll(Duration.ofSeconds(6), () -> network.backbone().countedPackets("lab-pair") != before);
        });

        PingStats stats = a.startPing(b.v4())
                .measureDuring(() -> network.backbone().nft(PAIR_RULE.formatted(a.address(), b.address(), "drop")));
        checkLatency("failover of a busy node", 3, stats.longestOutage());

        traffic.forEach(Process::destroy);
        await(
                "all pairs to go idle",
                () -> a.activeConnections().isEmpty() && b.activeConnections().isEmpty());
    }

    @Test
    void failsOverWhenTrafficResumesOnAPathThatFailedInAPause() {
        NodeDriver sender = peers.get(2);
        NodeDriver receiver = peers.get(3);
        Address[] addresses = peers.stream().map(NodeDriver::v4).toArray(Address[]::new);
        await(
                "a direct path",
                () -> sender.reaches(addresses) && receiver.reaches(addresses) && sender.isDirect(receiver));
        network.backbone().nft(PAIR_RULE.formatted(sender.address(), receiver.address(), "drop"));
        Await.sleep(PAUSE);

        checkLatency("failover after a pause", 3, sender.machine().awaitPing(receiver.v4()));
    }
}
