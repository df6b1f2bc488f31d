package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.nodes.NodeResource.NODE_ID;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ITSELF;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.PENDING;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.unavailable;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.leader.RouteFailoverPlanner;
import io.wgfabric.core.internal.nodes.NodeCommands.SetIpv6;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.identity.SignInExpiry;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.PublishKeyRequest;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** REST endpoints with which an agent reports about its own node, and fetches its configuration. */
public final class NodeAgentResource {
    private final RestApiDependencies context;
    private final NodeUpdater nodes;

    public NodeAgentResource(RestApiDependencies context, NodeUpdater nodes) {
        this.context = context;
        this.nodes = nodes;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/netmap", this::netmap, NODE)
                        .named(ApiTag.AGENT, "getNetmap")
                        .describedAs("Returns the signed netmap as a compact JWS.")
                        .produces("application/jose"),
                route(POST, "/v1/heartbeat", this::heartbeat, NODE, PENDING)
                        .named(ApiTag.AGENT, "sendHeartbeat")
                        .describedAs("Records a heartbeat. Returns the node's renewed lease, and what it must monitor.")
                        .accepts(Heartbeat.class)
                        .returns(HeartbeatResponse.class)
                        .withoutIdempotencyKey(),
                route(POST, "/v1/nodes/{id}/keys", this::publishKey, ITSELF)
                        .named(ApiTag.AGENT, "publishNodeKey")
                        .describedAs("Publishes a node's new WireGuard public key during key rotation.")
                        .parameter(NODE_ID)
                        .accepts(PublishKeyRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/preshared-keys", this::presharedKeys, ITSELF)
                        .named(ApiTag.AGENT, "fetchPresharedKeys")
                        .describedAs("Returns the WireGuard preshared keys (PSKs) for the calling node's"
                                + " tunnels to the requested peers. Unknown peers are omitted.")
                        .parameter(NODE_ID)
                        .accepts(PresharedKeyRequest.class)
                        .returns(PresharedKeyResponse.class)
                        // Read-only.
                        .withoutIdempotencyKey(),
                route(PUT, "/v1/nodes/{id}/endpoints", this::updateEndpoints, ITSELF)
                        .named(ApiTag.AGENT, "updateEndpoints")
                        .describedAs("Updates the endpoints at which a node is reachable.")
                        .parameter(NODE_ID)
                        .accepts(UpdateEndpointsRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/ipv6", this::setIpv6, ITSELF)
                        .named(ApiTag.AGENT, "reportIpv6Support")
                        .describedAs("Reports whether a node can use its IPv6 address. If not, DNS omits it.")
                        .parameter(NODE_ID)
                        .accepts(SetIpv6Request.class)
                        .returns(NodeInfo.class));
    }

    private RestBody netmap(RestExchange exchange) {
        FabricStateView view =
                exchange.markIfStale(ReadResult.local(context.fabric())).view();
        Optional<String> netmap = exchange.caller() instanceof ApiCallerIdentity.Member member
                ? context.netmaps().signed(view, member.node().id())
                : context.netmaps().signed(view);
        String signed = netmap.orElseThrow(() -> unavailable("cluster is not initialized yet"));
        return new RestBody.Content("application/jose", signed.getBytes(StandardCharsets.US_ASCII));
    }

    private HeartbeatResponse heartbeat(RestExchange exchange) {
        if (!(exchange.caller() instanceof ApiCallerIdentity.Member member)) {
            throw new IllegalStateException("only a node that has joined the cluster can send a heartbeat");
        }
        Node node = member.node();
        ReadResult read = ReadResult.local(context.fabric());
        FabricStateView view = read.view();
        Heartbeat heartbeat = withEligibleServices(node, exchange.parseBody(Heartbeat.class));
        var sender = new NodePresenceTracker.Sender(
                member.actor().remoteAddress(), exchange.header(Heartbeat.INSTANCE_HEADER));
        Lease ordinary = Lease.forCluster(view.nodes().size());
        requireSupportedAgent(member, sender, heartbeat, ordinary);

        NodePresenceTracker presence = context.presence();
        HeartbeatResponse.MonitoringAssignment monitoring =
                new RouteFailoverPlanner(view, presence).monitoringFor(node, !read.stale());
        boolean isReplica =
                heartbeat.services() != null || !node.routing().services().isEmpty();
        Lease lease = monitoring != null || isReplica ? Lease.SHORT : ordinary;
        presence.recordHeartbeat(node.id(), sender, withTrustedForwarding(node, heartbeat, monitoring != null), lease);
        if (node.isActive()) {
            context.drift().recordRejections(node.id(), heartbeat.rejectedNetmaps(), presence.now());
            context.checkDrift(node.id(), heartbeat);
        }

        // A TLS handshake for each heartbeat would cost more than all the rest.
        exchange.request().connection().keepOpenFor(lease.renewEvery());
        return new HeartbeatResponse(
                lease,
                read.staleFlag(),
                monitoring,
                SignInExpiry.of(view, node, context.fabric().time()).orElse(null));
    }

    /**
     * Rejects the heartbeat of an agent that is too old, but records the reason for the operator. The agent keeps its watch
     * stream, so that revocations still reach it.
     */
    private void requireSupportedAgent(
            ApiCallerIdentity.Member member, NodePresenceTracker.Sender sender, Heartbeat heartbeat, Lease lease) {
        FeatureLevels.findAgentIncompatibility(heartbeat.maxFeatureLevel()).ifPresent(reason -> {
            Heartbeat failed = heartbeat.with().forwarding(null).failure(reason).build();
            context.presence().recordHeartbeat(member.node().id(), sender, failed, lease);
            throw new ProblemDetailsException(400, ProblemType.AGENT_TOO_OLD, reason);
        });
    }

    /**
     * Drops a forwarding report that no manager has asked for, or that lists the devices of a node that is no gateway.
     */
    private static Heartbeat withTrustedForwarding(Node node, Heartbeat heartbeat, boolean isMonitoring) {
        Heartbeat.ForwardingReport report = heartbeat.forwarding();
        boolean isTrusted = report == null
                || (isMonitoring && (node.isGateway() || report.devices().isEmpty()));
        return isTrusted ? heartbeat : heartbeat.withForwarding(null);
    }

    /** Drops the announcements that can have no effect, so that they do not shorten the node's lease. */
    private Heartbeat withEligibleServices(Node node, Heartbeat heartbeat) {
        List<NodeName> announced = heartbeat.services();
        if (announced == null) {
            return heartbeat;
        }
        DnsSettings dns = context.fabric().view().cluster().orElseThrow().dns();
        return heartbeat
                .with()
                .services(announced.stream()
                        .filter(service -> dns.isEligible(node, service))
                        .toList())
                .build();
    }

    private NodeInfo publishKey(RestExchange exchange) {
        PublishKeyRequest body = exchange.parseBody(PublishKeyRequest.class);
        return nodes.update(exchange, node -> new PublishKey(node, body.slot(), body.key()));
    }

    private PresharedKeyResponse presharedKeys(RestExchange exchange) {
        PresharedKeyRequest body = exchange.parseBody(PresharedKeyRequest.class);
        if (!(exchange.caller() instanceof ApiCallerIdentity.Member member)) {
            throw new IllegalStateException("only a node that has joined the cluster can request pre-shared keys");
        }
        exchange.noStore();
        try {
            return context.preshared().issue(member.node().id(), body);
        } catch (CryptoException e) {
            throw secretsUnavailable();
        }
    }

    public static ProblemDetailsException secretsUnavailable() {
        return unavailable("this manager cannot decrypt the cluster secrets right now; try another manager");
    }

    private NodeInfo updateEndpoints(RestExchange exchange) {
        UpdateEndpointsRequest body = exchange.parseBody(UpdateEndpointsRequest.class);
        if (exchange.caller() instanceof ApiCallerIdentity.Member member) {
            // Two agents with the same identity would overwrite each other's updates every second, indefinitely.
            context.presence().cloneWarning(member.node().id()).ifPresent(warning -> {
                throw new ProblemDetailsException(409, ProblemType.NODE_IN_TWO_PLACES, "this node " + warning);
            });
        }
        return nodes.updateOwn(
                exchange,
                node -> node.endpoints().equals(body.endpoints()) && Objects.equals(node.services(), body.services()),
                node -> new UpdateNode(node, body.endpoints(), body.services()));
    }

    private NodeInfo setIpv6(RestExchange exchange) {
        boolean enabled = exchange.parseBody(SetIpv6Request.class).enabled();
        return nodes.update(exchange, node -> new SetIpv6(node, enabled));
    }
}
