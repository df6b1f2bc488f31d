package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The agent's paths, as shown by {@code fabric peer status} and stored for the agent's next start.
 *
 * @param agentPorts the agent's UDP ports; empty unless it is running
 * @param connections the connections that are not idle
 * @param sessions the WireGuard sessions that peers may still use
 * @param lazy whether unused peers have no WireGuard entry; see {@link LazyPeers}
 */
public record PathReport(
        List<Integer> agentPorts,
        List<RelayStatus> relays,
        List<Connection> connections,
        List<Session> sessions,
        boolean lazy) {

    /** The report of a node that has just joined. */
    public static final PathReport INITIAL = new PathReport(List.of(), List.of(), List.of(), List.of(), false);

    /**
     * @param relay the manager that relays the packets; null unless the phase is {@code RELAYED}
     * @param endpoint the peer's endpoint; null unless the phase is {@code DIRECT}
     * @param mtu the largest packet that passes the path; 0 unless that is below the MTU of the interface
     */
    public record Connection(
            NodeId peer,
            PathPhase phase,
            @Nullable NodeId relay,
            @Nullable Endpoint endpoint,
            int mtu) {}

    /** Keeps the report across restarts. */
    public interface Store {
        Optional<PathReport> pathReport();

        void savePathReport(PathReport report) throws IOException;
    }

    /** A session on the main interface, between this node's key and a peer's. */
    public record Session(PublicKey own, PublicKey peer, Instant handshake) {}

    public PathReport {

        agentPorts = List.copyOf(agentPorts);
        relays = List.copyOf(relays);
        connections = List.copyOf(connections);
        sessions = List.copyOf(sessions);
    }

    /** Returns the connection to a peer, or empty if it is idle or the peer is a plain WireGuard node. */
    public Optional<Connection> connection(NodeId peer) {
        return connections.stream()
                .filter(connection -> connection.peer().equals(peer))
                .findFirst();
    }

    /** Returns the connections about which an operator should learn at once: those that are relayed or unreachable. */
    public List<Connection> impaired() {
        return connections.stream()
                .filter(connection ->
                        connection.phase() == PathPhase.RELAYED || connection.phase() == PathPhase.UNREACHABLE)
                .toList();
    }

    /** Returns the protocol with which this node reaches a relay. */
    public RelayTransport transportTo(NodeId relay) {
        boolean tls = relays.stream()
                .anyMatch(status -> status.node().equals(relay) && status.transport() == RelayStatus.Transport.TLS);
        return tls ? RelayTransport.TLS : RelayTransport.UDP;
    }
}
