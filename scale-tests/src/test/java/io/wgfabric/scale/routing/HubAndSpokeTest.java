package io.wgfabric.scale.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the hub-and-spoke topology. Three managers are the hubs. One of the two spokes is a subnet router. */
@Tag("routes")
final class HubAndSpokeTest extends NamespaceTestBase {
    private final NodeDriver spoke = addPeer("s1");
    private final NodeDriver router = addPeer("s2");
    private final Address printer = addHostBehind(router, "10.3.1.2");

    HubAndSpokeTest() {
        super(3, "scenario", "result");
        switchTopology("hub");
    }

    private void switchTopology(String topology) {
        cluster.runCliJson("mesh", "set", "--topology", topology);
        boolean direct = topology.equals("mesh");
        await(
                "the " + topology + " topology to take effect",
                () -> spoke.allowedIps(router).isEmpty() != direct
                        && router.allowedIps(spoke).isEmpty() != direct
                        && spoke.reaches(router.v4())
                        && router.reaches(spoke.v6()));
    }

    /** Measures pings between the spokes while an action runs. One direction uses IPv4, the other IPv6. */
    private PingStats pingDuring(String scenario, Runnable event) {
        PingStats stats =
                spoke.startPing(router.v4()).and(router.startPing(spoke.v6())).measureDuring(event);
        table.addRow(scenario, stats);
        return stats;
    }

    /** Returns the hub that currently carries the spoke's overlay traffic. */
    private Optional<NodeDriver> activeHub() {
        return cluster.managers().stream()
                .filter(hub -> spoke.allowedIps(hub).stream().anyMatch(prefix -> prefix.contains(router.v4())))
                .findFirst();
    }

    @Order(1)
    @Test
    void spokesCommunicateThroughHub() {
        PingStats stats = pingDuring("steady state", () -> Await.sleep(Duration.ofSeconds(3)));
        assertEquals(0, stats.lost());
    }

    @Order(2)
    @Test
    void approvedSpokeSubnetIsReachableThroughHub() {
        router.runCli("peer", "advertise-routes", "10.3.1.0/24");
        assertFalse(spoke.reaches(printer));
        approveRoutes(router, "10.3.1.0/24");
        table.addRow("spoke subnet route approved", spoke.machine().awaitPing(printer));
        PingStats stats = spoke.startPing(printer).measureDuring(() -> cluster.rotateKeys(router));
        assertEquals(0, stats.lost());
    }

    @Order(3)
    @Test
    void spokeCannotAddRouteToUnapprovedSubnet() {
        NodeDriver hub = cluster.manager();
        Address unapprovedHost =
                network.addBehind(hub.host(), "secret", "10.4.1.2").address();
        String allowed = String.join(",", ExternalCommandRunner.args(spoke.allowedIps(hub), unapprovedHost));
        pingDuring("route to an unapproved subnet", () -> {
            String script = "ip route replace $1 dev wgf0; wg set wgf0 peer $2 allowed-ips $3";
            spoke.host().sh(script, unapprovedHost, hub.publicKey(), allowed);
            assertFalse(spoke.reaches(unapprovedHost));
        });
    }

    @Order(4)
    @Test
    void keyRotationLosesNoPackets() {
        PingStats spokeRotation = pingDuring("spoke key rotation", () -> cluster.rotateKeys(spoke));
        assertEquals(0, spokeRotation.lost());
        PingStats hubRotation = pingDuring(
                "hub key rotation", () -> cluster.rotateKeys(activeHub().orElseThrow()));
        assertEquals(0, hubRotation.lost());
    }

    @Order(5)
    @Test
    void failsOverToAnotherHubAndBack() {
        NodeDriver primaryHub = activeHub().orElseThrow();
        // Both ends switch hubs after three lost checks and three lost echo requests.
        PingStats failover = pingDuring("hub disconnected", primaryHub::disconnect);
        checkLatency("hub failover", 20, failover.longestOutage());
        pingDuring("hub reconnected", () -> {
            primaryHub.reconnect();
            await(
                    "the spoke to fail back to the original hub",
                    () -> activeHub().equals(Optional.of(primaryHub)));
        });
    }

    @Order(6)
    @Test
    void switchesTopologyUnderTraffic() {
        PingStats toMesh = pingDuring("switch from hub to mesh", () -> switchTopology("mesh"));
        checkLatency("switch from hub to mesh", 2, toMesh.longestOutage());
        PingStats toHub = pingDuring("switch from mesh to hub", () -> switchTopology("hub"));
        checkLatency("switch from mesh to hub", 2, toHub.longestOutage());
    }

    @Order(7)
    @Test
    void quarantinedSpokeIsIsolated() {
        Set<Address> addresses = new HashSet<>(spoke.overlayAddresses());
        cluster.managers().forEach(hub -> addresses.add(hub.v4()));
        cluster.runCliJson("node", "quarantine", "--no-wait", router.name(), "--reason", "suspicious traffic");
        table.addRow(
                "spoke quarantined",
                await(
                        "the quarantined spoke to be isolated",
                        () -> router.unreachable(addresses).equals(addresses) && !spoke.reaches(printer)));
        cluster.runCliJson("node", "release", router.name());
        spoke.machine().awaitPing(router.v4());
    }
}
