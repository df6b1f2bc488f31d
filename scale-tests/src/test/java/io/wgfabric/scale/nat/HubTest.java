package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.Shell;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three managers are the hubs of two spokes, and behind one of these is a printer. */
@Tag("routing")
final class HubTest extends LabTest {
    private final FabricNode spoke = peer("s1");
    private final FabricNode router = peer("s2");
    private final Address printer = behind(router, "10.3.1.2");

    HubTest() {
        super(3, "story", "measured");
        become("hub");
    }

    private void become(String topology) {
        fabric.runCliJson("mesh", "set", "--topology", topology);
        boolean direct = topology.equals("mesh");
        await(
                "a topology of " + topology,
                () -> spoke.isDirect(router) == direct
                        && router.isDirect(spoke) == direct
                        && spoke.reaches(router.v4()));
    }

    /** Counts echo requests between the spokes: IPv4 one way, IPv6 the other. */
    private PingStats during(String story, Runnable event) {
        PingStats count =
                spoke.startPing(router.v4()).and(router.startPing(spoke.v6())).measureDuring(event);
        table.row(story, count);
        return count;
    }

    /** Returns the hub that has the pools at the spoke. */
    private Optional<FabricNode> hub() {
        return fabric.managers().stream()
                .filter(hub -> spoke.allowedIps(hub).stream().anyMatch(prefix -> prefix.contains(router.v4())))
                .findFirst();
    }

    @Order(1)
    @Test
    void spokesTalkThroughAHub() {
        assertEquals(
                0,
                during("nothing happens", () -> Await.sleep(Duration.ofSeconds(3)))
                        .lost());
    }

    @Order(2)
    @Test
    void aNetworkBehindASpokeIsReachedThroughTheHubOnceItIsApproved() {
        router.runCli("peer", "offer", "10.3.1.0/24");
        assertFalse(spoke.reaches(printer));
        approve(router, "10.3.1.0/24");
        table.row("a network behind a spoke is approved", spoke.machine().awaitPing(printer));
        assertEquals(
                0,
                spoke.startPing(printer)
                        .measureDuring(() -> fabric.rotateKeys(router))
                        .lost());
    }

    @Order(3)
    @Test
    void aSpokeDoesNotReachOnItsOwnAccountWhatNobodyApproved() {
        FabricNode hub = fabric.manager();
        Address secret = network.addBehind(hub.host(), "secret", "10.4.1.2").address();
        String allowed = String.join(",", Shell.args(spoke.allowedIps(hub), secret));
        during("a network that is not approved", () -> {
            spoke.host()
                    .sh(
                            "ip route replace $1 dev wgf0; wg set wgf0 peer $2 allowed-ips $3",
                            secret,
                            hub.publicKey(),
                            allowed);
            assertFalse(spoke.reaches(secret));
        });
    }

    @Order(4)
    @Test
    void keysRotateWithoutALoss() {
        assertEquals(
                0,
                during("a spoke's keys rotate", () -> fabric.rotateKeys(spoke)).lost());
        assertEquals(
                0,
                during("the hub's keys rotate", () -> fabric.rotateKeys(hub().orElseThrow()))
                        .lost());
    }

    @Order(5)
    @Test
    void anotherHubTakesOver_andTheFirstOneCarriesAgainWhenItIsBack() {
        FabricNode first = hub().orElseThrow();
        // Three echo requests are lost and nothing is heard for 8 s; then both ends move.
        latencyTarget(
                "hub failover",
                20,
                during("the hub's cable is pulled", first::disconnect).longestOutage());
        during("it is plugged in again", () -> {
            first.reconnect();
            await("it carries again", () -> hub().equals(Optional.of(first)));
        });
    }

    @Order(6)
    @Test
    void theTopologyChangesWhileItRuns() {
        latencyTarget(
                "switch from hub to mesh",
                2,
                during("hub becomes mesh", () -> become("mesh")).longestOutage());
        latencyTarget(
                "switch from mesh to hub",
                2,
                during("mesh becomes hub", () -> become("hub")).longestOutage());
    }

    @Order(7)
    @Test
    void aQuarantinedSpokeReachesNobody() {
        Set<Address> all = new HashSet<>(spoke.overlayAddresses());
        fabric.managers().forEach(hub -> all.add(hub.v4()));
        fabric.runCliJson("node", "quarantine", router.name(), "--reason", "odd traffic");
        table.row(
                "a spoke is quarantined",
                await("it is cut off", () -> router.unreachable(all).equals(all) && !spoke.reaches(printer)));
        fabric.runCliJson("node", "release", router.name());
        spoke.machine().awaitPing(router.v4());
    }
}
