package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a guest cannot obtain the traffic of a removed database, and that old messages have no effect. */
@Tag("policy")
final class ImpersonationTest extends NamespaceTestBase {
    /** Prints the STUN binding requests that arrive from an address, in hexadecimal. */
    private static final String RECORD_CHECKS = """
    use Socket; $| = 1;
    socket(S, 17, SOCK_DGRAM, unpack('S', pack('n', 0x0800))) or die $!;
    print "\\n";
    while (defined recv(S, $packet, 2000, 0)) {
      $hex = unpack('H*', substr($packet, 28));
      print "$hex\\n" if substr($packet, 12, 4) eq inet_aton($ARGV[0]) && $hex =~ /^.{32}0001....2112a442/;
    }
    """;

    private static final String REPLAY_CHECKS = """
    use IO::Socket::INET;
    $socket = IO::Socket::INET->new(Proto => 'udp', PeerAddr => shift) or die $!;
    for (1 .. 1000) { $socket->send(pack('H*', $_)) for @ARGV; select(undef, undef, undef, 0.1) }
    """;

    private final NodeDriver web = addPeer("web");
    private final NodeDriver guest = addPeer("guest");

    ImpersonationTest() {
        super(1, "event", "time");
    }

    @Order(1)
    @Test
    void replayedChecksDoNotDivertANode() {
        Path recording = web.host().disk().resolve("checks");
        web.host()
                .spawn(
                        Map.of(),
                        recording,
                        List.of("perl", "-e", RECORD_CHECKS, guest.address().toString()));
        await("the recording to start", () -> !TestFileUtils.read(recording, 0).isEmpty());
        await(
                "recorded checks",
                () -> guest.reaches(web.v4())
                        && TestFileUtils.read(recording, 0).lines().count() > 4);
        NamespaceTestHost stranger = addHost("stranger");
        stranger.nft("""
    table inet lab-all { chain in { type filter hook input priority 0; udp sport 51820 counter; }; }
    table inet lab-checks { chain in { type filter hook input priority 0; udp sport 51820 @th,192,16 1 counter; }; }
    """);

        List<String> checks = TestFileUtils.read(recording, 0).strip().lines().toList();
        stranger.spawn(
                Map.of(),
                stranger.disk().resolve("replay.log"),
                ExternalCommandRunner.args("perl", "-e", REPLAY_CHECKS, web.address() + ":51820", checks));
        await("the replay to be answered", () -> stranger.countedPackets("lab-all") > 20);
        web.kill();
        web.restart();
        long answered = stranger.countedPackets("lab-all");
        await("the new agent to answer the replay", () -> stranger.countedPackets("lab-all") > answered + 20);

        await("a direct path during the replay", () -> web.reaches(guest.v4()) && web.isDirect(guest));
        assertEquals(0, stranger.countedPackets("lab-checks"), "web has taken the stranger's address for the guest's");
    }

    @Order(2)
    @Test
    void guestCannotTakeTheNameOfARemovedNode() {
        NodeDriver db = addPeer("server");
        cluster.runCliJson("node", "rename", "server", "db-1");
        db.kill();
        cluster.runCliJson("node", "remove", "db-1", "--keep-token");

        NodeDriver impostor = cluster.createNode(NodeRole.PEER, addHost("db-1"));
        impostor.launch(cluster.peerToken());

        await("the impostor to join or give up", () -> !impostor.isRunning() || impostor.reaches(web.v4()));
        String output = impostor.tailOutput(10).toString();
        assertTrue(output.contains("the name db-1 is protected"), output);
    }

    @Order(3)
    @Test
    void senderDeniesConnectionsThatTheDestinationWouldAccept() {
        ignorePolicy(guest);
        setPolicy("{from: ['*'], to: ['*'], ports: [tcp/80]}");
        guest.host()
                .nft(
                        "table inet lab-db { chain in { type filter hook prerouting priority -400; th dport 5432 counter; }; }");

        for (Address address : guest.overlayAddresses()) {
            await("an allowed connection", () -> web.host().isConnectionRefused(address, 80));
            for (String protocol : List.of("tcp", "udp")) {
                long start = System.nanoTime();
                String error = web.run(
                                "timeout",
                                "10",
                                "bash",
                                "-c",
                                "echo secret >/dev/" + protocol + "/" + address + "/5432")
                        .err();
                table.addRow("denied " + protocol + " to " + address, Duration.ofNanos(System.nanoTime() - start));
                assertTrue(error.matches("(?s).*(No route to host|Permission denied|not permitted).*"), error);
            }
        }
        assertEquals(0, guest.host().countedPackets("lab-db"));
        assertTrue(web.runCli("peer", "status").contains("tcp/5432 from " + web.v4() + " to " + guest.v4()));
    }

    @Order(4)
    @Test
    void staleEditorCannotRestoreARemovedRule() {
        setPolicy("{from: ['*'], to: ['*'], ports: [tcp/22]}");
        Path stale = TestFileUtils.write(
                network.directory().resolve("stale.yaml"), cluster.manager().runCli("policy", "show"));
        await("an allowed connection", () -> guest.host().isConnectionRefused(web.v4(), 22));
        setPolicy();

        var result = cluster.manager().host().runProgram(List.of("policy", "set", stale.toString()));

        assertFalse(guest.host().isConnectionRefused(web.v4(), 22));
        assertTrue(result.err().contains("no longer the active one"), result.err());
    }
}
