package io.wgfabric.scale.devices;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that running agents release a removed pool, so that another WireGuard server can use it again. */
@Tag("routes")
final class PoolRemovalRoutingTest extends NamespaceTestBase {
    private static final String POOL = "10.8.0.0/24";

    PoolRemovalRoutingTest() {
        super(1, "removed pool", "routes dropped after");
    }

    @Test
    void agentsDropThePoolAndHubKeepsForwarding() {
        NodeDriver manager = cluster.manager();
        NodeDriver hub = addPeer("hub");
        manager.runCli("ipam", "add-pool", POOL);
        await("routes to the pool", () -> usesPool(manager) && usesPool(hub));
        hub.runCli("peer", "advertise-routes", "hub");
        manager.runCli("node", "hub", hub.name());
        manager.runCli("device", "gateways", hub.name());

        manager.runCli("ipam", "remove-pool", POOL);

        table.addRow(POOL, await("the routes to disappear", () -> !usesPool(manager) && !usesPool(hub)));
        NamespaceTestHost laptop = addHost("laptop");
        wgQuickUp(laptop, addDevice(laptop, "office.conf"));
        laptop.awaitPing(manager.v4());
    }

    private static boolean usesPool(NodeDriver node) {
        return node.runChecked("sh", "-ec", "ip route show table all; ip rule; nft list ruleset")
                .out()
                .contains("10.8.0.");
    }
}
