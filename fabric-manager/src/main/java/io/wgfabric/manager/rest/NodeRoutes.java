package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Command;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.manager.FailoverPlanner;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.wire.ApiRequests.PublishKeyRequest;
import io.wgfabric.core.wire.ApiRequests.QuarantineRequest;
import io.wgfabric.core.wire.ApiRequests.RenameNodeRequest;
import io.wgfabric.core.wire.ApiRequests.SetHubRequest;
import io.wgfabric.core.wire.ApiRequests.SetRoutesRequest;
import io.wgfabric.core.wire.ApiRequests.SetTagsRequest;
import io.wgfabric.core.wire.ApiRequests.UpdateEndpointsRequest;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatResponse;
import io.wgfabric.core.wire.NodeInfo;
import io.wgfabric.core.wire.PresharedKeyRequest;
import io.wgfabric.core.wire.ProblemType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes for members, used by operators and by the nodes themselves. */
final class NodeRoutes {

    /** The changes that a node may make to what it says of itself: at once, and then in each second. */
    static final int CHANGES = 20;

    private static final double CHANGES_PER_SECOND = 1 / 30.0;

    /** The states of tokens that admit nodes, now or later. */
    private static final Set<Token.State> OPEN = EnumSet.of(Token.State.VALID, Token.State.NOT_YET_VALID);

    private final Core core;
    private final Answers answers;
    private final WatchHub hub;
    private final RateLimiter changes = new RateLimiter(System::nanoTime, CHANGES, CHANGES_PER_SECOND);

    NodeRoutes(Core core, Answers answers, WatchHub hub) {
        this.hub = hub;
        this.core = core;
        this.answers = answers;
    }

    void list(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> Answers.page(
                        exchange,
                        read,
                        all(read.view(), Answers.flag(exchange, "all")),
                        listed -> listed.id().text(),
                        listed -> listed.row().get()));
    }

    /** A node of a list; its row is made only if it is shown. */
    private record Listed(NodeId id, Supplier<NodeInfo> row) {}

    /** Returns the members, and if wanted the removed nodes, in the order of their ids. */
    private Stream<Listed> all(FabricView view, boolean removedToo) {
        Stream<Listed> members = view.nodes().stream().map(node -> new Listed(node.id(), () -> row(node, null)));
        return removedToo
                ? Stream.concat(
                                members,
                                view.removedNodes().stream()
                                        .map(removed -> new Listed(removed.id(), () -> NodeRows.of(removed))))
                        .sorted(Comparator.comparing(Listed::id))
                : members;
    }

    private NodeInfo row(Node node, @Nullable Boolean stale) {
        return NodeRows.of(node, core, stale);
    }

    void show(Exchange exchange) {
        String named = exchange.pathParam("id");
        answers.laterRead(
                exchange,
                answers.newestFor(exchange),
                read -> removed(read.view(), named)
                        .filter(removed -> Answers.flag(exchange, "all"))
                        .map(NodeRows::of)
                        .orElseGet(() -> row(find(read.view(), named), read.staleMark())));
    }

    void netmap(Exchange exchange) {
        Answers.markStale(exchange, answers.isLeaderless());
        FabricView view = core.fabric().view();
        Optional<String> netmap = exchange.caller() instanceof Caller.Member member
                ? core.netmaps().signed(view, member.node().id())
                : core.netmaps().signed(view);
        String signed =
                netmap.orElseThrow(() -> new ProblemException(503, ProblemType.UNAVAILABLE, "there is no cluster yet"));
        Answers.whole(exchange, "application/jose", signed.getBytes(StandardCharsets.US_ASCII));
    }

    void heartbeat(Exchange exchange) {
        Endpoint seen = null;
        HeartbeatResponse.MonitoringAssignment duty = null;
        boolean asked = Answers.flag(exchange, "rest");
        boolean rests = false;
        if (exchange.caller() instanceof Caller.Member member) {
            NodeId node = member.node().id();
            Heartbeat heartbeat = Answers.body(exchange, Heartbeat.class);
            duty = new FailoverPlanner(core.fabric().view(), core.presence())
                    .monitoringFor(member.node(), !answers.isLeaderless());
            Heartbeat.ForwardingReport carrying = heartbeat.carrying();
            boolean believed = carrying == null
                    || (duty != null
                            && (member.node().isGateway() || carrying.devices().isEmpty()));
            core.presence()
                    .recordHeartbeat(
                            node, member.actor().from(), believed ? heartbeat : heartbeat.withoutForwardingReport());
            core.vantage()
                    .twins()
                    .heard(
                            node,
                            exchange.header(Heartbeat.PROGRAM_HEADER),
                            member.actor().from());
            seen = core.vantage().of(node).orElse(null);
            if (member.node().isActive()) {
                core.compare(node, heartbeat, true);
            }
            // A router or a gateway hears of a duty only by the answer to a heartbeat.
            rests = hub.heartbeat(node, asked && !FailoverPlanner.mayNeedMonitoring(member.node()));
        }
        Answers.json(exchange, 200, new HeartbeatResponse(seen, duty, asked ? rests : null));
    }

    void publishKey(Exchange exchange) {
        PublishKeyRequest body = Answers.body(exchange, PublishKeyRequest.class);
        change(exchange, node -> new InternalCommand.PublishKey(node, body.plane(), body.key()));
    }

    void presharedKeys(Exchange exchange) {
        PresharedKeyRequest body = Answers.body(exchange, PresharedKeyRequest.class);
        if (!(exchange.caller() instanceof Caller.Member member)) {
            throw new IllegalStateException("only a member is one end of a pair");
        }
        exchange.header("Cache-Control", "no-store");
        try {
            Answers.json(exchange, 200, core.preshared().issue(member.node().id(), body));
        } catch (CryptoException e) {
            throw sealedAway();
        }
    }

    static ProblemException sealedAway() {
        return new ProblemException(
                503, ProblemType.UNAVAILABLE, "this manager cannot open the cluster's secrets now; ask another one");
    }

    void updateReach(Exchange exchange) {
        UpdateEndpointsRequest body = Answers.body(exchange, UpdateEndpointsRequest.class);
        if (exchange.caller() instanceof Caller.Member member) {
            // Two programs of one node would undo each other's changes, once a second and for ever.
            core.vantage().twins().of(member.node().id()).ifPresent(twice -> {
                throw new ProblemException(409, ProblemType.NODE_IN_TWO_PLACES, "this node " + twice);
            });
        }
        change(
                exchange,
                node -> node.endpoints().equals(body.endpoints()) && Objects.equals(node.services(), body.services()),
                node -> new InternalCommand.UpdateNode(node, body.endpoints(), body.services()));
    }

    void rotate(Exchange exchange) {
        change(exchange, Command.RotateNodeKey::new);
    }

    void quarantine(Exchange exchange) {
        QuarantineRequest body = Answers.body(exchange, QuarantineRequest.class);
        String reason = body.reason();
        if (reason == null || reason.isBlank()) {
            throw Answers.invalid("field 'reason' says why the node is quarantined");
        }
        Long seconds = body.seconds();
        if (seconds != null && (seconds < 1 || seconds > Limits.MAX_QUARANTINE_DURATION.toSeconds())) {
            throw Answers.invalid("field 'seconds' lies between 1 and " + Limits.MAX_QUARANTINE_DURATION.toSeconds());
        }
        Duration period = seconds == null ? null : Duration.ofSeconds(seconds);
        change(exchange, node -> new Command.QuarantineNode(node, reason, period));
    }

    void approve(Exchange exchange) {
        change(exchange, Command.ApproveNode::new);
    }

    void renew(Exchange exchange) {
        change(exchange, Command.RenewNode::new);
    }

    void rename(Exchange exchange) {
        RenameNodeRequest body = Answers.body(exchange, RenameNodeRequest.class);
        change(exchange, node -> new Command.RenameNode(node, body.name()));
    }

    void setTags(Exchange exchange) {
        SetTagsRequest body = Answers.body(exchange, SetTagsRequest.class);
        change(exchange, node -> new Command.TagNode(node, body.tags()));
    }

    void setHub(Exchange exchange) {
        SetHubRequest body = Answers.body(exchange, SetHubRequest.class);
        change(exchange, node -> new Command.SetHub(node, body.hub()));
    }

    void offerRoutes(Exchange exchange) {
        SetRoutesRequest body = Answers.body(exchange, SetRoutesRequest.class);
        change(
                exchange,
                node -> node.routing().offered().equals(body.networks()),
                node -> new InternalCommand.OfferRoutes(node, body.networks()));
    }

    void approveRoutes(Exchange exchange) {
        SetRoutesRequest body = Answers.body(exchange, SetRoutesRequest.class);
        boolean sameSite = Answers.flag(exchange, "same-site");
        change(exchange, node -> new Command.ApproveRoutes(node, body.networks(), sameSite));
    }

    void release(Exchange exchange) {
        change(exchange, Command.ReleaseNode::new);
    }

    /**
     * Removes a node, and revokes its token unless that is to be kept: with a token that still admits, a lost or
     * hostile node would be back in a minute.
     */
    void remove(Exchange exchange) {
        Caller caller = exchange.caller();
        RequestId request = Answers.requestId(exchange);
        String named = exchange.pathParam("id");
        String reason = exchange.queryParam("reason");
        boolean keepToken = Answers.flag(exchange, "keep-token");
        answers.laterEmpty(exchange, lookUp(named).thenCompose(node -> {
            requireQuorumWithout(node);
            boolean itself =
                    caller instanceof Caller.Member member && member.node().id().equals(node);
            Command remove = new Command.RemoveNode(
                    node, reason != null && !reason.isBlank() ? reason : itself ? "left" : "removed");
            CompletionStage<Void> before = itself || keepToken
                    ? CompletableFuture.completedFuture(null)
                    : answers.newest().thenCompose(read -> revokeTokenOf(read.view(), node, caller.actor()));
            return before.thenCompose(done -> core.fabric().submit(caller.actor(), request, remove))
                    .thenApply(Outcome::orThrow);
        }));
    }

    /** Revokes the token of a node; does nothing if it admits nobody any more. */
    private CompletionStage<Void> revokeTokenOf(FabricView view, NodeId node, Actor actor) {
        Optional<TokenId> admitting = view.node(node)
                .map(Node::token)
                .flatMap(view::token)
                .filter(token -> OPEN.contains(token.stateAt(core.fabric().time())))
                .map(Token::id);
        return admitting.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : core.fabric()
                        .submit(
                                actor,
                                new RequestId("remove:" + node + ":" + admitting.get()),
                                new Command.RevokeToken(admitting.get(), false))
                        .thenAccept(Outcome::orThrow);
    }

    /**
     * Requires that the other managers can decide without this one. Otherwise they could decide nothing once it is
     * removed, not even to take in a new manager. The command itself answers a repeat after the node is gone.
     */
    private void requireQuorumWithout(NodeId node) {
        LogStatus log = core.fabric().log().status();
        String member = node.equals(core.self()) ? log.self() : node.text();
        if (log.voters().size() < 2
                || !log.voters().contains(member)
                || core.fabric().view().node(node).isEmpty()) {
            return;
        }
        int rest = log.voters().size() - 1;
        long there = log.voters().stream()
                .filter(voter -> !voter.equals(member) && log.connected().contains(voter))
                .count();
        int majority = rest / 2 + 1;
        if (there < majority) {
            throw new ProblemException(
                    409,
                    ProblemType.QUORUM_AT_RISK,
                    "without this manager " + there + " of " + rest + " managers with a vote are connected and "
                            + majority + " must be; bring the others back, or remove those that stay away first");
        }
    }

    /** @throws ProblemException if this node was changed too often: each change is told to all others */
    private void spend(Node node) {
        if (!changes.tryAcquire(node.id().text())) {
            throw new ProblemException(
                    429,
                    ProblemType.RATE_LIMITED,
                    "node " + node.name()
                            + " changes too often; if its disk was copied, two machines say that they are it:"
                            + " join one of them anew");
        }
    }

    /**
     * Changes what a node says of itself. To say the same again is no change: it would cost a place in the audit chain,
     * and all others would be told.
     *
     * @param known whether the state says so already
     */
    private void change(Exchange exchange, Predicate<Node> known, Function<NodeId, Command> command) {
        String named = exchange.pathParam("id");
        Submission submission = new Submission(exchange.caller(), Answers.requestId(exchange), command);
        answer(exchange, answers.newest().thenCompose(read -> {
            Node now = find(read.view(), named);
            if (!read.stale() && known.test(now)) {
                return CompletableFuture.completedFuture(now.id());
            }
            spend(now);
            return submit(submission, now.id());
        }));
    }

    private void change(Exchange exchange, Function<NodeId, Command> command) {
        Submission submission = new Submission(exchange.caller(), Answers.requestId(exchange), command);
        answer(exchange, lookUp(exchange.pathParam("id")).thenCompose(node -> submit(submission, node)));
    }

    private record Submission(Caller caller, RequestId request, Function<NodeId, Command> command) {}

    private CompletionStage<NodeId> submit(Submission submission, NodeId node) {
        return core.fabric()
                .submit(
                        submission.caller().actor(),
                        submission.request(),
                        submission.command().apply(node))
                .thenApply(outcome -> {
                    outcome.orThrow();
                    return node;
                });
    }

    private void answer(Exchange exchange, CompletionStage<NodeId> changed) {
        answers.later(exchange, changed, 200, node -> row(find(core.fabric().view(), node.text()), null));
    }

    /**
     * Returns the id of the named node. An id is returned unchecked: the command decides whether it exists, and a
     * repeat of a removal gets the first answer. A name is looked up in the newest state.
     */
    private CompletionStage<NodeId> lookUp(String named) {
        return NodeId.isValid(named)
                ? CompletableFuture.completedFuture(new NodeId(named))
                : answers.newest().thenApply(read -> find(read.view(), named).id());
    }

    static Node find(FabricView view, String named) {
        Optional<Node> found = NodeId.isValid(named) ? view.node(new NodeId(named)) : byName(view, named);
        return found.orElseThrow(() -> new RejectedException(
                new Rejection(Rejection.Reason.NODE_UNKNOWN, "no node has this id or name; see 'fabric node list'")));
    }

    /** Returns the removed node with this id or name, if no member has it; of several the newest. */
    private static Optional<RemovedNode> removed(FabricView view, String named) {
        if (NodeId.isValid(named)) {
            return view.removedNode(new NodeId(named));
        }
        return byName(view, named).isPresent()
                ? Optional.empty()
                : view.removedNodes().stream()
                        .filter(removed -> removed.node().name().text().equals(named))
                        .reduce((older, newer) -> newer);
    }

    private static Optional<Node> byName(FabricView view, String named) {
        try {
            return view.node(new NodeName(named));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
