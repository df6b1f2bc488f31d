package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failover from a direct path to a relay and back. A firewall on one of the two peers blocks the direct path. */
@Tag("connections")
final class DirectPathFailoverTest extends NamespaceTestBase {
    /** The number of failovers. {@code -Ddirect.rounds=20} produces the figure in docs/concepts/performance.md. */
    private static final int ROUNDS = Integer.getInteger("direct.rounds", 4);

    private static final Duration PING_INTERVAL = Duration.ofMillis(50);

    /** The nftables ruleset that blocks the direct WireGuard path, including established flows. */
    private static final String DROP_RULES = """
            table inet lab-between {
              chain cut {
                type filter hook %s priority -400;
                ip %s %s udp dport { 51820, 51821 } drop
              }
            }
            """;

    private final NodeDriver a = addPeer("a");
    private final NodeDriver b = addPeer("b");

    DirectPathFailoverTest() {
        super(2, "blocked at", "outage", "direct path restored after", "pings during switchback");
        installCleartextCounter(network.backbone(), a);
    }

    @Test
    void activePairFailsOverToRelayWithinSeconds() {
        List<Duration> outages = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            NodeDriver blockingNode = round % 2 == 0 ? a : b;
            boolean incoming = round / 2 % 2 == 0;
            ContinuousPing failoverPings = a.startPing(b.v4(), PING_INTERVAL);
            failoverPings.awaitReplies(10);
            awaitDirect();
            blockDirectPath(blockingNode, incoming);
            failoverPings.awaitReplies(10);
            ContinuousPing recoveryPings = a.startPing(b.v4(), PING_INTERVAL);
            outages.add(failoverPings.stop().longestOutage());
            Duration recoveryTime = unblockDirectPath(blockingNode);
            recoveryPings.awaitReplies(30);
            PingStats stats = recoveryPings.stop();
            table.addRow(
                    blockingNode + (incoming ? ", incoming" : ", outgoing"), outages.get(round), recoveryTime, stats);
            assertEquals(0, stats.lost(), "packets lost while switching back");
        }
        checkLatency("failover to a relay, median", 3, Durations.median(outages));
        checkLatency("failover to a relay, worst", 5, Durations.max(outages));
        assertEquals(0, network.backbone().countedPackets(CLEARTEXT_TABLE));
    }

    @Test
    void firstPacketIsRelayedIfDirectPathDiedWhileIdle() {
        a.machine().awaitPing(b.v4());
        awaitDirect();
        await("the pair to go idle", () -> !a.isDirect(b) && !b.isDirect(a));
        blockDirectPath(b, true);

        assertTrue(a.run("ping", "-c1", "-W20", b.v4().toString()).ok());

        assertEquals(
                0, a.startPing(b.v4()).measureDuring(() -> unblockDirectPath(b)).lost());
    }

    private void blockDirectPath(NodeDriver blockingNode, boolean incoming) {
        String hook = incoming ? "prerouting" : "output";
        NodeDriver other = blockingNode == a ? b : a;
        blockingNode.host().nft(DROP_RULES.formatted(hook, incoming ? "saddr" : "daddr", other.address()));
        await("both peers to abandon the blocked direct path", () -> !a.isDirect(b) && !b.isDirect(a));
    }

    private Duration unblockDirectPath(NodeDriver blockingNode) {
        blockingNode.host().nft("delete table inet lab-between");
        return awaitDirect();
    }

    private Duration awaitDirect() {
        return await("both peers to use the direct path", () -> a.isDirect(b) && b.isDirect(a));
    }
}
