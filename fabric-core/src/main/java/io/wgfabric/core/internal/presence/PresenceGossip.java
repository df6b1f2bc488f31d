package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * The datagrams in which managers share presence. Each is a JSON object with one field, whose name gives the kind.
 * A manager drops a kind that it does not know, and ignores unknown fields.
 */
final class PresenceGossip {
    private static final int HEARTBEATS_PER_DATAGRAM = 400;
    private static final int NODES_PER_DATAGRAM = 500;

    sealed interface Datagram {}

    /** The fields of all kinds, for decoding. */
    private record AnyDatagram(
            @Nullable List<HeartbeatEntry> heartbeats,
            @Nullable List<TunnelReportEntry> tunnels) {}

    /** An empty list requests all heartbeats that the receiver knows. */
    record Heartbeats(List<HeartbeatEntry> heartbeats) implements Datagram {
        Heartbeats {
            heartbeats = List.copyOf(heartbeats);
        }
    }

    record TunnelReports(List<TunnelReportEntry> tunnels) implements Datagram {
        TunnelReports {
            tunnels = List.copyOf(tunnels);
        }
    }

    /**
     * A node's latest heartbeat.
     *
     * @param ageMillis the heartbeat's age when the datagram was sent
     * @param onlineMillis how long heartbeats had been arriving without a gap
     * @param receivedBy the manager that received it; null for the sender
     * @param sender null for the heartbeat of a manager without an agent
     */
    record HeartbeatEntry(
            NodeId node,
            long ageMillis,
            long onlineMillis,
            @Nullable String receivedBy,
            NodePresenceTracker.@Nullable Sender sender,
            Heartbeat heartbeat,
            Lease lease) {
        HeartbeatEntry {
            Objects.requireNonNull(node);
            Objects.requireNonNull(heartbeat);
            Objects.requireNonNull(lease);
        }
    }

    /** The status of one node's tunnels. */
    record TunnelReportEntry(NodeId node, long ageMillis, List<TunnelStatus> tunnels) {
        TunnelReportEntry {
            Objects.requireNonNull(node);
            if (tunnels.size() > Heartbeat.MAX_TUNNELS) {
                throw new IllegalArgumentException("another manager sent more than " + Heartbeat.MAX_TUNNELS
                        + " tunnel status reports for one node");
            }
            tunnels = List.copyOf(tunnels);
        }
    }

    private PresenceGossip() {}

    static void requestHeartbeats(ReplicatedLog log) {
        log.broadcast(Json.write(new Heartbeats(List.of())));
    }

    static void sendHeartbeats(ReplicatedLog log, Iterator<HeartbeatEntry> entries) {
        send(log, entries, HEARTBEATS_PER_DATAGRAM, Heartbeats::new);
    }

    static void sendTunnelReports(ReplicatedLog log, Iterator<TunnelReportEntry> entries) {
        send(log, entries, NODES_PER_DATAGRAM, TunnelReports::new);
    }

    /** Takes the entries of one datagram at a time, so that a failed broadcast leaves the others untouched. */
    private static <T> void send(
            ReplicatedLog log, Iterator<T> entries, int limit, Function<List<T>, Datagram> toDatagram) {
        while (entries.hasNext()) {
            List<T> batch = new ArrayList<>();
            while (batch.size() < limit && entries.hasNext()) {
                batch.add(entries.next());
            }
            log.broadcast(Json.write(toDatagram.apply(batch)));
        }
    }

    /** Returns empty if the datagram is malformed or of an unknown kind. */
    static Optional<Datagram> decode(byte[] bytes) {
        try {
            AnyDatagram any = Json.readTolerant(bytes, AnyDatagram.class);
            if (any.heartbeats() != null) {
                return Optional.of(new Heartbeats(any.heartbeats()));
            }
            return Optional.ofNullable(any.tunnels()).map(TunnelReports::new);
        } catch (JacksonException e) {
            return Optional.empty();
        }
    }
}
