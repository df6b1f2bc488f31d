package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.ContinuousPing;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.PingStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failover from a direct path to a relay and back. A firewall on one of the two peers blocks the direct path. */
@Tag("roaming")
final class DirectPathFailoverTest extends NamespaceTestBase {
    /** The number of failovers. {@code -Ddirect.rounds=20} produces the figure in docs/concepts/performance.md. */
    private static final int ROUNDS = Integer.getInteger("direct.rounds", 4);

    private static final Duration PING_INTERVAL = Duration.ofMillis(50);

    /**
     * The number of ping replies to wait for before a test starts. An idle agent needs that long to notice the traffic,
     * because it checks only every 5 s. An idle agent checks only every 5 s.
     */
    private static final int WARM_UP_REPLIES = 110;

    /** The nftables ruleset that blocks the direct WireGuard path, including established flows. */
    private static final String DROP_RULES = """
            table inet lab-between {
              chain cut {
                type filter hook %s priority -400;
                ip %s %s udp dport { 51820, 51821 } drop
              }
            }
            """;

    private final FabricNode a = addPeer("a");
    private final FabricNode b = addPeer("b");

    DirectPathFailoverTest() {
        super(
                2,
                "blocked at",
                "outage (idle: detection time)",
                "direct path restored after",
                "pings during switchback");
        installCleartextCounter(network.backbone(), a);
    }

    @Test
    void activePairFailsOverToRelayWithinSeconds() {
        List<Duration> outages = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode blockingNode = round % 2 == 0 ? a : b;
            boolean incoming = round / 2 % 2 == 0;
            ContinuousPing failoverPings = a.startPing(b.v4(), PING_INTERVAL);
            failoverPings.awaitReplies(WARM_UP_REPLIES);
            blockDirectPath(blockingNode, incoming);
            failoverPings.awaitReplies(10);
            ContinuousPing recoveryPings = a.startPing(b.v4(), PING_INTERVAL);
            outages.add(failoverPings.stop().longestOutage());
            Duration recoveryTime = unblockDirectPath(blockingNode);
            recoveryPings.awaitReplies(30);
            PingStats stats = recoveryPings.stop();
            table.addRow(
                    blockingNode + (incoming ? ", incoming" : ", outgoing"), outages.get(round), recoveryTime, stats);
            assertTrue(stats.lost() <= 1, "switching back may lose only the packet in flight: " + stats);
        }
        checkLatency("failover to a relay, median", 3, Durations.median(outages));
        checkLatency("failover to a relay, worst", 6, Durations.max(outages));
        assertEquals(0, network.backbone().countedPackets(CLEARTEXT_TABLE));
    }

    @Test
    void idlePairDetectsDeadPath() {
        a.machine().awaitPing(b.v4());
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode blockingNode = round % 2 == 0 ? a : b;
            Duration detectionTime = blockDirectPath(blockingNode, true);
            table.addRow(blockingNode + ", idle", detectionTime, unblockDirectPath(blockingNode), "-");
            checkLatency("an idle path is detected as dead", 15, detectionTime);
        }
    }

    private Duration blockDirectPath(FabricNode blockingNode, boolean incoming) {
        String hook = incoming ? "prerouting" : "output";
        FabricNode other = blockingNode == a ? b : a;
        blockingNode.host().nft(DROP_RULES.formatted(hook, incoming ? "saddr" : "daddr", other.address()));
        return await("both peers to abandon the blocked direct path", () -> !a.isDirect(b) && !b.isDirect(a));
    }

    private Duration unblockDirectPath(FabricNode blockingNode) {
        blockingNode.host().nft("delete table inet lab-between");
        return await("both peers to restore the direct path", () -> a.isDirect(b) && b.isDirect(a));
    }
}
