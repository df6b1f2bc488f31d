package io.wgfabric.agent.internal.metrics;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.TestFixtures.testKey;
import static io.wgfabric.agent.internal.TestFixtures.upInterface;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.agent.internal.paths.PathReport;
import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PeerStatsTest {
    private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");

    private static ObservedInterfaceState slot(ObservedPeerState... peers) {
        Map<PublicKey, ObservedPeerState> byKey = new HashMap<>();
        for (ObservedPeerState peer : peers) {
            byKey.put(testKey(byKey.size() + 1), peer);
        }
        return upInterface(null, byKey);
    }

    private static ObservedPeerState peer(@Nullable Instant handshake, long received, long sent) {
        return new ObservedPeerState(Set.of(), null, 0, handshake, received, sent);
    }

    @Test
    void countsBothInterfacesAndExcludesDeadSessionsFromOldestAge() {
        Instant fresh = NOW.minusSeconds(3);
        Instant recent = NOW.minusSeconds(120);
        Instant expired = NOW.minus(Duration.ofHours(5));

        PeerStats stats = PeerStats.of(
                new ObservedWireGuardState(
                        slot(peer(recent, 10, 1), peer(expired, 20, 2), peer(null, 0, 4)), slot(peer(fresh, 40, 8))),
                NOW);

        assertEquals(new PeerStats(1, new TrafficStats(3L, 120L, 70, 15), List.of(), 0), stats);
    }

    @Test
    void omitsAgesWithoutHandshakes() {
        PeerStats stats =
                PeerStats.of(new ObservedWireGuardState(slot(peer(null, 0, 92)), ObservedInterfaceState.absent()), NOW);

        assertEquals(new PeerStats(0, new TrafficStats(null, null, 0, 92), List.of(), 0), stats);
    }

    @Test
    void futureHandshakeHasAgeZero() {
        PeerStats stats = PeerStats.of(
                new ObservedWireGuardState(slot(peer(NOW.plusSeconds(9), 1, 1)), ObservedInterfaceState.absent()), NOW);

        assertEquals(new PeerStats(1, new TrafficStats(0L, 0L, 1, 1), List.of(), 0), stats);
    }

    @Test
    void omitsTrafficUntilInterfacesAreRead() {
        assertNull(PeerStats.NONE.traffic());
    }

    private static Member member(long id) {
        NodePublicKeys keys = new NodePublicKeys(testKey(id), testKey(id == 2 ? 1 : 100 + id));
        return peerMember(id, keys, addresses("10.0.0." + id), addresses("192.0.2." + id), null);
    }

    @Test
    void reportsPlainNodesByTheirSessions() {
        NodeEndpoints fixed = NodeEndpoints.fixedAt(addresses("192.0.2.1"), 51820);
        List<Member> members = List.of(
                member(1).withEndpoints(fixed),
                member(2).withEndpoints(fixed),
                member(4).withEndpoints(fixed),
                member(5));
        Netmap netmap = netmapOf(1, prefixes("10.0.0.0/16"), members);
        // The main interface has entries for members 1 and 2. The spare interface has a session with member 2.
        ObservedWireGuardState actual = new ObservedWireGuardState(
                slot(peer(NOW.minusSeconds(70), 1, 1), peer(null, 1, 1)), slot(peer(NOW.minusSeconds(9), 1, 1)));

        PeerStats stats = PeerStats.of(netmap, member(5), null, PathReport.INITIAL, actual, NOW);

        assertEquals(
                List.of(TunnelStatus.direct(NodeId.of(1), 70L), TunnelStatus.direct(NodeId.of(2), 9L)),
                stats.reports());
        assertEquals(1, stats.idlePeers());
    }

    @Test
    void spokeReportsOtherSpokesAsBehindItsHub() {
        Netmap netmap = netmapOf(prefixes("10.0.0.0/16"), List.of(member(3), member(5)), Topology.HUB, null);
        var actual = new ObservedWireGuardState(slot(), slot());
        assertEquals(
                List.of(TunnelStatus.viaHub(NodeId.of(3), NodeId.of(1))),
                PeerStats.of(netmap, member(5), NodeId.of(1), PathReport.INITIAL, actual, NOW)
                        .reports());
    }

    @Test
    void reportsOnDemandPairsByPhaseDespiteRecentHandshakes() {
        List<Member> members = List.of(member(1), member(2), member(3), member(4), member(5));
        Endpoint proxy = Endpoint.parse("127.81.0.1:4000");

        ObservedPeerState live = peer(NOW.minusSeconds(9), 1, 1);
        var actual = new ObservedWireGuardState(slot(live, live, live, live, live), ObservedInterfaceState.absent());
        NodeId relay = NodeId.of(3);
        var report = new PathReport(
                List.of(),
                List.of(new RelayStatus(relay, RelayStatus.Transport.TLS, null)),
                List.of(
                        new PathReport.Connection(NodeId.of(2), PathPhase.DIRECT, null, proxy, 0),
                        new PathReport.Connection(relay, PathPhase.RELAYED, relay, null, 0),
                        new PathReport.Connection(NodeId.of(4), PathPhase.UNREACHABLE, null, null, 0),
                        new PathReport.Connection(NodeId.of(5), PathPhase.CONNECTING, null, null, 0)),
                List.of(),
                false);

        PeerStats stats =
                PeerStats.of(netmapOf(1, prefixes("10.0.0.0/16"), members), member(9), null, report, actual, NOW);

        assertEquals(
                List.of(
                        TunnelStatus.direct(NodeId.of(2), 9L),
                        TunnelStatus.relayed(relay, relay, RelayTransport.TLS),
                        TunnelStatus.unreachable(NodeId.of(4))),
                stats.reports());
        assertEquals(2, stats.idlePeers());
    }
}
