package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests nodes that have enough active peers to rely on WireGuard's counters instead of checks. */
@Tag("connections")
final class BusyNodeFailoverTest extends NamespaceTestBase {
    private static final String PAIR_RULE =
            "table inet lab-pair { chain c { type filter hook forward priority 0; ip saddr %s ip daddr %s %s; }; }";

    private static final String OWN_FIREWALL =
            "table inet lab-own { chain c { type filter hook output priority -400; ip daddr %s drop; }; }";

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
        List<Process> traffic = List.of(keepPinging(a, peers), keepPinging(b, peers));

        awaitChecksPaused(a, b);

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

    /** The receiver only replies to the sender, so the counters of both ends stand still. */
    @Test
    void failsOverWhenTheSendersOwnFirewallDropsThePath() {
        NodeDriver sender = peers.get(4);
        NodeDriver receiver = peers.get(5);
        List<NodeDriver> others = peers.stream()
                .filter(peer -> peer != sender && peer != receiver)
                .toList();
        List<Process> traffic = List.of(keepPinging(sender, others), keepPinging(receiver, others));
        try (ContinuousPing pings = sender.startPing(receiver.v4(), Duration.ofSeconds(1))) {
            awaitChecksPaused(sender, receiver);
            sender.host().nft(OWN_FIREWALL.formatted(receiver.address()));
            pings.awaitReplies(3);
            Duration outage = pings.stop().longestOutage();
            assertTrue(outage.compareTo(Duration.ofSeconds(6)) <= 0, "the outage lasted " + outage);
        } finally {
            traffic.forEach(Process::destroy);
        }
    }

    private static Process keepPinging(NodeDriver node, List<NodeDriver> targets) {
        List<Address> addresses = targets.stream().map(NodeDriver::v4).toList();
        return node.host()
                .spawn(
                        Map.of(),
                        Path.of(node.host().newTempPath()),
                        ExternalCommandRunner.args("fping", "-l", "-p500", addresses));
    }

    private void awaitChecksPaused(NodeDriver from, NodeDriver to) {
        network.backbone()
                .nft(PAIR_RULE.formatted(
                        from.address(), to.address(), "meta l4proto udp @th,128,64 0xffffffffffffffff counter"));
        await("a direct path", () -> from.isDirect(to) && to.isDirect(from));
        await("the checks to pause", () -> {
            long before = network.backbone().countedPackets("lab-pair");
            return !Await.poll(Duration.ofSeconds(6), () -> network.backbone().countedPackets("lab-pair") != before);
        });
    }
}
