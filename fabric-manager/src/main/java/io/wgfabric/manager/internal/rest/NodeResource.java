package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.rateLimited;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.unavailable;

import io.wgfabric.api.ApiProblemType;
import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.Membership;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.manager.RouteFailoverPlanner;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.manager.internal.rest.identity.SignInExpiry;
import io.wgfabric.manager.internal.rest.messages.ApiRequests;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.QuarantineRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.RenameNodeRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetHubRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetTagsRequest;
import io.wgfabric.manager.internal.rest.messages.UserMessages;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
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
import io.wgfabric.protocol.internal.wire.PublishKeyRequest;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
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
final class NodeResource {

    /** The maximum burst of updates that a node may make to its own record. */
    static final int UPDATE_BURST = 20;

    private static final double UPDATES_PER_SECOND = 1 / 30.0;

    private final RestApiDependencies context;
    private final Membership nodes;
    private final AsyncRestResponder support;
    private final RateLimiter updateLimiter = new RateLimiter(System::nanoTime, UPDATE_BURST, UPDATES_PER_SECOND);

    NodeResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        nodes = context.api().nodes();
        this.support = support;
    }

    void list(RestExchange exchange) {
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
                view.removedNodes().stream().map(node -> new ListEntry(node.id(), () -> NodeInfoMapper.of(node)));
        return Stream.concat(members, removed).sorted(Comparator.comparing(ListEntry::id));
    }

    private NodeInfo row(Node node, @Nullable Boolean stale) {
        return NodeInfoMapper.of(node, context, stale);
    }

    void show(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        support.respondToRead(exchange, support.readForCaller(exchange), read -> {
            NodeInfo node = findRemoved(read.view(), idOrName)
                    .filter(removed -> exchange.booleanParam("all"))
                    .map(NodeInfoMapper::of)
                    .orElseGet(() -> row(find(read.view(), idOrName), read.staleFlag()));
            exchange.setEntityTag(node.etag());
            return node;
        });
    }

    void netmap(RestExchange exchange) {
        exchange.markStale(support.isLeaderless());
        FabricStateView view = context.fabric().view();
        Optional<String> netmap = exchange.caller() instanceof ApiCallerIdentity.Member member
                ? context.netmaps().signed(view, member.node().id())
                : context.netmaps().signed(view);
        String signed = netmap.orElseThrow(() -> unavailable("cluster is not initialized yet"));
        exchange.sendBytes("application/jose", signed.getBytes(StandardCharsets.US_ASCII));
    }

    void heartbeat(RestExchange exchange) {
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
            Heartbeat failed =
                    heartbeat.toBuilder().forwarding(null).failure(reason).build();
            context.presence().recordHeartbeat(member.node().id(), sender, failed, lease);
            throw new ProblemDetailsException(400, ApiProblemType.AGENT_TOO_OLD, reason);
        });
    }

    /**
     * Drops a forwarding report that no manager has asked for, or that lists the devices of a node that is no gateway.
     */
    private static Heartbeat withTrustedForwarding(Node node, Heartbeat heartbeat, boolean isMonitoring) {
        Heartbeat.ForwardingReport report = heartbeat.forwarding();
        boolean isTrusted = report == null
                || (isMonitoring && (node.isGateway() || report.devices().isEmpty()));
        return isTrusted ? heartbeat : heartbeat.toBuilder().forwarding(null).build();
    }

    /** Drops the announcements that can have no effect, so that they do not shorten the node's lease. */
    private Heartbeat withEligibleServices(Node node, Heartbeat heartbeat) {
        List<NodeName> announced = heartbeat.services();
        if (announced == null) {
            return heartbeat;
        }
        DnsSettings dns = context.fabric().view().cluster().orElseThrow().dns();
        return heartbeat.toBuilder()
                .services(announced.stream()
                        .filter(service -> dns.isEligible(node, service))
                        .toList())
                .build();
    }

    void publishKey(RestExchange exchange) {
        PublishKeyRequest body = exchange.parseBody(PublishKeyRequest.class);
        update(exchange, node -> new InternalCommand.PublishKey(node, body.slot(), body.key()));
    }

    void presharedKeys(RestExchange exchange) {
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

    static ProblemDetailsException secretsUnavailable() {
        return unavailable("this manager cannot decrypt the cluster secrets right now; try another manager");
    }

    void updateEndpoints(RestExchange exchange) {
        UpdateEndpointsRequest body = exchange.parseBody(UpdateEndpointsRequest.class);
        if (exchange.caller() instanceof ApiCallerIdentity.Member member) {
            // Two agents with the same identity would overwrite each other's updates every second, indefinitely.
            context.presence().cloneWarning(member.node().id()).ifPresent(warning -> {
                throw new ProblemDetailsException(409, ApiProblemType.NODE_IN_TWO_PLACES, "this node " + warning);
            });
        }
        update(
                exchange,
                node -> node.endpoints().equals(body.endpoints()) && Objects.equals(node.services(), body.services()),
                node -> new InternalCommand.UpdateNode(node, body.endpoints(), body.services()));
    }

    void setIpv6(RestExchange exchange) {
        boolean enabled = exchange.parseBody(SetIpv6Request.class).enabled();
        update(exchange, node -> new InternalCommand.SetIpv6(node, enabled));
    }

    void rotate(RestExchange exchange) {
        change(exchange, nodes::rotateKeys);
    }

    void quarantine(RestExchange exchange) {
        QuarantineRequest body = exchange.parseBody(QuarantineRequest.class);

        Long seconds = body.seconds();
        if (seconds != null && (seconds < 1 || seconds > ClusterLimits.MAX_QUARANTINE_DURATION.toSeconds())) {
            throw invalid("field 'seconds' must be between 1 and " + ClusterLimits.MAX_QUARANTINE_DURATION.toSeconds());
        }
        Duration period = seconds == null ? null : Duration.ofSeconds(seconds);
        change(exchange, (actor, request, node) -> nodes.quarantine(actor, request, node, body.reason(), period));
    }

    void approve(RestExchange exchange) {
        change(exchange, nodes::approve);
    }

    void renew(RestExchange exchange) {
        update(exchange, Command.RenewNode::new);
    }

    void renewDevice(RestExchange exchange) {
        long seconds = exchange.parseBody(ApiRequests.RenewDeviceRequest.class).ttlSeconds();
        Duration ttl = seconds == 0 ? null : Duration.ofSeconds(seconds);
        update(exchange, device -> new Command.RenewDevice(device, ttl));
    }

    void rename(RestExchange exchange) {
        RenameNodeRequest body = exchange.parseBody(RenameNodeRequest.class);
        change(exchange, (actor, request, node) -> nodes.rename(actor, request, node, body.name()));
    }

    void setOwner(RestExchange exchange) {
        String owner = exchange.parseBody(UserMessages.SetOwnerRequest.class).owner();
        update(exchange, node -> new Command.SetNodeOwner(node, owner));
    }

    void removeOwner(RestExchange exchange) {
        update(exchange, node -> new Command.SetNodeOwner(node, null));
    }

    void setExpiry(RestExchange exchange) {
        Duration ttl = Duration.ofSeconds(
                exchange.parseBody(UserMessages.SetExpiryRequest.class).ttlSeconds());
        update(exchange, node -> new Command.SetNodeExpiry(node, ttl));
    }

    void setTags(RestExchange exchange) {
        SetTagsRequest body = exchange.parseBody(SetTagsRequest.class);
        String ifMatch = exchange.ifMatch();
        change(exchange, (actor, request, node) -> nodes.setTags(actor, request, node, body.tags(), ifMatch));
    }

    void grantTag(RestExchange exchange) {
        var body = exchange.parseBody(ApiRequests.GrantTagRequest.class);
        change(
                exchange,
                (actor, request, node) -> nodes.grantTag(
                        actor, request, node, body.tag(), Duration.ofSeconds(body.seconds()), body.reason()));
    }

    void setHub(RestExchange exchange) {
        SetHubRequest body = exchange.parseBody(SetHubRequest.class);
        change(exchange, (actor, request, node) -> nodes.setHub(actor, request, node, body.hub()));
    }

    void advertiseRoutes(RestExchange exchange) {
        SetRoutesRequest body = exchange.parseBody(SetRoutesRequest.class);
        update(
                exchange,
                node -> node.routing().advertised().equals(body.routes()),
                node -> new InternalCommand.AdvertiseRoutes(node, body.routes()));
    }

    void approveRoutes(RestExchange exchange) {
        SetRoutesRequest body = exchange.parseBody(SetRoutesRequest.class);
        boolean sameSite = exchange.booleanParam("same-site");
        String ifMatch = exchange.ifMatch();
        change(
                exchange,
                (actor, request, node) -> nodes.approveRoutes(actor, request, node, body.routes(), sameSite, ifMatch));
    }

    void release(RestExchange exchange) {
        change(exchange, nodes::release);
    }

    /**
     * Removes a node from the cluster. Unless {@code keep-token} is set, also revokes the node's join token to prevent
     * a rejoin.
     */
    void remove(RestExchange exchange) {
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
    private void update(RestExchange exchange, Predicate<Node> isUnchanged, Function<NodeId, Command> command) {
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

    /** A method of {@link Membership} that changes one node. */
    private interface NodeChange {
        CompletionStage<NodeSummary> apply(Actor actor, RequestId request, NodeId node);
    }

    private void change(RestExchange exchange, NodeChange change) {
        RequestId requestId = exchange.requestId();
        respondWithNode(
                exchange,
                resolveId(exchange.pathParam("id"))
                        .thenCompose(node -> change.apply(exchange.actor(), requestId, node))
                        .thenApply(NodeSummary::id));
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

    static Node find(FabricStateView view, String idOrName) {
        Optional<Node> node = NodeId.isValid(idOrName) ? view.node(new NodeId(idOrName)) : findByName(view, idOrName);
        return node.orElseThrow(() -> new CommandRejectedException(
                new CommandRejection(CommandRejection.Reason.NODE_UNKNOWN, "node not found; see 'fabric node list'")));
    }

    /** Finds a removed node by ID or name. Returns the latest match, or empty if a current node has that name. */
    private static Optional<RemovedNode> findRemoved(FabricStateView view, String idOrName) {
        if (NodeId.isValid(idOrName)) {
            return view.removedNode(new NodeId(idOrName));
        }
        return findByName(view, idOrName).isPresent()
                ? Optional.empty()
                : view.removedNodes().stream()
                        .filter(removed -> removed.node().name().text().equals(idOrName))
                        .reduce((older, newer) -> newer);
    }

    private static Optional<Node> findByName(FabricStateView view, String idOrName) {
        try {
            return view.node(new NodeName(idOrName));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
