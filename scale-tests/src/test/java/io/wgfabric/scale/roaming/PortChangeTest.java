package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code fabric peer set-port} on a manager and on a peer behind a NAT. */
@Tag("connections")
final class PortChangeTest extends NamespaceTestBase {
    PortChangeTest() {
        super(1, "port changed on", "longest outage");
    }

    @Test
    void tunnelsFollowPortChangesThatSurviveRestarts() {
        NodeDriver manager = cluster.manager();
        NodeDriver peer = cluster.addPeer(addHostBehindNat("a", NatRouter.Mapping.INDEPENDENT));
        String key = peer.publicKey();

        changePortUnderTraffic(peer, manager, 51_900);
        changePortUnderTraffic(manager, peer, 51_910);
        assertEquals(key, peer.publicKey());

        manager.kill();
        peer.kill();
        assertTrue(
                peer.runCli("peer", "set-port", 51_920, "--spare-port", 51_930).contains("from its next start"));
        manager.restart();
        peer.restart();
        await("the peer to use its stored port", () -> listenPort(peer) == 51_920);
        awaitDirect(manager, peer);
        cluster.rotateKeys(peer);
        awaitDirect(manager, peer);
        assertEquals(51_910, listenPort(manager));

        peer.runCli("peer", "leave", "--yes");
        manager.kill();
        manager.runCli("server", "erase", "--yes");
        assertFalse(rules(peer).contains("goto"), rules(peer));
        assertFalse(rules(manager).contains("goto"), rules(manager));
    }

    private void changePortUnderTraffic(NodeDriver node, NodeDriver other, int port) {
        ContinuousPing pings = other.startPing(node.v4(), Duration.ofMillis(50));
        awaitDirect(other, node);

        node.runCli("peer", "set-port", port);

        assertEquals(port, listenPort(node));
        await(
                "a direct path to the new port",
                () -> other.run("wg", "show", NodeDriver.INTERFACE, "endpoints")
                        .out()
                        .contains(":" + port));
        pings.awaitReplies(60);
        table.addRow(node, pings.stop().longestOutage());
        assertFalse(rules(node).contains("51820"), rules(node));
        String firewall = node.runChecked("nft", "list", "ruleset").out();
        assertFalse(firewall.contains("51820"), firewall);
        // The ports that the node itself holds are no conflict.
        node.runCli("peer", "set-port", port);
    }

    private static void awaitDirect(NodeDriver from, NodeDriver to) {
        await("a direct path", () -> from.reaches(to.v4()) && from.isDirect(to));
    }

    static int listenPort(NodeDriver node) {
        return Integer.parseInt(node.runChecked("wg", "show", NodeDriver.INTERFACE, "listen-port")
                .out()
                .strip());
    }

    private static String rules(NodeDriver node) {
        return node.runChecked("ip", "rule").out();
    }
}
