package io.wgfabric.core.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.wire.Heartbeat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * The datagrams in which managers share presence. They are JSON without a type field, because older managers must be
 * able to parse the kinds that they know. They drop the others.
 */
final class PresenceGossip {
    private static final int HEARTBEATS_PER_DATAGRAM = 400;
    private static final int NODES_PER_DATAGRAM = 500;
    private static final byte[] SUSPECTS_PREFIX = {'{', '"', 's', 'u'};

    sealed interface Datagram {}

    /** Encoded as a bare array. An empty one requests all heartbeats that the receiver knows. */
    record Heartbeats(List<HeartbeatEntry> entries) implements Datagram {
        Heartbeats {
            entries = List.copyOf(entries);
        }
    }

    record TunnelReports(List<TunnelReportEntry> nodes) implements Datagram {
        TunnelReports {
            nodes = List.copyOf(nodes);
        }
    }

    /** A manager's statement that it has no recent evidence of these idle nodes. */
    record Suspects(List<NodeId> suspects) implements Datagram {
        Suspects {
            suspects = List.copyOf(suspects);
        }
    }

    /**
     * A node's latest heartbeat.
     *
     * @param ageMillis the heartbeat's age when the datagram was sent
     * @param runMillis how long heartbeats had been arriving without a gap
     * @param by the manager that received it; null for the sender
     * @param from the source address seen by that manager; null if there is none
     */
    record HeartbeatEntry(
            NodeId node,
            long ageMillis,
            long runMillis,
            @Nullable String by,
            @Nullable String from,
            Heartbeat heartbeat) {
        HeartbeatEntry {
            Objects.requireNonNull(node);
            Objects.requireNonNull(heartbeat);
        }
    }

    /** The status of one node's tunnels. */
    record TunnelReportEntry(NodeId node, long ageMillis, List<TunnelStatus> pairs) {
        TunnelReportEntry {
            Objects.requireNonNull(node);
            if (pairs.size() > Heartbeat.MAX_PAIRS) {
                throw new IllegalArgumentException("another manager sent more than " + Heartbeat.MAX_PAIRS
                        + " tunnel status reports for one node");
            }
            pairs = List.copyOf(pairs);
        }
    }

    private PresenceGossip() {}

    static void requestHeartbeats(ReplicatedLog log) {
        log.broadcast(Json.mapper().writeValueAsBytes(List.of()));
    }

    static void sendHeartbeats(ReplicatedLog log, Iterator<HeartbeatEntry> entries) {
        send(log, entries, HEARTBEATS_PER_DATAGRAM, List::copyOf);
    }

    static void sendTunnelReports(ReplicatedLog log, Iterator<TunnelReportEntry> entries) {
        send(log, entries, NODES_PER_DATAGRAM, TunnelReports::new);
    }

    static void sendSuspects(ReplicatedLog log, Iterator<NodeId> suspects) {
        send(log, suspects, NODES_PER_DATAGRAM, Suspects::new);
    }

    /** Takes the entries of one datagram at a time, so that a failed broadcast leaves the others untouched. */
    private static <T> void send(
            ReplicatedLog log, Iterator<T> entries, int limit, Function<List<T>, Object> toDatagram) {
        while (entries.hasNext()) {
            List<T> batch = new ArrayList<>();
            while (batch.size() < limit && entries.hasNext()) {
                batch.add(entries.next());
            }
            log.broadcast(Json.mapper().writeValueAsBytes(toDatagram.apply(batch)));
        }
    }

    /** Returns empty if the datagram is malformed or of an unknown kind. */
    static Optional<Datagram> decode(byte[] bytes) {
        try {
            if (Arrays.mismatch(bytes, SUSPECTS_PREFIX) == SUSPECTS_PREFIX.length) {
                return Optional.of(Json.mapper().readValue(bytes, Suspects.class));
            }
            if (bytes.length > 0 && bytes[0] == '{') {
                return Optional.of(Json.mapper().readValue(bytes, TunnelReports.class));
            }
            HeartbeatEntry[] entries = Json.mapper().readValue(bytes, HeartbeatEntry[].class);
            return entries == null || Arrays.asList(entries).contains(null)
                    ? Optional.empty()
                    : Optional.of(new Heartbeats(List.of(entries)));
        } catch (JacksonException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
