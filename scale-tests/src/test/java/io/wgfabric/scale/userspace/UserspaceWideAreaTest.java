package io.wgfabric.scale.userspace;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.support.WideAreaPair;
import io.wgfabric.simulation.internal.netns.DelayLine;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the choice of paths between two userspace peers on a link with delay. */
@Tag("userspace")
final class UserspaceWideAreaTest extends UserspaceTestBase {
    private static final Duration INTERVAL = Duration.ofMillis(10);

    private final NamespaceTestHost first = addHost("app1");
    private final NamespaceTestHost second = addHost("app2");
    private final DelayLine uplink = network.addDelay(first, WideAreaPair.UPLINK_DELAY.multipliedBy(2));
    private final DelayLine lan = network.addLink(first, second, Prefix.parse("192.168.7.0/24"), Duration.ofMillis(1))
            .setMtu(0);
    private final NodePair nodes = new NodePair(addUserspacePeer(first), addUserspacePeer(second));
    private final WideAreaPair pair = new WideAreaPair(network, nodes.first(), nodes.second());

    @Test
    @Order(1)
    void fitsPacketsToDirectPath() {
        uplink.setMtu(1_400);
        pair.assertLargePacketsPass();
        awaitPath(nodes, PathPhase.DIRECT);
    }

    @Test
    @Order(2)
    void fitsPacketsToRelayWhileFirewallDropsWireGuard() {
        uplink.setMtu(1_280);
        network.backbone().nft(WideAreaPair.DROP_WIREGUARD.formatted("1-4"));
        pair.assertLargePacketsPass();
        awaitPath(nodes, PathPhase.RELAYED);
    }

    @Test
    @Order(3)
    void returnsToLan() {
        network.backbone().nft("flush ruleset");
        assertLossless("relay, uplink, LAN", List.of(nodes), INTERVAL, () -> {
            await("the pair to use its uplinks", pair::usesUplinks);
            awaitPath(nodes, PathPhase.DIRECT);
            table.addRow("back on the LAN", pair.restore(lan));
        });
    }
}
