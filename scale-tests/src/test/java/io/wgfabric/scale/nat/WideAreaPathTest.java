package io.wgfabric.scale.nat;

import static io.wgfabric.scale.support.WideAreaPair.DROP_WIREGUARD;
import static io.wgfabric.scale.support.WideAreaPair.RETURN_DEADLINE;
import static io.wgfabric.scale.support.WideAreaPair.UPLINK_DELAY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.scale.support.WideAreaPair;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.DelayLine;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the choice of paths on links with delay. The stage {@code kernel} repeats it on kernel WireGuard. */
@Tag("relays")
final class WideAreaPathTest extends NamespaceTestBase {
    private static final Duration PING_INTERVAL = Duration.ofMillis(50);

    /** A node that uses a relay tries to reach the other relays at least this often. */
    private static final Duration RELAY_RETRY_INTERVAL = Duration.ofSeconds(10);

    private final NodeDriver nearManager = cluster.managers().get(0);
    private final NodeDriver a = cluster.addPeer(withClampedMss(addHost("a")));
    private final DelayLine uplink = network.addDelay(a.host(), UPLINK_DELAY.multipliedBy(2));
    private final NodeDriver b = addPeer("b");
    private final WideAreaPair pair = new WideAreaPair(network, a, b);

    WideAreaPathTest() {
        // With three managers, the others keep their quorum while the near one is down.
        super(3, "scenario", "result");
        for (NodeDriver farManager : cluster.managers().subList(1, 3)) {
            var unused = network.addDelay(farManager.host(), Duration.ofMillis(70));
        }
    }

    @AfterEach
    void repairNetwork() {
        network.backbone().nft("flush ruleset");
        uplink.setMtu(DelayLine.FULL_MTU);
    }

    @Test
    @Order(1)
    void completesHandshakeThroughRelayIfFirewallDropsIt() {
        network.backbone().nft(DROP_WIREGUARD.formatted("1-2"));
        table.addRow("handshakes dropped: first reply", awaitReply(a, b));
    }

    @Test
    @Order(2)
    void relaysWhileFirewallDropsWireGuard() {
        try (ContinuousPing pings = startDirectPings()) {
            network.backbone().nft(DROP_WIREGUARD.formatted("1-4"));
            await("a relayed path", () -> a.activeConnections().containsValue("relayed"));
            pings.awaitReplies(20);
            checkLatency("failover when WireGuard is dropped", 3, pings.stop().longestOutage());
        }
        assertLossless(pings -> {
            pings.awaitReplies(300);
            repairNetwork();
            Await.until("a direct path", RETURN_DEADLINE, () -> a.isDirect(b));
        });
    }

    @Test
    @Order(3)
    void fitsPacketsToThePath() {
        NamespaceTestHost server = network.addBehind(b.host(), "server", "10.50.0.2");

        var unused = server.spawn(Map.of(), server.logFile(), List.of("iperf3", "-s"));
        try (ContinuousPing pings = startDirectPings()) {
            uplink.setMtu(1_400);
            awaitMtu("direct path narrows to 1,400", 1_328);
            pair.assertLargePacketsPass();
            await(
                    "doctor to report the MTU",
                    () -> nearManager
                            .machine()
                            .runProgram(List.of("doctor", "a", "b"))
                            .out()
                            .replaceAll("\\s+", " ")
                            .contains("with MTU 1328"));

            uplink.setMtu(1_280);
            network.backbone().nft(BLOCK_DIRECT_PATHS);
            awaitMtu("failover to a relayed path of 1,280", 1_200);
            pair.assertLargePacketsPass();

            advertiseAndApprove(b, "10.50.0.0/24");
            await("the subnet route", () -> a.reaches(server.address()));
            a.runChecked(
                    "timeout",
                    "30",
                    "iperf3",
                    "--bidir",
                    "-n",
                    "2M",
                    "-c",
                    server.address().toString());
            pair.assertLargePacketsPass(a.v4(), server, server.address());

            repairNetwork();
            await(
                    "the full MTU",
                    () -> a.run("ping", "-c1", "-W1", "-Mdo", "-s1392", b.v4().toString())
                            .ok());
            pings.awaitReplies(1);
        }
    }

    private void awaitMtu(String scenario, int mtu) {
        table.addRow(
                scenario,
                await(
                        "an MTU of " + mtu,
                        () -> a.host().sh("ip route get $1", b.v4()).contains("mtu " + mtu)
                                && b.host().sh("ip route get $1", a.v4()).contains("mtu " + mtu)));
    }

    @Test
    @Order(4)
    void returnsToNearerRelayAfterItsRestart() {
        network.backbone().nft(BLOCK_DIRECT_PATHS);
        restartNearerRelay("back on the nearer relay", () -> {});
        restartNearerRelay("the same after a long outage", () -> assertKeepsRetrying("udp dport 7443"));
    }

    /** Waits for longer than an idle node needs to reach its longest retry interval, and checks that {@code a} does not. */
    private void assertKeepsRetrying(String match) {
        NamespaceTestHost host = nearManager.host();
        host.nft("table inet lab-retry { chain c { type filter hook input priority 0; ip saddr %s %s counter; }; }"
                .formatted(a.address(), match));
        for (int i = 0; i < 6; i++) {
            long before = host.countedPackets("lab-retry");
            Await.sleep(RELAY_RETRY_INTERVAL);
            assertTrue(host.countedPackets("lab-retry") > before, "no attempt to reach the relay in 10 s");
        }
        host.nft("delete table inet lab-retry");
    }

    private void restartNearerRelay(String scenario, Runnable duringOutage) {
        awaitReply(a, b);
        nearManager.kill();
        awaitReply(a, b);
        assertFalse(answersWithin(300));
        assertLossless(pings -> {
            duringOutage.run();
            nearManager.restart();
            // The path returns only once both nodes have registered with the relay again.
            Duration deadline = RELAY_RETRY_INTERVAL.plus(RETURN_DEADLINE);
            table.addRow(scenario, Await.until("the nearer relay", deadline, () -> answersWithin(200)));
        });
    }

    private boolean answersWithin(int millis) {
        return a.run("fping", "-r0", "-t" + millis, b.v4().toString()).ok();
    }

    private void blockUdp() {
        network.backbone()
                .nft(
                        "table inet lab-no-udp { chain c { type filter hook forward priority 0; ip saddr %s meta l4proto udp drop; }; }"
                                .formatted(a.address()));
        await("TLS relays", () -> a.reaches(b.v4()) && a.relayTransports().equals(Set.of("tls")));
    }

    @Test
    @Order(5)
    void keepsTlsRelayWhileOtherNetworksComeAndGo() {
        blockUdp();
        assertLossless(pings -> {
            for (String bridge : List.of("br-0123456789ab", "br-lan", "docker0")) {
                a.host().sh("ip link add $1 up type bridge; ip addr add 172.18.0.1/16 dev $1", bridge);
                pings.awaitReplies(40);
                a.host().sh("ip link del $1", bridge);
                pings.awaitReplies(40);
            }
        });
    }

    @Test
    @Order(6)
    void tlsRelayCarriesLargePacketsAndReturnsAfterItsRestart() {
        blockUdp();
        restartNearerRelay("back on the nearer TLS relay", () -> assertKeepsRetrying("tcp dport 7443"));
        uplink.setMtu(1_400);
        pair.assertLargePacketsPass();
    }

    @Test
    @Order(7)
    void wakesNodeWhoseNatHasForgottenTheRelays() {
        NamespaceTestHost router = addHost("router");

        var unusedNat = NatRouter.enable(router, NatRouter.Mapping.INDEPENDENT, 51_820);
        router.sh("cd /proc/sys/net/netfilter; echo 20 | tee nf_conntrack_udp_timeout nf_conntrack_udp_timeout_stream");
        NodeDriver c = cluster.addPeer(network.addBehind(router, "c", "10.1.0.2"));
        var unusedLine = network.addDelay(router, UPLINK_DELAY);
        awaitNatDetected(c);
        router.nft("table inet lab-udp { chain c { type filter hook forward priority 0; udp dport 7443 counter; }; }");
        await("the mappings to expire", () -> {
            long before = router.countedPackets("lab-udp");
            return !Await.poll(Duration.ofMillis(20_500), () -> router.countedPackets("lab-udp") != before);
        });
        Duration elapsed = awaitReply(b, c);
        table.addRow("first reply after the NAT has timed out", elapsed);
        assertTrue(elapsed.toSeconds() < 4, "the pair has waited for the next keepalive: " + elapsed);
    }

    @Test
    @Order(8)
    void returnsToLanButNotToSimilarPath() {
        for (int i = 0; i < 16; i++) {
            String bridge = i == 0 ? "docker0" : "br-%012x".formatted(i);
            a.host().sh("ip link add $1 up type veth peer name guest$2; ip link set guest$2 up", bridge, i);
            a.host().sh("ip addr add 172.17.$2.1/24 dev $1", bridge, i);
        }
        try (ContinuousPing traffic = startDirectPings()) {
            DelayLine lan = network.addLink(a.host(), b.host(), Prefix.parse("192.168.7.0/24"), Duration.ofMillis(1));
            await("the pair to find its LAN", () -> !pair.usesUplinks());
            assertFalse(
                    cluster.restClient().get("/v1/nodes/a").toString().contains("172.17."),
                    "container networks are no candidates");

            lan.setMtu(0);
            await("the pair to use its uplinks", () -> a.isDirect(b) && pair.usesUplinks());
            traffic.awaitReplies(20);
            lan.setDelay(Duration.ofMillis(36), Duration.ofMillis(16)).setMtu(DelayLine.FULL_MTU);
            assertFalse(Await.poll(RETURN_DEADLINE, () -> !pair.usesUplinks()), "the pair has moved to a similar path");

            lan.setDelay(Duration.ofMillis(1), Duration.ZERO);
            assertLossless(pings -> table.addRow("back on the LAN", pair.restore(lan)));
            assertFalse(Await.poll(Duration.ofSeconds(10), pair::usesUplinks), "the pair has roamed back");
        }
    }

    private ContinuousPing startDirectPings() {
        await("a direct path", () -> a.reaches(b.v4()) && a.isDirect(b) && b.isDirect(a));
        return a.startPing(b.v4(), PING_INTERVAL);
    }

    private void assertLossless(Consumer<ContinuousPing> action) {
        try (ContinuousPing pings = a.startPing(b.v4(), PING_INTERVAL)) {
            assertEquals(0, pings.measureDuring(() -> action.accept(pings)).lost());
        }
    }

    private static Duration awaitReply(NodeDriver from, NodeDriver to) {
        return await("a reply from " + to, () -> from.reaches(to.v4()));
    }

    /** Keeps TCP to the managers working on a narrow uplink, as the operators of such networks do. */
    private static NamespaceTestHost withClampedMss(NamespaceTestHost host) {
        for (String hook : List.of("input priority 0; iifname", "output priority 0; oifname")) {
            host.nft(
                    "table inet lab-mss { chain c%c { type filter hook %s eth0 tcp flags syn tcp option maxseg size set 1240; }; }"
                            .formatted(hook.charAt(0), hook));
        }
        return host;
    }
}
