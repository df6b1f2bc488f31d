package io.wgfabric.agent.internal.local;

import io.wgfabric.agent.internal.host.PingProber;
import io.wgfabric.agent.internal.host.TunnelView;
import io.wgfabric.agent.internal.local.LocalNodeStatus.PeerStatus;
import io.wgfabric.agent.internal.paths.LazyPeers;
import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.agent.internal.paths.PathReport;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines the path to each peer from WireGuard's state, the agent's report, and pings. For a single use. */
final class PeerStatusReader {
    private static final int PING_CONCURRENCY = 32;
    private static final double NANOS_PER_MILLI = 1_000_000.0;

    /** The time limits for all pings together. */
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(60);

    /** The agent reports a new connection within about a second. */
    private static final int MAX_REPORT_READS = 12;

    private static final long REPORT_READ_INTERVAL_MILLIS = 250;

    private final Netmap netmap;
    private final NodeId self;
    private final TunnelView tunnel;
    private final Supplier<PathReport> reports;
    private final Map<NodeId, Double> roundTripMillis = new ConcurrentHashMap<>();
    private final Set<NodeId> unanswered = ConcurrentHashMap.newKeySet();

    PeerStatusReader(Netmap netmap, NodeId self, TunnelView tunnel, Supplier<PathReport> reports) {
        this.netmap = netmap;
        this.self = self;
        this.tunnel = tunnel;
        this.reports = reports;
    }

    /** @param probe whether to ping all peers instead of only the connected ones */
    List<PeerStatus> read(boolean probe) {
        List<PeerStatus> peers = observe();
        List<Callable<Object>> pings = peers.stream()
                .filter(peer ->
                        !peer.addresses().isEmpty() && (probe || peer.path().isConnected()))
                .map(peer -> Executors.callable(() -> ping(peer, probe ? PingProber.ATTEMPTS : 1)))
                .toList();
        if (pings.isEmpty()) {
            return peers;
        }
        ExecutorService executor = Executors.newFixedThreadPool(PING_CONCURRENCY);
        try {
            var unused =
                    executor.invokeAll(pings, (probe ? PROBE_TIMEOUT : PING_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
            peers = observe();
            for (int i = 0; i < MAX_REPORT_READS && peers.stream().anyMatch(PeerStatusReader::awaitsReport); i++) {
                Thread.sleep(REPORT_READ_INTERVAL_MILLIS);
                peers = observe();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            executor.shutdownNow();
        }
        return peers;
    }

    private static boolean awaitsReport(PeerStatus peer) {
        return peer.roundTripMillis() != null && !peer.path().isConnected();
    }

    private void ping(PeerStatus peer, int attempts) {
        for (int i = 0; i < attempts && !roundTripMillis.containsKey(peer.node()); i++) {
            long start = System.nanoTime();
            if (tunnel.ping().test(peer.addresses().get(0))) {
                roundTripMillis.put(peer.node(), (System.nanoTime() - start) / NANOS_PER_MILLI);
                unanswered.remove(peer.node());
            } else {
                unanswered.add(peer.node());
            }
        }
    }

    private List<PeerStatus> observe() {
        ObservedWireGuardState actual = tunnel.interfaces().get();
        PathReport paths = reports.get();
        return netmap.agents().stream()
                .filter(member -> !member.id().equals(self))
                .map(member -> peer(member, actual, paths))
                .toList();
    }

    private PeerStatus peer(Member member, ObservedWireGuardState actual, PathReport paths) {
        ObservedPeerState main = find(actual.main(), member, InterfaceSlot.MAIN);
        ObservedPeerState spare = find(actual.spare(), member, InterfaceSlot.SPARE);
        boolean onSpare = member.addresses().stream()
                .anyMatch(address ->
                        actual.spare().routes().keySet().stream().anyMatch(prefix -> prefix.contains(address)));
        ObservedPeerState active = onSpare ? spare : main;
        InterfaceSlot slot = onSpare ? InterfaceSlot.SPARE : InterfaceSlot.MAIN;
        boolean hasTunnel =
                netmap.member(self).filter(own -> netmap.hasTunnel(own, member)).isPresent();
        NodeName hub = hasTunnel ? null : hub(member, netmap, onSpare ? actual.spare() : actual.main(), slot);
        Optional<PathReport.Connection> connection = paths.connection(member.id());
        TunnelPath path = actual.main().up()
                ? path(
                        connection.map(PathReport.Connection::phase).orElse(PathPhase.IDLE),
                        hub != null,
                        active,
                        unanswered.contains(member.id()),
                        Instant.now())
                : TunnelPath.UNREACHABLE;
        if (active == null
                && paths.lazy()
                && actual.main().up()
                && LazyPeers.isEligible(member)
                && !unanswered.contains(member.id())) {
            path = TunnelPath.IDLE;
        }
        Optional<NodeId> relay =
                path == TunnelPath.RELAYED ? connection.map(PathReport.Connection::relay) : Optional.empty();
        return new PeerStatus(
                member.id(),
                member.name(),
                member.role(),
                member.addresses(),
                slot,
                path,
                path == TunnelPath.HUB
                        ? hub
                        : relay.flatMap(netmap::member).map(Member::name).orElse(null),
                relay.map(paths::transportTo).orElse(null),
                connection.map(PathReport.Connection::endpoint).orElse(active == null ? null : active.remoteEndpoint()),
                active == null ? null : active.lastHandshake(),
                bytes(main, spare, true),
                bytes(main, spare, false),
                roundTripMillis.get(member.id()));
    }

    /** A lost ping counts only on a path that the agent does not check, because a firewall may drop pings. */
    static TunnelPath path(
            PathPhase phase, boolean viaHub, @Nullable ObservedPeerState entry, boolean pingLost, Instant now) {
        if (viaHub) {
            return pingLost ? TunnelPath.UNREACHABLE : TunnelPath.HUB;
        }
        if (entry == null) {
            return TunnelPath.UNREACHABLE;
        }
        return switch (phase) {
            case DIRECT -> TunnelPath.DIRECT;
            case RELAYED -> TunnelPath.RELAYED;
            case UNREACHABLE -> TunnelPath.UNREACHABLE;
            case IDLE, CONNECTING -> pingLost ? TunnelPath.UNREACHABLE : uncheckedPath(entry, now);
        };
    }

    private static TunnelPath uncheckedPath(ObservedPeerState entry, Instant now) {
        if (entry.remoteEndpoint() != null && entry.isLive(now)) {
            return TunnelPath.DIRECT;
        }
        // A permanent tunnel has a keepalive at one end, and no endpoint at the other before its first handshake.
        return entry.endpoint() == null || entry.keepaliveSeconds() > 0 ? TunnelPath.UNREACHABLE : TunnelPath.IDLE;
    }

    /**
     * Returns the hub that carries traffic to a node. Derived from WireGuard's allowed IPs; null if there is none.
     */
    private static @Nullable NodeName hub(
            Member member, Netmap netmap, ObservedInterfaceState state, InterfaceSlot slot) {
        if (member.addresses().isEmpty()) {
            return null;
        }
        Address address = member.addresses().get(0);
        Member nextHop = member;
        int longestPrefix = -1;
        for (Member candidate : netmap.members()) {
            ObservedPeerState entry = find(state, candidate, slot);
            for (Prefix prefix : entry == null ? Set.<Prefix>of() : entry.allowedIps()) {
                if (prefix.length() > Math.max(0, longestPrefix)
                        && prefix.isV4() == address.isV4()
                        && prefix.contains(address)) {
                    longestPrefix = prefix.length();
                    nextHop = candidate;
                }
            }
        }
        return nextHop.id().equals(member.id()) ? null : nextHop.name();
    }

    private static @Nullable ObservedPeerState find(ObservedInterfaceState state, Member member, InterfaceSlot slot) {
        return state.peers().get(member.keys().key(slot));
    }

    private static long bytes(@Nullable ObservedPeerState main, @Nullable ObservedPeerState spare, boolean received) {
        return Stream.concat(Stream.ofNullable(main), Stream.ofNullable(spare))
                .mapToLong(peer -> received ? peer.receivedBytes() : peer.sentBytes())
                .sum();
    }
}
