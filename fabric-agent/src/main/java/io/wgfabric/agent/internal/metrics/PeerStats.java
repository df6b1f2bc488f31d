package io.wgfabric.agent.internal.metrics;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.agent.internal.paths.PathReport;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Session and traffic statistics for a node's peers, as reported in heartbeats.
 *
 * @param livePeers the number of peers with a live session on the main interface
 * @param traffic null until the interfaces have been read
 * @param reports one report per peer that is not idle, in netmap order
 * @param idlePeers the number of peers without a report
 */
public record PeerStats(int livePeers, @Nullable TrafficStats traffic, List<TunnelStatus> reports, int idlePeers) {
    public static final PeerStats NONE = new PeerStats(0, null, List.of(), 0);

    public PeerStats {
        reports = List.copyOf(reports);
    }

    /** @param hub the hub that forwards this node's traffic; null unless it is a spoke with a hub */
    public static PeerStats of(
            Netmap netmap,
            Netmap.Member self,
            @Nullable NodeId hub,
            PathReport connections,
            ObservedWireGuardState actual,
            Instant now) {
        Map<NodeId, PathReport.Connection> active = new HashMap<>();
        connections.connections().forEach(connection -> active.put(connection.peer(), connection));
        List<TunnelStatus> reports = new ArrayList<>();
        List<Netmap.Member> peers = netmap.agents().stream()
                .filter(member -> !member.id().equals(self.id()) && (hub != null || netmap.hasTunnel(self, member)))
                .toList();
        for (Netmap.Member member : peers) {
            PathReport.Connection connection = active.get(member.id());
            if (hub != null && !netmap.hasTunnel(self, member)) {
                PathReport.Connection toHub = active.get(hub);
                reports.add(
                        toHub != null && toHub.phase() == PathPhase.UNREACHABLE
                                ? TunnelStatus.unreachable(member.id())
                                : TunnelStatus.viaHub(member.id(), hub));
            } else if (member.endpoints().isFixed()) {
                Optional.ofNullable(sessionAge(member, actual, now))
                        .ifPresent(age -> reports.add(TunnelStatus.direct(member.id(), age)));
            } else if (connection != null) {
                report(connection, connections, sessionAge(member, actual, now))
                        .ifPresent(report -> reports.add(report.withMtu(connection.mtu())));
            }
        }
        PeerStats totals = of(actual, now);
        return new PeerStats(totals.livePeers, totals.traffic, reports, peers.size() - reports.size());
    }

    /** Returns the report on an on-demand connection, or empty while it is being set up. */
    private static Optional<TunnelStatus> report(
            PathReport.Connection connection, PathReport paths, @Nullable Long sessionAge) {
        NodeId peer = connection.peer();
        return switch (connection.phase()) {
            case IDLE, CONNECTING -> Optional.empty();
            case DIRECT -> Optional.ofNullable(sessionAge).map(age -> TunnelStatus.direct(peer, age));
            case RELAYED ->
                Optional.ofNullable(connection.relay())
                        .map(relay -> TunnelStatus.relayed(peer, relay, paths.transportTo(relay)));
            case UNREACHABLE -> Optional.of(TunnelStatus.unreachable(peer));
        };
    }

    /** Returns the age in seconds of the newest live session with a peer, or null if there is none. */
    private static @Nullable Long sessionAge(Netmap.Member member, ObservedWireGuardState actual, Instant now) {
        Stream<ObservedPeerState> entries = Stream.of(
                        actual.main().peers().get(member.keys().main()),
                        actual.spare().peers().get(member.keys().spare()))
                .filter(Objects::nonNull)
                .filter(entry -> entry.isLive(now));
        LongSummaryStatistics ages = handshakeAges(entries, now);
        return ages.getCount() == 0 ? null : ages.getMin();
    }

    /** Returns statistics aggregated over all WireGuard peers. The result has no per-peer reports. */
    static PeerStats of(ObservedWireGuardState actual, Instant now) {
        List<ObservedPeerState> peers = Stream.of(actual.main(), actual.spare())
                .flatMap(slot -> slot.peers().values().stream())
                .toList();
        LongSummaryStatistics ages = handshakeAges(peers.stream(), now);
        LongSummaryStatistics liveAges = handshakeAges(peers.stream().filter(peer -> peer.isLive(now)), now);
        long live = actual.main().peers().values().stream()
                .filter(peer -> peer.isLive(now))
                .count();
        var traffic = new TrafficStats(
                ages.getCount() == 0 ? null : ages.getMin(),
                liveAges.getCount() == 0 ? null : liveAges.getMax(),
                peers.stream().mapToLong(ObservedPeerState::receivedBytes).sum(),
                peers.stream().mapToLong(ObservedPeerState::sentBytes).sum());
        return new PeerStats((int) live, traffic, List.of(), 0);
    }

    /** Summarizes the ages of the last handshakes in seconds. A handshake in the future has age 0. */
    private static LongSummaryStatistics handshakeAges(Stream<ObservedPeerState> peers, Instant now) {
        return peers.map(ObservedPeerState::lastHandshake)
                .filter(Objects::nonNull)
                .mapToLong(handshake ->
                        Math.max(0, Duration.between(handshake, now).toSeconds()))
                .summaryStatistics();
    }
}
