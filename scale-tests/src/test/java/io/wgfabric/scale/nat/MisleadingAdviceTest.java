package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies the advice of {@code fabric doctor} and of the documentation on awkward networks. The manager is behind a port
 * mapping without hairpin NAT, which at first forwards only TCP. Each peer is behind a router that only masquerades.
 */
@Tag("nat")
final class MisleadingAdviceTest extends NamespaceTestBase {
    private static final String MASQUERADE = """
            table ip lab-nat {
                chain out { type nat hook postrouting priority srcnat; oifname "eth0" masquerade; }
                chain in { type nat hook prerouting priority dstnat; }
            }
            """;

    private final Map<String, NamespaceTestHost> routers = new HashMap<>();
    private final NodeDriver manager;
    private final NodeDriver a;
    private final NodeDriver b;

    MisleadingAdviceTest() {
        super(ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty());
        manager = cluster.createNode(NodeRole.MGMT, addSite("m1"));
        router(manager).nft("add chain ip lab-nat input { type filter hook input priority 0; policy drop; }");
        forward(manager, "tcp dport 7443");
        manager.launch(null, "--advertise", router(manager).address().toString());
        manager.awaitReady();
        a = cluster.addPeer(addSite("a"));
        b = cluster.addPeer(addSite("b"));
    }

    /** Adds a host behind a masquerading router of its own. */
    private NamespaceTestHost addSite(String name) {
        NamespaceTestHost router = addHost("r" + name);
        var unused = network.addDelay(router, Duration.ofMillis(5));
        router.nft(MASQUERADE);
        routers.put(name, router);
        return network.addBehind(router, name, "10.1." + routers.size() + ".2");
    }

    private NamespaceTestHost router(NodeDriver node) {
        return Objects.requireNonNull(routers.get(node.name()));
    }

    private void forward(NodeDriver node, String port) {
        router(node).nft("add rule ip lab-nat in iifname eth0 " + port + " dnat to " + node.address());
    }

    /** Asserts that a command finds no failure, and prints the given text. */
    private static void assertAdvice(NodeDriver node, String command, String expected) {
        String output = node.machine()
                .runProgram(ExternalCommandRunner.args(List.of(command.split(" ", -1))))
                .out()
                .replaceAll("\\s+", " ");
        assertTrue(output.contains(expected) && !output.contains("FAILED"), output);
    }

    private static void awaitMtu(NodeDriver node, int mtu) {
        await(
                "MTU " + mtu + " on " + node,
                () -> node.run("ip", "link", "show", NodeDriver.INTERFACE).out().contains(" mtu " + mtu));
    }

    @Test
    @Order(1)
    void handshakeAgeAdvancesOnIdlePeer() {
        await("the peer to go idle", () -> a.activeConnections().isEmpty());
        long handshake = Long.parseLong(a.host()
                .sh("wg show $1 latest-handshakes | cut -f2 | sort -n | tail -1", NodeDriver.INTERFACE)
                .strip());
        LongSupplier age = () -> Instant.now().getEpochSecond() - handshake;
        long idleAge = age.getAsLong();
        await("the last report to get old", () -> age.getAsLong() > idleAge + 45);
        long before = age.getAsLong();
        long reported = cluster.runCliJson("node", "show", "a")
                .at("/traffic/newestHandshakeSeconds")
                .asLong();
        assertTrue(reported >= before - 5 && reported <= age.getAsLong() + 5, reported + " s instead of " + before);
    }

    @Test
    @Order(2)
    void managerWithoutHairpinIsReportedAsRunning() {
        assertAdvice(manager, "doctor", "m1 is running, but this host cannot reach its advertised address");
    }

    @Test
    @Order(3)
    void tcpOnlyLoadBalancerIsBlamedForTheMissingUdpPort() {
        assertAdvice(
                manager,
                "doctor a b",
                "allow UDP between a and the manager at " + router(manager).address() + ":7443; a load balancer");
        assertAdvice(a, "doctor", "must forward that port for UDP");
    }

    @Test
    @Order(4)
    void plainLinuxNatsAreRelayedUntilOneForwardsItsPort() {
        // Checks that both ends send at the same moment would cross, and open both NATs.
        await("the pair to go idle", () -> a.activeConnections().isEmpty());
        forward(manager, "udp dport 7443");
        for (NodeDriver node : List.of(a, b)) {
            await(
                    node + " to publish its public endpoint",
                    () -> cluster.runCliJson("node", "show", node.name())
                            .path("endpoints")
                            .has("reflexive"));
        }
        assertFalse(Await.poll(Duration.ofSeconds(15), () -> a.reaches(b.v4()) && a.isDirect(b)));
        assertAdvice(manager, "doctor a b", "relay on m1 over UDP");
        assertAdvice(manager, "doctor a b", "forward 51820/udp on a or 51820/udp on b through its NAT router");

        forward(b, "udp dport 51820");
        Await.until(
                "the router to forget the idle pair",
                Duration.ofMinutes(1),
                () -> !router(b)
                        .sh("cat /proc/net/nf_conntrack")
                        .contains("src=" + router(a).address() + " "));
        await("a direct path after following the advice", () -> a.reaches(b.v4()) && a.isDirect(b));
    }

    @Test
    @Order(5)
    void mtuSettingReachesTheInterfaces() {
        for (int mtu : List.of(1300, 1420)) {
            cluster.runCliJson("mesh", "set", "--mtu", String.valueOf(mtu));
            cluster.nodes().forEach(node -> awaitMtu(node, mtu));
        }
    }

    @Test
    @Order(6)
    void narrowLinkNeedsNoAction() {
        b.runChecked("ip", "link", "set", "eth0", "mtu", "1280");
        awaitMtu(b, 1280);
        assertAdvice(b, "doctor", "mtu ok eth0 has MTU 1280; the agent lowers the MTU");
        await(
                "large packets to pass",
                () -> a.run("ping", "-c1", "-W1", "-s3000", b.v4().toString()).ok());
    }
}
