package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.PingStats;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that a pair that can use neither a direct path nor a relay stays connected through a hub. */
@Tag("nat")
final class HubFallbackTest extends NamespaceTestBase {
    private static final Duration PING_INTERVAL = Duration.ofMillis(20);

    private final FabricNode peer;
    private final FabricNode staticPeer;

    HubFallbackTest() {
        super(1, "scenario", "result");
        network.backbone().nft(BLOCK_DIRECT_PATHS);
        peer = addPeer("peer");
        staticPeer = cluster.addPeer(withoutNft(addHost("no-nft")));
        await("the pair to fall back to the hub", () -> peer.host().reaches(staticPeer.v4()));
    }

    @Test
    void keyRotationsLoseNoPacket() {
        assertLossless("both peers rotate their keys", () -> {
            cluster.rotateKeys(peer);
            cluster.rotateKeys(staticPeer);
        });
    }

    @Test
    void agentRestartsLoseNoPacket() {
        assertLossless("both agents restart", () -> {
            for (FabricNode node : List.of(staticPeer, peer)) {
                node.kill();
                node.restart();
                change("dns", "add", "restarted-" + node, "CNAME", "m1");
            }
        });
    }

    private void assertLossless(String scenario, Runnable action) {
        PingStats stats = peer.startPing(staticPeer.v4(), PING_INTERVAL).measureDuring(action);

        table.addRow(scenario, stats);
        assertEquals(0, stats.lost());
        assertTrue(
                peer.allowedIps(cluster.manager()).contains(staticPeer.v4().toPrefix()), "the pair must use the hub");
    }
}
