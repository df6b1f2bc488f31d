package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests agents that configure a peer only when it is used, as they do in a large cluster. */
@Tag("connections")
final class LazyPeersTest extends NamespaceTestBase {
    private static final String ECHO_SERVER = """
            $socket = IO::Socket::IP->new(LocalHost => $ARGV[0], LocalPort => 7, Proto => "udp") or die $@;
            exit if fork;
            close STDOUT; close STDERR; alarm 120;
            $socket->send($data) while $socket->recv($data, 100);
            """;

    /** Sends the numbers 1 to 20 at intervals of 10 ms, and prints the replies. */
    private static final String ECHO_CLIENT = """
            $socket = IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => 7, Proto => "udp") or die $@;
            for (1..20) { $socket->send($_); select undef, undef, undef, 0.01 }
            for (1..20) { IO::Select->new($socket)->can_read(15) or last; $socket->recv($data, 100); print "$data\\n" }
            """;

    private final NodeDriver node = addLazyPeer(addHost("node"));

    LazyPeersTest() {
        super(1);
    }

    private NodeDriver addLazyPeer(NamespaceTestHost host) {
        host.setWrapper(List.of("env", "FABRIC_LAZY_PEERS_ABOVE=0"));
        NodeDriver peer = cluster.createNode(NodeRole.PEER, host);
        peer.launch(cluster.peerToken());
        peer.awaitReady();
        awaitQueue(peer);
        return peer;
    }

    private static void awaitQueue(NodeDriver peer) {
        await(
                peer + " to queue packets",
                () -> peer.run("nft", "list table netdev wgfabric_queue_wgf0").ok()
                        && peer.run("ip", "link", "show", "wgf0-q0").ok());
    }

    private NodeDriver addUnusedPeer(NamespaceTestHost host) {
        NodeDriver peer = addLazyPeer(host);
        assertTrue(receivesNetmapUpdate(List.of(node, peer)));
        assertFalse(hasEntry(node, peer) || hasEntry(peer, node));
        return peer;
    }

    private static boolean hasEntry(NodeDriver from, NodeDriver to) {
        return from.host().sh("wg show wgf0 peers").contains(to.publicKey());
    }

    /** Uses UDP, because connection tracking in Linux 6.1 keeps only one of a new flow's pings that arrive together. */
    private void assertLosesNoPacket(NodeDriver peer, Address target) {
        peer.host().sh("perl -MIO::Socket::IP -e \"$1\" $2", ECHO_SERVER, target);
        String replies = node.host().sh("perl -MIO::Socket::IP -MIO::Select -e \"$1\" $2", ECHO_CLIENT, target);
        assertEquals(
                IntStream.rangeClosed(1, 20).boxed().toList(),
                replies.lines().map(Integer::valueOf).sorted().toList());
    }

    @Test
    @Order(1)
    void firstPacketsWaitUntilBothEndsAreConfigured() {
        NodeDriver peer = addUnusedPeer(addHost("neighbor"));
        String status = node.runCliJson("peer", "status").path("peers").toString();
        assertTrue(status.contains(peer.name()) && !status.contains("unreachable"), status);
        assertLosesNoPacket(peer, peer.v4());
        await("a direct path", () -> node.isDirect(peer));
        assertTrue(node.host().sh("ping -c1 $1", peer.v4()).contains("ttl=64"), "later packets take no detour");

        assertEquals(
                0,
                node.startPing(peer.v4())
                        .measureDuring(() -> {
                            cluster.rotateKeys(peer);
                            cluster.rotateKeys(node);
                        })
                        .lost());
        assertEquals(
                0,
                node.startPing(peer.v4())
                        .measureDuring(() -> {
                            node.local().process().destroy();
                            node.host().awaitExit();
                            node.restart();
                        })
                        .lost());
    }

    @Test
    @Order(2)
    void relayedCheckConfiguresItsSender() {
        NodeDriver peer = addUnusedPeer(addHostBehindNat("nat", NatRouter.Mapping.DEPENDENT));
        assertLosesNoPacket(peer, peer.v6());
    }

    @Test
    @Order(3)
    void queueIsRestoredAfterAnotherProgramRemovedIt() {
        List<String> commands = List.of("nft flush ruleset", "ip link del wgf0-q0", "ip link del wgf0");
        for (String command : commands) {
            node.host().sh(command);
            awaitQueue(node);
            NodeDriver peer = addUnusedPeer(addHost("after" + commands.indexOf(command)));
            assertLosesNoPacket(peer, peer.v4());
        }
    }

    @Test
    @Order(4)
    void exitNodeCannotStandInForAnUnconfiguredPeer() {
        NodeDriver exit = addUnusedPeer(addHost("exit"));
        NodeDriver unused = addUnusedPeer(addHost("unused"));
        advertiseAndApprove(exit, "0.0.0.0/0");
        await("the entry of the exit node", () -> hasEntry(node, exit));
        node.runCli("peer", "exit-node", exit.name());
        await(
                "the default route",
                () -> node.allowedIps(exit).stream().anyMatch(prefix -> prefix.contains(Address.parse("192.0.2.1"))));
        assertTrue(node.allowedIps(exit).stream().noneMatch(prefix -> prefix.contains(unused.v4())));
        assertLosesNoPacket(unused, unused.v4());
        assertTrue(node.runCliJson("peer", "status").toString().contains("0.0.0.0/0"));
    }

    @Test
    @Order(5)
    void removedNodeLeavesNoQueue() {
        cluster.runCliJson("node", "remove", node.name());
        node.host().awaitExit();
        String remains = node.host().sh("ip link; nft list tables");
        assertFalse(remains.contains("wgf0-q") || remains.contains("netdev"), remains);
    }
}
