package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.PingStream;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A peer reaches the internet through an exit node. The internet is a host that only the exit node has a route to.
 * After each story no packet may have left the peer by its own line.
 */
@Tag("routing")
final class ExitTest extends LabTest {
    private static final Address WEB = Address.parse("192.0.2.77");
    private static final Address WEB_V6 = Address.parse("2001:db8:77::2");
    private static final String ALL = "0.0.0.0/0,::/0";

    /** Counts the packets that may not leave by the peer's line: all but WireGuard's, and those to managers. */
    private static final String COUNTERS = """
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

    /** Counts the requests that come from another address than the exit node's. */
    private static final String ARRIVALS = """
            table inet lab-arrivals {
              chain in {
                type filter hook input priority filter;
                icmp type echo-request ip saddr != %s counter
                icmpv6 type echo-request ip6 saddr != %s counter
              }
            }
            """;

    private final FabricNode exit = peer("x");
    private final NamespaceHost web = network.addBehind(exit.host(), "web", WEB.toString());
    private final NamespaceHost host = host("c");
    private final String rulesOfBefore = rules();
    private final FabricNode peer;
    private final String ownRules;

    /** The number of counted packets from the times when the peer had its own way. */
    private long mark;

    ExitTest() {
        super(2, "step", "measured");
        exit.host().sh("set -- $(ip -o route get $1); ip addr add 2001:db8:77::1/64 dev $3 nodad", WEB);
        web.sh("ip addr add $1/64 dev eth0 nodad; ip route replace default via 2001:db8:77::1", WEB_V6);
        web.nft(ARRIVALS.formatted("169.254.2.1", "2001:db8:77::1"));
        network.addAddress(host, Address.parse("2001:db8:1::1"));
        peer = fabric.addPeer(host);
        host.awaitPing(exit.v6());
        ownRules = rules();
        host.nft(COUNTERS.formatted(WEB_V6));
    }

    /** Returns the peer's rules of policy routing, and its routes to an exit node. */
    private String rules() {
        return host.sh("for v in 4 6; do ip -$v rule; ip -$v route show table 5182 || :; done");
    }

    private Duration awaitOpen() {
        return Await.until("the internet answers", () -> peer.reaches(WEB, WEB_V6));
    }

    private void awaitClosed() {
        await(
                "the internet is silent",
                () -> peer.unreachable(List.of(WEB, WEB_V6)).size() == 2);
    }

    private boolean is(FabricNode node, String status) {
        return fabric.restClient()
                .get("/v1/nodes/" + node)
                .path("status")
                .asString("")
                .equals(status);
    }

    /** Chooses the exit node. The command returns when the own way is closed, so counting begins there. */
    private Duration choose() {
        peer.runCli("peer", "exit", exit);
        mark = host.countedPackets("lab-leak");
        return awaitOpen();
    }

    @AfterEach
    void nothingHasLeaked() {
        assertEquals(mark, host.countedPackets("lab-leak"));
    }

    @Order(1)
    @Test
    void nobodyIsSentThroughAnExitNodeUnasked_andWhoAsksIsSeenUnderItsAddress() {
        route(exit, ALL);
        assertFalse(Await.poll(Duration.ofSeconds(6), () -> peer.reaches(WEB)));
        assertEquals(ownRules, rules());
        table.row("the peer asks for the exit node", choose());
        assertEquals(0, web.countedPackets("lab-arrivals"));
    }

    @Order(2)
    @Test
    void keysRotateWithoutALoss() {
        PingStats count =
                peer.startPing(WEB).measureDuring(() -> List.of(peer, exit).forEach(fabric::rotateKeys));
        table.row("the keys of both ends rotate", count);
        assertEquals(0, count.lost());
        assertTrue(peer.reaches(WEB, WEB_V6));
    }

    @Order(3)
    @Test
    void whileTheExitNodeIsDeadNothingLeavesAndTheAgentIsHeard() {
        PingStream flow = peer.startPing(WEB);
        exit.disconnect();
        await("the exit node is missed", () -> is(exit, "offline"));
        peer.kill();
        await("the peer is missed", () -> !is(peer, "online"));
        peer.relaunch();
        await("the new agent is heard", () -> is(peer, "online"));
        awaitClosed();
        flow.close();
        exit.reconnect();
        table.row("it is plugged in again", awaitOpen());
    }

    @Order(4)
    @Test
    void whileTheInterfaceIsGoneNothingLeaves() {
        host.powerOff();
        awaitClosed();
        peer.relaunch();
        table.row("agent and interface are killed, and start", awaitOpen());
    }

    @Order(5)
    @Test
    void whileItIsNotApprovedNothingLeaves() {
        approve(exit, "none");
        awaitClosed();
        approve(exit, ALL);
        awaitOpen();
    }

    @Order(6)
    @Test
    void whoIsQuarantinedHasNoOtherWay() {
        fabric.runCliJson("node", "quarantine", peer.name(), "--reason", "odd traffic");
        awaitClosed();
        fabric.runCliJson("node", "release", peer.name());
        table.row("the peer is released from a quarantine", awaitOpen());
    }

    @Order(7)
    @Test
    void afterOffTheOwnWayCountsAgain() {
        peer.runCli("peer", "exit", "off");
        await("the rules are as before", () -> rules().equals(ownRules));
        assertTrue(host.sh("ip route get $1", WEB).contains(" dev eth0 "));
        awaitClosed();
        assertTrue(host.countedPackets("lab-leak") > mark, "packets on the own line are counted");
        mark = host.countedPackets("lab-leak");
    }

    @Order(8)
    @Test
    void whoLeavesLeavesNothingBehind() {
        choose();
        peer.runCli("peer", "leave");
        host.awaitExit();
        await("the rules are as before the join", () -> rules().equals(rulesOfBefore));
    }
}
