package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.NodeInfo;
import io.wgfabric.core.wire.NodeInfo.NodeStatus;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Puts together what the state and the heartbeats say of a node. */
final class NodeRows {
    static final String PENDING = "pending";
    static final String QUARANTINED = "quarantined";

    private NodeRows() {}

    static NodeInfo of(Node node, Core core, @Nullable Boolean stale) {
        if (node.isDevice()) {
            return ofDevice(node, core, stale);
        }
        Optional<PresenceTracker.LastHeartbeat> sighting = core.presence().last(node.id());
        String drift = core.drift().describe(node.id());
        return NodeInfo.of(
                node,
                standing(node, core, sighting),
                sighting.map(seen -> seen.at().truncatedTo(ChronoUnit.MILLIS)).orElse(null),
                sighting.map(seen -> NodeInfo.HeartbeatInfo.of(seen.heartbeat(), drift, seen.from()))
                        .orElse(null),
                null,
                stale);
    }

    static NodeInfo of(RemovedNode removed) {
        return NodeInfo.of(
                removed.node(),
                new NodeStatus("removed", removed.removed(), removed.cause(), name(removed.by())),
                null,
                null,
                null,
                null);
    }

    private static NodeInfo ofDevice(Node node, Core core, @Nullable Boolean stale) {
        Optional<PresenceTracker.DeviceSession> visit = core.presence().deviceSession(node.id());
        Instant handshake = visit.map(seen -> seen.handshake().truncatedTo(ChronoUnit.SECONDS))
                .orElse(null);
        NodeName gateway = Optional.ofNullable(node.routing().gateway())
                .flatMap(core.fabric().view()::node)
                .map(Node::name)
                .orElse(null);
        boolean live = visit.filter(seen -> seen.isLive(core.presence().now())).isPresent();
        NodeStatus status = new NodeStatus(
                live ? "online" : "offline",
                handshake == null ? node.status().since() : handshake,
                live ? "it has a session with a gateway" : "it has no session with a gateway",
                null);
        NodeInfo.DeviceState state = visit.map(PresenceTracker.DeviceSession::report)
                .map(report -> new NodeInfo.DeviceState(
                        gateway,
                        node.expires(),
                        report.endpoint(),
                        /* receivedBytes= */ report.sentBytes(),
                        /* sentBytes= */ report.receivedBytes()))
                .orElse(new NodeInfo.DeviceState(gateway, node.expires(), null, 0, 0));
        return NodeInfo.of(
                node, node.isActive() ? status : standing(node, core, Optional.empty()), handshake, null, state, stale);
    }

    private static NodeStatus standing(Node node, Core core, Optional<PresenceTracker.LastHeartbeat> sighting) {
        PresenceTracker presence = core.presence();
        String status = status(node, presence);
        String by = node.status().by() == null ? null : name(node.status().by());
        if (!node.isActive()) {
            return new NodeStatus(
                    status,
                    node.status().since(),
                    node.status().cause(),
                    node.status().until(),
                    by);
        }
        String heardBy = sighting.map(
                        seen -> "manager " + (seen.by() == null ? core.self().text() : seen.by()))
                .orElse(null);
        Instant silentSince = presence.silentSince(node.id());
        return switch (presence.status(node.id())) {
            case ONLINE -> {
                Instant since =
                        sighting.map(PresenceTracker.LastHeartbeat::since).orElse(silentSince);
                Optional<String> twice = core.vantage().twins().of(node.id());
                if (twice.isPresent()) {
                    yield new NodeStatus(status, since, twice.get(), heardBy);
                }
                yield since.isBefore(node.status().since())
                        ? new NodeStatus(
                                status, node.status().since(), node.status().cause(), by)
                        : new NodeStatus(status, since, "its heartbeats arrive", heardBy);
            }
            case SUSPECT ->
                sighting.isEmpty()
                        ? new NodeStatus(status, silentSince, "no heartbeat yet", null)
                        : new NodeStatus(
                                status,
                                silentSince.plus(PresenceTracker.SUSPECT_AFTER),
                                silence(presence, node),
                                heardBy);
            case OFFLINE ->
                new NodeStatus(
                        status, silentSince.plus(PresenceTracker.OFFLINE_AFTER), silence(presence, node), heardBy);
        };
    }

    private static String silence(PresenceTracker presence, Node node) {
        return "no heartbeat for " + presence.silence(node.id()).toSeconds() + " s";
    }

    private static String name(Actor actor) {
        return actor.kind().name().toLowerCase(Locale.ROOT) + " " + actor.id();
    }

    static String status(Node node, PresenceTracker presence) {
        return switch (node.state()) {
            case ACTIVE -> presence.status(node.id()).name().toLowerCase(Locale.ROOT);
            case PENDING -> PENDING;
            case QUARANTINED -> QUARANTINED;
        };
    }
}
