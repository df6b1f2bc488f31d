package io.wgfabric.core.internal.presence;

import static io.wgfabric.api.internal.net.TunnelStatus.direct;
import static io.wgfabric.api.internal.net.TunnelStatus.viaHub;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TunnelStatusTableTest {
    private static final NodeId ONE = NodeId.of(1);
    private static final NodeId TWO = NodeId.of(2);
    private static final NodeId HUB = NodeId.of(9);

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final TunnelStatusTable table = new TunnelStatusTable();

    private static Heartbeat heartbeat(TunnelStatus... pairs) {
        return Heartbeat.builder(1, new Revision(1), new Revision(1), "1", "test")
                .tunnels(List.of(pairs))
                .build();
    }

    private void report(NodeId node, TunnelStatus... reports) {
        table.replace(node, now, Lease.INITIAL, List.of(reports), id -> true);
    }

    @Test
    void mergesPartialReportsAndAgesHandshakes() {
        report(ONE, direct(TWO, 10L), viaHub(NodeId.of(3), HUB));
        now = now.plusSeconds(3);
        report(ONE, fullPage(4));
        now = now.plusSeconds(2);

        assertEquals(
                List.of(direct(TWO, 15L), viaHub(NodeId.of(3), HUB), direct(NodeId.of(4), 3L)),
                table.reportsOf(ONE, now).subList(0, 3));
        assertEquals(List.of(), table.reportsOf(TWO, now), "a peer that sent no reports must have none");
    }

    private static TunnelStatus[] fullPage(long firstPeer) {
        return LongStream.range(firstPeer, firstPeer + Heartbeat.MAX_TUNNELS)
                .mapToObj(peer -> direct(NodeId.of(peer), 1L))
                .toArray(TunnelStatus[]::new);
    }

    @Test
    void newerReportWinsRegardlessOfArrivalOrder() {
        Instant before = now;
        now = now.plusSeconds(6);
        report(ONE, viaHub(TWO, HUB));
        table.replace(ONE, before, Lease.INITIAL, List.of(direct(TWO, 1L)), id -> true);

        assertEquals(List.of(viaHub(TWO, HUB)), table.reportsOf(ONE, now));
    }

    @Test
    void expiresPairThatIsNoLongerReported() {
        report(ONE, direct(TWO, 1L), direct(HUB, 1L));
        Instant muchLater = now.plusSeconds(600);
        assertEquals(2, table.reportsOf(ONE, muchLater).size(), "a silent node's last reports must be retained");
        now = now.plusSeconds(600);
        report(ONE, fullPage(9));
        assertEquals(List.of(fullPage(9)), table.reportsOf(ONE, now));
    }

    @Test
    void ignoresReportsAboutUnknownNodes() {
        List<TunnelStatus> reports = List.of(direct(TWO, 1L), viaHub(HUB, TWO), direct(HUB, 2L));
        table.replace(ONE, now, Lease.INITIAL, reports, HUB::equals);

        assertEquals(List.of(direct(HUB, 2L)), table.reportsOf(ONE, now));
    }

    @Test
    void forgetsReportsOfAndAboutDepartedNodes() {
        report(ONE, direct(TWO, 1L), viaHub(HUB, TWO));
        report(TWO, direct(ONE, 1L));
        table.removeAll(Set.of(TWO));
        NodeId next = NodeId.of(5);
        report(next);

        assertEquals(List.of(), table.reportsOf(ONE, now));
        assertEquals(List.of(), table.reportsOf(TWO, now));
        assertEquals(List.of(), table.reportsOf(next, now));
        report(ONE, direct(next, 4L));
        assertEquals(List.of(direct(next, 4L)), table.reportsOf(ONE, now));
    }

    @Test
    void sharesItsCapacityAmongManyNodes() {
        TunnelStatus[] page = fullPage(0);
        List<NodeId> nodes = LongStream.range(0, 30_000).mapToObj(NodeId::of).toList();
        nodes.forEach(node -> report(node, page));

        assertEquals(
                TunnelStatusTable.GUARANTEED_REPORTS,
                table.reportsOf(nodes.get(10_000), now).size());
        assertEquals(
                TunnelStatusTable.MAX_REPORTS,
                nodes.stream()
                        .mapToInt(node -> table.reportsOf(node, now).size())
                        .sum());
    }

    @Test
    void gossipsPairReportsToOtherManagers() {
        NodePresenceTracker sender = new NodePresenceTracker(() -> now);
        NodePresenceTracker receiver = new NodePresenceTracker(() -> now.plusSeconds(3_600));
        List<byte[]> sent = new ArrayList<>();
        ReplicatedLog log = ReplicatedLogStub.create(sent::add);
        sender.recordHeartbeat(TWO, heartbeat());
        sender.recordHeartbeat(ONE, heartbeat(direct(TWO, 7L), direct(NodeId.of(77), 7L)));
        now = now.plusSeconds(2);
        sender.gossip(log);
        sent.forEach(datagram -> receiver.onGossip("m1", datagram));

        assertEquals(List.of(direct(TWO, 9L)), sender.pairs(ONE));
        assertEquals(sender.pairs(ONE), receiver.pairs(ONE));
        sent.clear();
        sender.gossip(log);
        assertTrue(
                sent.stream()
                        .noneMatch(datagram ->
                                PresenceGossip.decode(datagram).orElseThrow() instanceof PresenceGossip.TunnelReports),
                "pair reports must be gossiped only once");
        sender.retain(node -> false);
        assertEquals(List.of(), sender.pairs(ONE));
    }

    @Test
    void gossipForThousandNodesFitsDatagramLimit() {
        NodePresenceTracker sender = new NodePresenceTracker(() -> now);
        TunnelStatus[] maxReports = LongStream.range(0, Heartbeat.MAX_TUNNELS)
                .mapToObj(number -> viaHub(NodeId.of(number), NodeId.of(1_000)))
                .toArray(TunnelStatus[]::new);
        LongStream.range(1_000, 2_000)
                .forEach(number -> sender.recordHeartbeat(NodeId.of(number), heartbeat(maxReports)));
        List<byte[]> sent = new ArrayList<>();
        sender.gossip(ReplicatedLogStub.create(sent::add));

        assertTrue(sent.stream().allMatch(datagram -> datagram.length <= ReplicatedLog.MAX_DATAGRAM_BYTES));
        assertEquals(
                2,
                sent.stream()
                        .filter(datagram ->
                                PresenceGossip.decode(datagram).orElseThrow() instanceof PresenceGossip.TunnelReports)
                        .count());
    }

    @Test
    void dropsMalformedPairDatagram() {
        NodePresenceTracker presence = new NodePresenceTracker(() -> now);
        for (String text : List.of("{", "{}", "{\"tunnels\":null}", "{\"tunnels\":[{\"node\":\"n-0000000000001\"}]}")) {
            presence.onGossip("m1", text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
        }
        assertEquals(List.of(), presence.pairs(ONE));
    }

    @Test
    void otherManagersLearnThatPairWentIdleWithoutExtraDatagram() {
        NodePresenceTracker sender = new NodePresenceTracker(() -> now);
        NodePresenceTracker receiver = new NodePresenceTracker(() -> now);
        TunnelStatus relayed = TunnelStatus.relayed(TWO, TWO, RelayTransport.TLS);
        sender.recordHeartbeat(TWO, heartbeat());
        sender.recordHeartbeat(ONE, heartbeat(relayed));
        sender.gossip(ReplicatedLogStub.create(datagram -> receiver.onGossip("m1", datagram)));
        assertEquals(List.of(relayed), receiver.pairs(ONE));

        now = now.plusSeconds(5);
        sender.recordHeartbeat(ONE, heartbeat());
        sender.gossip(ReplicatedLogStub.create(datagram -> {
            assertInstanceOf(
                    PresenceGossip.Heartbeats.class,
                    PresenceGossip.decode(datagram).orElseThrow());
            receiver.onGossip("m1", datagram);
        }));
        assertEquals(List.of(), receiver.pairs(ONE));
    }

    @Test
    void expiredSessionIsUnreachable() {
        report(ONE, direct(TWO, 181L));
        assertEquals(List.of(TunnelStatus.unreachable(TWO)), table.reportsOf(ONE, now));
    }
}
