package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ITSELF;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.LEAVING;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.PENDING;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.DELETE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.rateLimited;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.unavailable;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.client.internal.nodes.NodeMessages.GrantTagRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.PlainJoinRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.QuarantineRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.RenameNodeRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.RenewDeviceRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.SetExpiryRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.SetOwnerRequest;
import io.wgfabric.client.internal.nodes.NodeMessages.SetTagsRequest;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.devices.DeviceCommands.RenewDevice;
import io.wgfabric.core.internal.identity.IdentityCommands.SetNodeExpiry;
import io.wgfabric.core.internal.identity.IdentityCommands.SetNodeOwner;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.leader.RouteFailoverPlanner;
import io.wgfabric.core.internal.nodes.NodeCommands.RenewNode;
import io.wgfabric.core.internal.nodes.NodeCommands.SetIpv6;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.nodes.NodeResolver;
import io.wgfabric.core.internal.nodes.NodeService;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.manager.internal.identity.SignInExpiry;
import io.wgfabric.manager.internal.rest.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.PublishKeyRequest;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** REST endpoints for cluster members, used by operators and by the nodes themselves. */
public final class NodeResource {
    public static final ApiParameter NODE_ID = path("id", String.class, "ID or name of the node.");

    /** The maximum burst of updates that a node may make to its own record. */
    public static final int UPDATE_BURST = 20;

    private static final double UPDATES_PER_SECOND = 1 / 30.0;

    private final RestApiDependencies context;
    private final NodeService nodes;
    private final AsyncRestResponder support;
    private final RateLimiter updateLimiter = new RateLimiter(System::nanoTime, UPDATE_BURST, UPDATES_PER_SECOND);

    public NodeResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        nodes = context.api().nodes();
        this.support = support;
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
                route(GET, "/v1/nodes", this::list, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "listNodes")
                        .describedAs("Lists nodes, ordered by ID.")
                        .query("all", boolean.class, "Include removed nodes.")
                        .returnsPage(NodeInfo.class),
                route(GET, "/v1/nodes/{id}", this::show, VIEWER, MANAGER, ITSELF, PENDING)
                        .named(ApiTag.NODES, "getNode")
                        .describedAs("Returns a node by ID or name.")
                        .parameter(NODE_ID)
                        .query("all", boolean.class, "Return the node even if it was removed.")
                        .returns(NodeInfo.class),
                route(DELETE, "/v1/nodes/{id}", this::remove, OPERATOR, MANAGER, LEAVING)
                        .named(ApiTag.NODES, "removeNode")
                        .describedAs("Permanently removes a node and revokes its join token."
                                + " A node that is not quarantined can also call this to leave the cluster.")
                        .parameter(NODE_ID)
                        .query("reason", String.class, "Reason for the removal, shown as the cause of the status.")
                        .query("keep-token", boolean.class, "Remove the node but keep its join token valid."),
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
                route(POST, "/v1/nodes/{id}/rotate", this::rotate, OPERATOR, MANAGER, ITSELF)
                        .named(ApiTag.NODES, "rotateNodeKeys")
                        .describedAs("Starts a rotation of a node's WireGuard keys.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/quarantine", this::quarantine, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "quarantineNode")
                        .describedAs("Quarantines a node, removing it from every other node's WireGuard configuration.")
                        .parameter(NODE_ID)
                        .accepts(QuarantineRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/release", this::release, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "releaseNode")
                        .describedAs("Releases a node from quarantine.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/approve", this::approve, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "approveNode")
                        .describedAs("Approves a pending node, or the name that a node chose for itself.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/renew", this::renew, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "renewNode")
                        .describedAs("Readmits a node whose certificate expired too long ago to renew automatically.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/name", this::rename, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "renameNode")
                        .describedAs("Renames a node, which also changes its DNS name.")
                        .parameter(NODE_ID)
                        .accepts(RenameNodeRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/owner", this::setOwner, ADMIN)
                        .named(ApiTag.NODES, "setNodeOwner")
                        .describedAs("Gives a peer or device another owner, and restarts its sign-in.")
                        .parameter(NODE_ID)
                        .accepts(SetOwnerRequest.class)
                        .returns(NodeInfo.class),
                route(DELETE, "/v1/nodes/{id}/owner", this::removeOwner, ADMIN)
                        .named(ApiTag.NODES, "removeNodeOwner")
                        .describedAs("Makes a node independent of its owner, so that it no longer expires.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/expiry", this::setExpiry, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeExpiry")
                        .describedAs("Extends or ends the sign-in of a user's node.")
                        .parameter(NODE_ID)
                        .accepts(SetExpiryRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/tags", this::setTags, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeTags")
                        .describedAs("Replaces all tags of a node.")
                        .parameter(NODE_ID)
                        .accepts(SetTagsRequest.class)
                        .conditional()
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/tag-grants", this::grantTag, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "grantNodeTag")
                        .describedAs("Gives a node a tag for a limited time, or replaces the expiry of such a tag.")
                        .parameter(NODE_ID)
                        .accepts(GrantTagRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/ipv6", this::setIpv6, ITSELF)
                        .named(ApiTag.AGENT, "reportIpv6Support")
                        .describedAs("Reports whether a node can use its IPv6 address. If not, DNS omits it.")
                        .parameter(NODE_ID)
                        .accepts(SetIpv6Request.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/devices/{id}/renew", this::renewDevice, OPERATOR, MANAGER)
                        .named(ApiTag.DEVICES, "renewDevice")
                        .describedAs("Sets or removes the expiry of a device. Its configuration stays valid.")
                        .parameter(NODE_ID)
                        .accepts(RenewDeviceRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes", this::joinPlain, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "joinPlainNode")
                        .describedAs("Joins a peer that runs plain WireGuard instead of an agent, with a join token.")
                        .accepts(PlainJoinRequest.class)
                        .returns(201, NodeInfo.class)
                        // The request ID in the body makes this idempotent.
                        .withoutIdempotencyKey()
                        .failsWith(404, 409));
    }

    private void list(RestExchange exchange) {
        support.respondToRead(exchange, read -> {
            Stream<ListEntry> entries = listEntries(read.view(), exchange.booleanParam("all"));
            return exchange.page(
                    read,
                    entries,
                    entry -> entry.id().text(),
                    entry -> entry.row().get());
        });
    }

    /** One entry in the paginated list of nodes. Its row is built only if it is on the requested page. */
    private record ListEntry(NodeId id, Supplier<NodeInfo> row) {}

    private Stream<ListEntry> listEntries(FabricStateView view, boolean includeRemoved) {
        Stream<ListEntry> members = view.nodes().stream().map(node -> new ListEntry(node.id(), () -> row(node, null)));
        if (!includeRemoved) {
            return members;
        }
        Stream<ListEntry> removed =
                view.removedNodes().stream().map(node -> new ListEntry(node.id(), () -> NodeInfoMapper.of(node, view)));
        return Stream.concat(members, removed).sorted(Comparator.comparing(ListEntry::id));
    }

    private NodeInfo row(Node node, @Nullable Boolean stale) {
        return NodeInfoMapper.of(node, context, stale);
    }

    private void show(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        support.respondToRead(exchange, support.readForCaller(exchange), read -> {
            NodeInfo node = findRemoved(read.view(), idOrName)
                    .filter(removed -> exchange.booleanParam("all"))
                    .map(removed -> NodeInfoMapper.of(removed, read.view()))
                    .orElseGet(() -> row(find(read.view(), idOrName), read.staleFlag()));
            exchange.setEntityTag(node.etag());
            return node;
        });
    }

    private void netmap(RestExchange exchange) {
        exchange.markStale(support.isLeaderless());
        FabricStateView view = context.fabric().view();
        Optional<String> netmap = exchange.caller() instanceof ApiCallerIdentity.Member member
                ? context.netmaps().signed(view, member.node().id())
                : context.netmaps().signed(view);
        String signed = netmap.orElseThrow(() -> unavailable("cluster is not initialized yet"));
        exchange.sendBytes("application/jose", signed.getBytes(StandardCharsets.US_ASCII));
    }

    private void heartbeat(RestExchange exchange) {
        if (!(exchange.caller() instanceof ApiCallerIdentity.Member member)) {
            throw new IllegalStateException("only a node that has joined the cluster can send a heartbeat");
        }
        Node node = member.node();
        FabricStateView view = context.fabric().view();
        Heartbeat heartbeat = withEligibleServices(node, exchange.parseBody(Heartbeat.class));
        var sender = new NodePresenceTracker.Sender(
                member.actor().remoteAddress(), exchange.header(Heartbeat.INSTANCE_HEADER));
        Lease ordinary = Lease.forCluster(view.nodes().size());
        requireSupportedAgent(member, sender, heartbeat, ordinary);

        NodePresenceTracker presence = context.presence();
        HeartbeatResponse.MonitoringAssignment monitoring =
                new RouteFailoverPlanner(view, presence).monitoringFor(node, !support.isLeaderless());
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
        exchange.sendJson(
                200,
                new HeartbeatResponse(
                        lease,
                        support.isLeaderless() ? true : null,
                        monitoring,
                        SignInExpiry.of(view, node, context.fabric().time()).orElse(null)));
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

    private void publishKey(RestExchange exchange) {
        PublishKeyRequest body = exchange.parseBody(PublishKeyRequest.class);
        update(exchange, node -> new PublishKey(node, body.slot(), body.key()));
    }

    private void presharedKeys(RestExchange exchange) {
        PresharedKeyRequest body = exchange.parseBody(PresharedKeyRequest.class);
        if (!(exchange.caller() instanceof ApiCallerIdentity.Member member)) {
            throw new IllegalStateException("only a node that has joined the cluster can request pre-shared keys");
        }
        exchange.noStore();
        try {
            exchange.sendJson(200, context.preshared().issue(member.node().id(), body));
        } catch (CryptoException e) {
            throw secretsUnavailable();
        }
    }

    public static ProblemDetailsException secretsUnavailable() {
        return unavailable("this manager cannot decrypt the cluster secrets right now; try another manager");
    }

    private void updateEndpoints(RestExchange exchange) {
        UpdateEndpointsRequest body = exchange.parseBody(UpdateEndpointsRequest.class);
        if (exchange.caller() instanceof ApiCallerIdentity.Member member) {
            // Two agents with the same identity would overwrite each other's updates every second, indefinitely.
            context.presence().cloneWarning(member.node().id()).ifPresent(warning -> {
                throw new ProblemDetailsException(409, ProblemType.NODE_IN_TWO_PLACES, "this node " + warning);
            });
        }
        update(
                exchange,
                node -> node.endpoints().equals(body.endpoints()) && Objects.equals(node.services(), body.services()),
                node -> new UpdateNode(node, body.endpoints(), body.services()));
    }

    private void setIpv6(RestExchange exchange) {
        boolean enabled = exchange.parseBody(SetIpv6Request.class).enabled();
        update(exchange, node -> new SetIpv6(node, enabled));
    }

    private void rotate(RestExchange exchange) {
        change(exchange, nodes::rotateKeys);
    }

    private void quarantine(RestExchange exchange) {
        QuarantineRequest body = exchange.parseBody(QuarantineRequest.class);

        Long seconds = body.seconds();
        if (seconds != null && (seconds < 1 || seconds > ClusterLimits.MAX_QUARANTINE_DURATION.toSeconds())) {
            throw invalid("field 'seconds' must be between 1 and " + ClusterLimits.MAX_QUARANTINE_DURATION.toSeconds());
        }
        Duration period = seconds == null ? null : Duration.ofSeconds(seconds);
        change(exchange, (actor, request, node) -> nodes.quarantine(actor, request, node, body.reason(), period));
    }

    private void approve(RestExchange exchange) {
        change(exchange, nodes::approve);
    }

    private void renew(RestExchange exchange) {
        update(exchange, RenewNode::new);
    }

    private void renewDevice(RestExchange exchange) {
        long seconds = exchange.parseBody(RenewDeviceRequest.class).ttlSeconds();
        Duration ttl = seconds == 0 ? null : Duration.ofSeconds(seconds);
        update(exchange, device -> new RenewDevice(device, ttl));
    }

    private void rename(RestExchange exchange) {
        RenameNodeRequest body = exchange.parseBody(RenameNodeRequest.class);
        change(exchange, (actor, request, node) -> nodes.rename(actor, request, node, body.name()));
    }

    private void setOwner(RestExchange exchange) {
        String owner = exchange.parseBody(SetOwnerRequest.class).owner();
        update(exchange, node -> new SetNodeOwner(node, owner));
    }

    private void removeOwner(RestExchange exchange) {
        update(exchange, node -> new SetNodeOwner(node, null));
    }

    private void setExpiry(RestExchange exchange) {
        Duration ttl =
                Duration.ofSeconds(exchange.parseBody(SetExpiryRequest.class).ttlSeconds());
        update(exchange, node -> new SetNodeExpiry(node, ttl));
    }

    private void setTags(RestExchange exchange) {
        SetTagsRequest body = exchange.parseBody(SetTagsRequest.class);
        String ifMatch = exchange.ifMatch();
        change(exchange, (actor, request, node) -> nodes.setTags(actor, request, node, body.tags(), ifMatch));
    }

    private void grantTag(RestExchange exchange) {
        var body = exchange.parseBody(GrantTagRequest.class);
        change(
                exchange,
                (actor, request, node) -> nodes.grantTag(
                        actor, request, node, body.tag(), Duration.ofSeconds(body.seconds()), body.reason()));
    }

    private void release(RestExchange exchange) {
        change(exchange, nodes::release);
    }

    /**
     * Removes a node from the cluster. Unless {@code keep-token} is set, also revokes the node's join token to prevent
     * a rejoin.
     */
    private void remove(RestExchange exchange) {
        ApiCallerIdentity caller = exchange.caller();
        RequestId requestId = exchange.requestId();
        String idOrName = exchange.pathParam("id");
        String reason = exchange.queryParam("reason");
        boolean keepToken = exchange.booleanParam("keep-token");
        support.respondNoContent(exchange, resolveId(idOrName).thenCompose(node -> {
            boolean isSelf = caller instanceof ApiCallerIdentity.Member member
                    && member.node().id().equals(node);
            return nodes.remove(
                    caller.actor(), requestId, node, Objects.requireNonNullElse(reason, ""), isSelf || keepToken);
        }));
    }

    private void rateLimitUpdate(Node node) {
        if (!updateLimiter.tryAcquire(node.id().text())) {
            throw rateLimited(
                    "node " + node.name() + " is updated too often; retry later. If the node's disk was cloned,"
                            + " two hosts share its identity and one of them must join as a new node");
        }
    }

    /**
     * Updates data that a node reports about itself. Skips the write if nothing has changed. Every write is audited and
     * sent to all nodes.
     */
    public void update(RestExchange exchange, Predicate<Node> isUnchanged, Function<NodeId, Command> command) {
        String idOrName = exchange.pathParam("id");
        Function<NodeId, CompletionStage<NodeId>> submit = submitter(exchange, command);
        respondWithNode(exchange, support.readLatest().thenCompose(read -> {
            Node current = find(read.view(), idOrName);
            if (!read.stale() && isUnchanged.test(current)) {
                return CompletableFuture.completedFuture(current.id());
            }
            rateLimitUpdate(current);
            return submit.apply(current.id());
        }));
    }

    private void update(RestExchange exchange, Function<NodeId, Command> command) {
        Function<NodeId, CompletionStage<NodeId>> submit = submitter(exchange, command);
        respondWithNode(exchange, resolveId(exchange.pathParam("id")).thenCompose(submit));
    }

    private Function<NodeId, CompletionStage<NodeId>> submitter(
            RestExchange exchange, Function<NodeId, Command> command) {
        RequestId requestId = exchange.requestId();
        return node -> context.fabric()
                .submit(exchange.actor(), requestId, command.apply(node))
                .thenApply(CommandOutcome::orThrow)
                .thenApply(accepted -> node);
    }

    /** A method of {@link NodeService} that changes one node. */
    public interface NodeChange {
        CompletionStage<Node> apply(Actor actor, RequestId request, NodeId node);
    }

    public void change(RestExchange exchange, NodeChange change) {
        RequestId requestId = exchange.requestId();
        respondWithNode(
                exchange,
                resolveId(exchange.pathParam("id"))
                        .thenCompose(node -> change.apply(exchange.actor(), requestId, node))
                        .thenApply(Node::id));
    }

    private void respondWithNode(RestExchange exchange, CompletionStage<NodeId> changed) {
        support.respondAsync(
                exchange, changed, 200, node -> row(find(context.fabric().view(), node.text()), null));
    }

    /**
     * Resolves a node ID or name to an ID. A name is looked up in the latest state. An ID is returned unchecked and
     * validated by the command, so that a retried removal gets the original response.
     */
    private CompletionStage<NodeId> resolveId(String idOrName) {
        return NodeId.isValid(idOrName)
                ? CompletableFuture.completedFuture(new NodeId(idOrName))
                : support.readLatest()
                        .thenApply(read -> find(read.view(), idOrName).id());
    }

    public static Node find(FabricStateView view, String idOrName) {
        return new NodeResolver(view).require(idOrName);
    }

    /** Finds a removed node by ID or name. Returns the latest match, or empty if a current node has that name. */
    private static Optional<RemovedNode> findRemoved(FabricStateView view, String idOrName) {
        if (NodeId.isValid(idOrName)) {
            return view.removedNode(new NodeId(idOrName));
        }
        return new NodeResolver(view).find(idOrName).isPresent()
                ? Optional.empty()
                : view.removedNodes().stream()
                        .filter(removed -> removed.node().name().text().equals(idOrName))
                        .reduce((older, newer) -> newer);
    }

    private void joinPlain(RestExchange exchange) {
        PlainJoinRequest body = exchange.parseBody(PlainJoinRequest.class);
        support.respondAsync(
                exchange,
                nodes.joinPlain(
                        body.requestId(),
                        exchange.caller().remoteAddress(),
                        body.token(),
                        body.name(),
                        body.publicKey(),
                        body.endpoint()),
                201,
                node -> row(node, null));
    }
}
