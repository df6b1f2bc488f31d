package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Connects every kind of network to every other, and verifies what the relay can see. The peers are public, behind NATs
 * of both kinds, without UDP, and behind an HTTP proxy. Requires tcpdump and tinyproxy.
 *
 * <p>{@code -Dfabric.ping.millis} sets the interval between pings, by default 20.
 */
@Tag("relays")
final class EncryptedRelayTest extends NamespaceTestBase {
    private static final Duration PING_INTERVAL = Duration.ofMillis(Integer.getInteger("fabric.ping.millis", 20));
    private static final Duration GRID_PING_INTERVAL = PING_INTERVAL.multipliedBy(5);
    private static final String MARKER = "plaintext-marker";

    private final NodeDriver open = addPeer("public");
    private final NodeDriver cone1 = cluster.addPeer(addHostBehindNat("cone1", NatRouter.Mapping.INDEPENDENT));
    private final NodeDriver cone2 = cluster.addPeer(addHostBehindNat("cone2", NatRouter.Mapping.INDEPENDENT));
    private final NodeDriver symmetric1 = cluster.addPeer(addHostBehindNat("sym1", NatRouter.Mapping.DEPENDENT));
    private final NodeDriver symmetric2 = cluster.addPeer(addHostBehindNat("sym2", NatRouter.Mapping.DEPENDENT));
    private final NodeDriver noUdp = cluster.addPeer(withoutUdp(addHost("no-udp")));
    private final NodeDriver proxied = cluster.addPeer(behindProxy(withoutUdp(addHost("proxied"))));

    EncryptedRelayTest() {
        super(2, "scenario", "result");
        Stream.of(cone1, cone2, symmetric1, symmetric2).forEach(this::awaitNatDetected);
        await(
                "the TLS relays",
                () -> Stream.of(noUdp, proxied)
                        .allMatch(peer -> peer.relayTransports().equals(Set.of("tls"))));
    }

    @Test
    @Order(1)
    void everyPairIsConnectedAndLosesNothingInKeyRotations() {
        List<NodeDriver> peers = cluster.peers();
        List<ContinuousPing> pings = new ArrayList<>();
        for (int i = 0; i < peers.size(); i++) {
            for (NodeDriver other : peers.subList(i + 1, peers.size())) {
                // The first packet must arrive too, but may take longer than the continuous ping waits.
                peers.get(i).runChecked("ping", "-c1", "-W20", other.v4().toString());
                pings.add(peers.get(i).startPing(other.v4(), GRID_PING_INTERVAL));
            }
        }
        PingStats stats = pings.stream()
                .reduce(ContinuousPing::and)
                .orElseThrow()
                .measureDuring(() -> {
                    assertPaths();
                    peers.forEach(cluster::rotateKeys);
                    assertPaths();
                });

        table.addRow(pings.size() + " pairs, " + peers.size() + " rotations", stats);
        assertEquals(0, stats.lost());
    }

    private void assertPaths() {
        await(
                "the direct paths",
                () -> cone1.isDirect(cone2)
                        && Stream.of(cone1, cone2, symmetric1, symmetric2).allMatch(open::isDirect));
        assertFalse(symmetric1.isDirect(symmetric2));
        assertFalse(noUdp.isDirect(open));
        assertFalse(proxied.isDirect(noUdp));
    }

    @Test
    @Order(2)
    void relayCarriesOnlyCiphertext() {
        List<Process> captures = cluster.managers().stream()
                .map(EncryptedRelayTest::startCapture)
                .toList();
        String pattern = HexFormat.of().formatHex(MARKER.getBytes(StandardCharsets.US_ASCII));
        for (NodeDriver target : List.of(symmetric2, noUdp, proxied)) {
            symmetric1.runChecked(
                    "ping",
                    "-c10",
                    "-i0.1",
                    "-w20",
                    "-s1000",
                    "-p",
                    pattern,
                    target.v4().toString());
        }
        await("the capture to contain relayed pings", () -> captured().contains("UDP, length 1082"));
        assertFalse(captured().contains(MARKER));

        // The same capture does show plaintext that is meant for the manager.
        symmetric1.runChecked(
                "ping",
                "-c1",
                "-w20",
                "-p",
                pattern,
                cluster.managers().get(0).v4().toString());
        await("the capture to contain the manager's own ping", () -> captured().contains(MARKER));
        captures.forEach(Process::destroy);
    }

    private static Process startCapture(NodeDriver manager) {
        Process capture = manager.host()
                .spawn(
                        Map.of(),
                        captureFile(manager),
                        List.of("tcpdump", "-Z", "root", "-lnA", "-i", "any", "not", "port", "7800"));
        await(
                "the capture to start",
                () -> TestFileUtils.read(captureFile(manager), 0).contains("listening on"));
        return capture;
    }

    private static Path captureFile(NodeDriver manager) {
        return manager.host().disk().resolve("capture.txt");
    }

    private String captured() {
        return cluster.managers().stream()
                .map(manager -> TestFileUtils.read(captureFile(manager), 0))
                .collect(Collectors.joining());
    }

    @Test
    @Order(3)
    void exitNodeAndSubnetRouteWorkOverRelayThroughKeyRotation() {
        Address printer = addHostBehind(symmetric2, "10.3.1.2");
        Address website = network.add("website", "93.184.216.34").address();
        advertiseAndApprove(symmetric2, "10.3.1.0/24,0.0.0.0/0");
        for (NodeDriver client : List.of(symmetric1, noUdp)) {
            await(
                    "the exit node to be selected",
                    () -> client.machine()
                            .runProgram(List.of("peer", "exit-node", symmetric2.name()))
                            .ok());
            client.machine().awaitPing(printer);
            client.machine().awaitPing(website);
            assertTrue(
                    client.run("ip", "route", "get", website.toString()).out().contains("dev wgf"));

            PingStats stats = client.startPing(printer, PING_INTERVAL)
                    .and(client.startPing(website, PING_INTERVAL))
                    .measureDuring(() -> {
                        cluster.rotateKeys(symmetric2);
                        cluster.rotateKeys(client);
                    });

            table.addRow("exit node and subnet route of " + client, stats);
            assertEquals(0, stats.lost());
            assertFalse(client.isDirect(symmetric2));
            client.runCli("peer", "exit-node", "off");
        }
    }

    @Test
    @Order(4)
    void returnsToUdpAndToDirectPathWithoutLoss() {
        // Wake the pairs first: Linux 6.1 drops some of the pings that have waited for an idle peer.
        Stream.of(open, symmetric1).forEach(peer -> noUdp.machine().awaitPing(peer.v4()));
        PingStats stats = noUdp.startPing(open.v4(), PING_INTERVAL)
                .and(noUdp.startPing(symmetric1.v4(), PING_INTERVAL))
                .measureDuring(() -> {
                    noUdp.host().nft("delete table inet lab-no-udp");
                    await("UDP to be used again", () -> noUdp.relayTransports().equals(Set.of("udp")));
                    await("the direct paths", () -> noUdp.isDirect(open) && noUdp.isDirect(symmetric1));
                });

        table.addRow("UDP is unblocked", stats);
        assertEquals(0, stats.lost());
    }

    @Test
    @Order(5)
    void fallsBackToTlsWhenUdpIsBlockedUnderTraffic() {
        PingStats stats = noUdp.startPing(open.v4(), PING_INTERVAL).measureDuring(() -> withoutUdp(noUdp.host()));

        table.addRow("UDP is blocked", stats);
        checkLatency("fallback to TLS", 5, stats.longestOutage());
    }

    @Test
    @Order(6)
    void relayedPairsSurviveLossOfEitherManager() {
        for (NodeDriver manager : cluster.managers()) {
            PingStats stats = symmetric1
                    .startPing(symmetric2.v4(), PING_INTERVAL)
                    .and(symmetric1.startPing(proxied.v4(), PING_INTERVAL))
                    .measureDuring(manager::kill);
            table.addRow(manager + " is killed", stats);
            checkLatency("failover to another relay", 3, stats.longestOutage());
            manager.restart();
            await(
                    "the relay to be used again",
                    () -> Stream.of(symmetric1, symmetric2, proxied)
                            .noneMatch(peer -> peer.relayTransports().contains("none")));
        }
    }
}
