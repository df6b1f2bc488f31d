package io.wgfabric.core.wire;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Revision;
import io.wgfabric.api.TokenId;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A node as operators see it: what the replicated state says, and what its heartbeats say. In JSON it is flat.
 *
 * @param lastSeen when it was last heard of, by the answering manager's clock
 * @param rotation the phase of the rotation that is under way
 * @param keysSince when the others heard of its newest keys
 * @param device absent for a node with an agent
 * @param stale true if it was asked for alone and no majority confirmed it; absent otherwise
 */
public record NodeRow(
        NodeId id,
        NodeName name,
        String role,
        @JsonUnwrapped Status standing,
        List<Address> addresses,
        @Nullable Instant lastSeen,
        @Nullable String rotation,
        @JsonUnwrapped @Nullable Heard heard,
        NodeEndpoints endpoints,
        @Nullable ManagerServices services,
        NodeKeys keys,
        @JsonUnwrapped Joining joining,
        @JsonUnwrapped Forwarding forwarding,
        Instant keysSince,
        @Nullable DeviceState device,
        @Nullable Boolean stale) {

    /**
     * A status with its time and its reason.
     *
     * @param status pending, online, suspect, offline, quarantined or removed
     * @param statusSince when it began, by the state's clock, or by the answering manager's if heartbeats decide
     * @param statusUntil when a quarantine ends by itself
     * @param by the one who asked for it, or the manager that heard the heartbeats
     */
    public record Status(
            String status,
            Instant statusSince,
            String cause,
            @Nullable Instant statusUntil,
            @Nullable String by) {
        /** The beginning of the cause of a node whose folder was copied; what to do follows a colon. */
        public static final String TWICE = "runs in two places";

        public Status {
            statusSince = statusSince.truncatedTo(ChronoUnit.MILLIS);
        }

        public Status(String status, Instant statusSince, String cause, @Nullable String by) {
            this(status, statusSince, cause, null, by);
        }
    }

    /**
     * The newest {@link Heartbeat} of the node.
     *
     * @param drift how its configuration differs from the one that the cluster decided, if that lasts
     * @param from the address that it came from, as a manager saw it
     */
    public record Heard(
            Revision applied,
            @Nullable String drift,
            @Nullable Long refused,
            String version,
            String backend,
            @Nullable String open,
            int peers,
            @Nullable String from,
            Heartbeat.@Nullable Traffic traffic) {
        public static Heard of(Heartbeat beat, @Nullable String drift, @Nullable String from) {
            return new Heard(
                    beat.applied(),
                    drift,
                    beat.refused(),
                    beat.version(),
                    beat.backend(),
                    beat.open(),
                    beat.peers(),
                    from,
                    beat.traffic());
        }
    }

    /** @param graceSeconds how long it may be away if it is ephemeral */
    public record Joining(
            SortedSet<String> tags,
            boolean ephemeral,
            @Nullable Long graceSeconds,
            @Nullable TokenId token,
            Instant joined) {}

    /**
     * @param hub whether it forwards between nodes that have no tunnel with each other
     * @param offeredRoutes networks behind it that it would forward to; absent if there are none
     * @param routes the networks among them that are approved; absent if there are none
     * @param standbyRoutes the approved ones that another router carries now; absent if there are none
     */
    public record Forwarding(
            boolean hub,
            @Nullable List<Prefix> offeredRoutes,
            @Nullable List<Prefix> routes,
            @Nullable List<Prefix> standbyRoutes) {}

    /**
     * The state of a device; its {@code lastSeen} is its newest handshake.
     *
     * @param gateway the one that carries it
     * @param endpoint the address from which it came; absent before its first handshake
     * @param receivedBytes the bytes that it got from the gateway of that handshake
     * @param sentBytes the bytes that it sent there
     */
    public record DeviceState(
            @Nullable NodeName gateway,
            @Nullable Instant expires,
            @Nullable Endpoint endpoint,
            long receivedBytes,
            long sentBytes) {}

    public static NodeRow of(
            Node node,
            Status status,
            @Nullable Instant lastSeen,
            @Nullable Heard heard,
            @Nullable DeviceState device,
            @Nullable Boolean stale) {
        KeyRotation turn = node.rotation();
        Long grace = node.ephemeral() ? node.gracePeriod().toSeconds() : null;
        List<Prefix> offered = node.routing().offered();
        List<Prefix> approved = node.routing().approved();
        return new NodeRow(
                node.id(),
                node.name(),
                node.role().text(),
                status,
                node.addresses(),
                lastSeen,
                turn == null
                        ? null
                        : turn.phase().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                heard,
                node.endpoints(),
                node.services(),
                node.keys(),
                new Joining(node.tags(), node.ephemeral(), grace, node.token(), node.joined()),
                new Forwarding(
                        node.isHub(),
                        offered.isEmpty() ? null : offered,
                        approved.isEmpty() ? null : approved,
                        node.routing().standby()),
                node.keysValidSince(),
                device,
                stale);
    }
}
