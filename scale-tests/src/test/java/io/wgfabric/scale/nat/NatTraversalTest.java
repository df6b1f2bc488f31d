package io.wgfabric.scale.nat;

import static io.wgfabric.simulation.internal.netns.NatRouter.Mapping.DEPENDENT;
import static io.wgfabric.simulation.internal.netns.NatRouter.Mapping.INDEPENDENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import io.wgfabric.simulation.internal.netns.NatRouter.Mapping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies that two peers behind different kinds of NAT connect directly or through a relay. Each test uses a new pair
 * of peers.
 */
@Tag("nat")
final class NatTraversalTest extends NamespaceTestBase {
    private static final int MAX_OUTAGE_SECONDS = 5;

    /** The name of the only scenario in which the two peers never get a direct path. */
    private static final String RELAYED_SCENARIO = "both symmetric";

    /** Exceeds the longest interval at which a relayed pair tries the direct path. */
    private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(12);

    /**
     * Exceeds the time in which the agents notice a failed path. Until then, WireGuard still has a direct endpoint, although
     * the pair may yet move to a relay and back.
     */
    private static final Duration SETTLING_PERIOD = Duration.ofSeconds(5);

    private final List<NatRouter> nats = new ArrayList<>();
    private int siteCount;

    NatTraversalTest() {
        super(2, "scenario", "first reply", "direct", "pings");
    }

    /** Adds a host behind a new NAT router, or with a public address if {@code mapping} is null. */
    private NamespaceTestHost addSite(@Nullable Mapping mapping) {
        NamespaceTestHost publicHost = addHost("r" + ++siteCount);
        if (mapping == null) {
            return publicHost;
        }
        nats.add(NatRouter.enable(publicHost, mapping, 51_820));
        return network.addBehind(publicHost, "n" + siteCount, "10.1." + siteCount + ".2");
    }

    /** Measures packet loss between two new peers while {@code event} runs. The second peer pings the first. */
    private PingStats connectPair(String scenario, NamespaceTestHost first, NamespaceTestHost second, Runnable event) {
        NodeDriver firstPeer = cluster.addPeer(first);
        NodeDriver secondPeer = cluster.addPeer(second);
        Duration firstReplyTime = second.awaitPing(firstPeer.v4());
        PingStats stats = secondPeer.startPing(firstPeer.v4()).measureDuring(event);
        table.addRow(scenario, firstReplyTime, isDirect(), stats);
        assertEquals(!scenario.equals(RELAYED_SCENARIO), isDirect(), "whether the pair ends up on a direct path");
        return stats;
    }

    private boolean isDirect() {
        List<NodeDriver> pair = cluster.peers();
        return pair.get(0).isDirect(pair.get(1)) && pair.get(1).isDirect(pair.get(0));
    }

    private void awaitDirect() {
        await("both peers to use a direct path", this::isDirect);
    }

    /**
     * Returns an action that disrupts the direct path between two peers. The action then waits for the path to recover.
     */
    private Runnable disruptDirectPath(Runnable disruption) {
        return () -> {
            awaitDirect();
            disruption.run();
            List<NodeDriver> pair = cluster.peers();
            pair.get(1).machine().awaitPing(pair.get(0).v4());
            await("both peers to stay on a direct path", () -> !Await.poll(SETTLING_PERIOD, () -> !isDirect()));
        };
    }

    @AfterEach
    void removePeers() {
        cluster.peers().forEach(cluster::remove);
        nats.clear();
    }

    @Test
    @Tag("smoke")
    void connectsDirectlyThroughTwoNats() {
        PingStats stats =
                connectPair("both behind NATs", addSite(INDEPENDENT), addSite(INDEPENDENT), this::awaitDirect);
        assertEquals(0, stats.lost());
    }

    @Test
    @Tag("smoke")
    void relaysBetweenSymmetricNatsWithoutLoss() {
        Runnable assertStaysRelayed = () -> assertFalse(Await.poll(OBSERVATION_PERIOD, this::isDirect));
        PingStats stats = connectPair(RELAYED_SCENARIO, addSite(DEPENDENT), addSite(DEPENDENT), assertStaysRelayed);
        assertEquals(0, stats.lost());
    }

    @Test
    void recoversFromNatReboot() {
        Runnable reboot = disruptDirectPath(() -> nats.get(1).reboot(INDEPENDENT));
        PingStats stats = connectPair("NAT reboot", addSite(INDEPENDENT), addSite(INDEPENDENT), reboot);
        checkLatency("NAT reboot", MAX_OUTAGE_SECONDS, stats.longestOutage());
    }

    @Test
    void recoversFromAddressChange() {
        NamespaceTestHost roamingHost = addSite(null);
        Runnable move = disruptDirectPath(() -> network.changeAddress(roamingHost, Address.parse("203.0.113.1")));
        PingStats stats = connectPair("address change", addSite(null), roamingHost, move);
        checkLatency("address change", MAX_OUTAGE_SECONDS, stats.longestOutage());
    }

    @Test
    void switchesToDirectPathWhenAvailable() {
        Runnable change = () -> {
            assertFalse(Await.poll(OBSERVATION_PERIOD, this::isDirect));
            nats.forEach(nat -> nat.reboot(INDEPENDENT));
            awaitDirect();
        };
        PingStats stats = connectPair("NATs stop being symmetric", addSite(DEPENDENT), addSite(DEPENDENT), change);
        checkLatency("switch after the NAT type changes", MAX_OUTAGE_SECONDS, stats.longestOutage());
    }

    @Test
    void bypassesSymmetricNatsOverIpv6() {
        NamespaceTestHost first = addSite(DEPENDENT);
        NamespaceTestHost second = addSite(DEPENDENT);
        network.addAddress(first, Address.parse("2001:db8:1::" + siteCount));
        network.addAddress(second, Address.parse("2001:db8:2::" + siteCount));
        PingStats stats = connectPair("symmetric, with IPv6", first, second, this::awaitDirect);
        assertEquals(0, stats.lost());
    }

    @Test
    void subnetIsReachableOnlyWhileApproved() {
        NodeDriver router = addPeer("router");
        NodeDriver client = addPeer("other");
        Address printer = addHostBehind(router, "10.3.1.2");
        advertiseAndApprove(router, "10.3.1.0/24");
        Duration firstReplyTime = client.machine().awaitPing(printer);
        PingStats stats = client.startPing(printer).measureDuring(() -> cluster.rotateKeys(router));
        table.addRow("subnet route during key rotation", firstReplyTime, isDirect(), stats);
        assertEquals(0, stats.lost());
        approveRoutes(router, "none");
        await("the subnet to become unreachable", () -> !client.reaches(printer));
    }
}
