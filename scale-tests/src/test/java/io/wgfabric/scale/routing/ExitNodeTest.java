package io.wgfabric.scale.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a peer reaches the internet through an exit node. No traffic may leak over the peer's own uplink. The
 * "internet" is a host to which only the exit node has a route.
 */
@Tag("routes")
final class ExitNodeTest extends NamespaceTestBase {
    private static final Address WEB = Address.parse("192.0.2.77");
    private static final Address WEB_V6 = Address.parse("2001:db8:77::2");
    private static final String DEFAULT_ROUTES = "0.0.0.0/0,::/0";

    /**
     * The nftables ruleset that counts packets that bypass the tunnel. It watches the peer's uplink, and ignores
     * WireGuard packets and traffic to managers.
     */
    private static final String LEAK_COUNTERS = """
            table inet lab-leak {
              chain out {
                type filter hook postrouting priority filter;
                oifname "eth0" meta nfproto ipv4 udp sport { 51820, 51821 } accept
                oifname "eth0" ip daddr 10.77.0.0/16 accept
                oifname "eth0" meta nfproto ipv4 counter
                oifname "eth0" ip6 daddr %s counter
              }
            }
            """;

    /** The nftables ruleset that counts echo requests whose source address is not the exit node's. */
    private static final String SOURCE_COUNTERS = """
            table inet lab-arrivals {
              chain in {
                type filter hook input priority filter;
                icmp type echo-request ip saddr != %s counter
                icmpv6 type echo-request ip6 saddr != %s counter
              }
            }
            """;

    private final NodeDriver exitNode = addPeer("x");
    private final NamespaceTestHost web = network.addBehind(exitNode.host(), "web", WEB.toString());
    private final NamespaceTestHost host = addHost("c");
    private final String rulesBeforeJoin = routingRules();
    private final NodeDriver peer;
    private final String rulesWithoutExitNode;

    private long leakBaseline;

    ExitNodeTest() {
        super(2, "step", "result");
        exitNode.host()
                .sh(
                        "set -- $(ip -o route get $1); ip addr add 2001:db8:77::1/128 dev $3 nodad;"
                                + " ip route add 2001:db8:77::2 dev $3",
                        WEB);
        web.sh("ip addr add $1/64 dev eth0 nodad; ip route replace default via 2001:db8:77::1", WEB_V6);
        web.nft(SOURCE_COUNTERS.formatted("169.254.2.1", "2001:db8:77::1"));
        network.addAddress(host, Address.parse("2001:db8:1::1"));
        peer = cluster.addPeer(host);
        host.awaitPing(exitNode.v6());
        rulesWithoutExitNode = routingRules();
        host.nft(LEAK_COUNTERS.formatted(WEB_V6));
    }

    /** Masks the agent's own ports, which change when it restarts. */
    private String routingRules() {
        return host.sh("for v in 4 6; do ip -$v rule; ip -$v route show table 5182 || :; done")
                .replaceAll("sport 6\\d{4}", "sport AGENT");
    }

    private Duration awaitInternetReachable() {
        return Await.until("the internet host to become reachable", () -> peer.reaches(WEB, WEB_V6));
    }

    private void awaitInternetUnreachable() {
        await(
                "the internet host to become unreachable",
                () -> peer.unreachable(List.of(WEB, WEB_V6)).size() == 2);
    }

    private boolean hasStatus(NodeDriver node, String status) {
        var json = cluster.restClient().get("/v1/nodes/" + node);
        return json.path("status").asString("").equals(status);
    }

    /**
     * Makes the peer use the exit node and returns the time until the internet is reachable. The command returns once
     * the uplink is blocked, so leaks are counted from then on.
     */
    private Duration selectExitNode() {
        peer.runCli("peer", "exit-node", exitNode);
        leakBaseline = host.countedPackets("lab-leak");
        return awaitInternetReachable();
    }

    @AfterEach
    void assertNoLeaks() {
        assertEquals(leakBaseline, host.countedPackets("lab-leak"));
    }

    @Order(1)
    @Test
    void exitNodeIsOptInAndMasqueradesTraffic() {
        advertiseAndApprove(exitNode, DEFAULT_ROUTES);
        assertFalse(Await.poll(Duration.ofSeconds(6), () -> peer.reaches(WEB)));
        assertEquals(rulesWithoutExitNode, routingRules());
        table.addRow("exit node selected", selectExitNode());
        assertEquals(0, web.countedPackets("lab-arrivals"));
    }

    @Order(2)
    @Test
    void keyRotationLosesNoPackets() {
        PingStats stats =
                peer.startPing(WEB).measureDuring(() -> List.of(peer, exitNode).forEach(cluster::rotateKeys));
        table.addRow("key rotation at both ends", stats);
        assertEquals(0, stats.lost());
        assertTrue(peer.reaches(WEB, WEB_V6));
    }

    @Order(3)
    @Test
    void blocksInternetButNotManagersWhileExitNodeIsDown() {
        ContinuousPing pings = peer.startPing(WEB);
        exitNode.disconnect();
        await("the exit node to be reported offline", () -> hasStatus(exitNode, "offline"));
        peer.kill();
        await("the killed peer to stop being reported online", () -> !hasStatus(peer, "online"));
        peer.relaunch();
        await("the restarted peer to be reported online", () -> hasStatus(peer, "online"));
        awaitInternetUnreachable();
        pings.close();
        exitNode.reconnect();
        table.addRow("exit node reconnected", awaitInternetReachable());
    }

    /** The filter must accept the managers' replies, and ARP requests from a gateway outside the peer's subnets. */
    @Order(4)
    @Test
    void strictReversePathFilterKeepsManagersReachable() {
        host.sh("for each in all eth0; do echo 1 >/proc/sys/net/ipv4/conf/$each/rp_filter; done");
        network.backbone().sh("ip neigh flush to $1", host.address());
        assertTrue(receivesNetmapUpdate(List.of(peer)));
        awaitInternetReachable();
    }

    @Order(5)
    @Test
    void blocksInternetWhileInterfaceIsMissing() {
        host.powerOff();
        awaitInternetUnreachable();
        peer.relaunch();
        table.addRow("agent and interface killed and restarted", awaitInternetReachable());
    }

    @Order(6)
    @Test
    void blocksInternetWhileExitNodeIsUnapproved() {
        approveRoutes(exitNode, "none");
        awaitInternetUnreachable();
        approveRoutes(exitNode, DEFAULT_ROUTES);
        awaitInternetReachable();
    }

    @Order(7)
    @Test
    void blocksInternetWhilePeerIsQuarantined() {
        cluster.runCliJson("node", "quarantine", peer.name(), "--reason", "suspicious traffic");
        awaitInternetUnreachable();
        cluster.runCliJson("node", "release", peer.name());
        table.addRow("peer released from quarantine", awaitInternetReachable());
    }

    @Order(8)
    @Test
    void deselectingExitNodeRestoresDefaultRoute() {
        peer.runCli("peer", "exit-node", "off");
        await("the exit node routing rules to be removed", () -> routingRules().equals(rulesWithoutExitNode));
        assertTrue(host.sh("ip route get $1", WEB).contains(" dev eth0 "));
        awaitInternetUnreachable();
        assertTrue(host.countedPackets("lab-leak") > leakBaseline, "leak counter must count packets on the uplink");
        leakBaseline = host.countedPackets("lab-leak");
    }

    @Order(9)
    @Test
    void leavingRemovesRoutingRules() {
        selectExitNode();
        peer.runCli("peer", "leave");
        host.awaitExit();
        await(
                "the routing rules from before the join to be restored",
                () -> routingRules().equals(rulesBeforeJoin));
    }
}
