package io.wgfabric.javalin.rest;

import io.javalin.http.Context;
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
import io.wgfabric.core.manager.Failover;
import io.wgfabric.core.manager.SourceLimit;
import io.wgfabric.core.wire.Bodies.HubOrNot;
import io.wgfabric.core.wire.Bodies.Networks;
import io.wgfabric.core.wire.Bodies.NewKey;
import io.wgfabric.core.wire.Bodies.NewName;
import io.wgfabric.core.wire.Bodies.Reach;
import io.wgfabric.core.wire.Bodies.Reason;
import io.wgfabric.core.wire.Bodies.Tags;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatAnswer;
import io.wgfabric.core.wire.NodeRow;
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
    private final SourceLimit changes = new SourceLimit(System::nanoTime, CHANGES, CHANGES_PER_SECOND);

    NodeRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void list(Context ctx) {
        answers.laterRead(
                ctx,
                answers.newest(),
                read -> Answers.page(
                        ctx,
                        read,
                        all(read.view(), Answers.flag(ctx, "all")),
                        listed -> listed.id().text(),
                        listed -> listed.row().get()));
    }

    /** A node of a list; its row is made only if it is shown. */
    private record Listed(NodeId id, Supplier<NodeRow> row) {}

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

    private NodeRow row(Node node, @Nullable Boolean stale) {
        return NodeRows.of(node, core, stale);
    }

    void show(Context ctx) {
        String named = ctx.pathParam("id");
        answers.laterRead(
                ctx,
                answers.newestFor(ctx),
                read -> removed(read.view(), named)
                        .filter(removed -> Answers.flag(ctx, "all"))
                        .map(NodeRows::of)
                        .orElseGet(() -> row(find(read.view(), named), read.staleMark())));
    }

    void netmap(Context ctx) {
        Answers.markStale(ctx, answers.isLeaderless());
        FabricView view = core.fabric().view();
        Optional<String> netmap = Answers.caller(ctx) instanceof Caller.Member member
                ? core.netmaps().signed(view, member.node().id())
                : core.netmaps().signed(view);
        String signed =
                netmap.orElseThrow(() -> new ProblemException(503, ProblemType.UNAVAILABLE, "there is no cluster yet"));
        Answers.whole(ctx, "application/jose", signed.getBytes(StandardCharsets.US_ASCII));
    }

    void heartbeat(Context ctx) {
        Endpoint seen = null;
        HeartbeatAnswer.Duty duty = null;
        if (Answers.caller(ctx) instanceof Caller.Member member) {
            NodeId node = member.node().id();
            Heartbeat heartbeat = Answers.body(ctx, Heartbeat.class);
            duty = new Failover(core.fabric().view(), core.presence()).dutyOf(member.node(), !answers.isLeaderless());
            Heartbeat.Carrying carrying = heartbeat.carrying();
            boolean believed = carrying == null
                    || (duty != null
                            && (member.node().isGateway() || carrying.devices().isEmpty()));
            core.presence().heard(node, member.actor().from(), believed ? heartbeat : heartbeat.withoutCarrying());
            core.vantage()
                    .twins()
                    .heard(
                            node,
                            ctx.header(Heartbeat.PROGRAM_HEADER),
                            member.actor().from());
            seen = core.vantage().of(node).orElse(null);
            if (member.node().isActive()) {
                core.compare(node, heartbeat, true);
            }
        }
        Answers.json(ctx, 200, new HeartbeatAnswer(seen, duty));
    }

    void publishKey(Context ctx) {
        NewKey body = Answers.body(ctx, NewKey.class);
        change(ctx, node -> new Command.PublishKey(node, body.plane(), body.key()));
    }

    void presharedKeys(Context ctx) {
        PresharedKeyRequest body = Answers.body(ctx, PresharedKeyRequest.class);
        if (!(Answers.caller(ctx) instanceof Caller.Member member)) {
            throw new IllegalStateException("only a member is one end of a pair");
        }
        ctx.header("Cache-Control", "no-store");
        try {
            Answers.json(ctx, 200, core.preshared().answer(member.node().id(), body));
        } catch (CryptoException e) {
            throw sealedAway();
        }
    }

    static ProblemException sealedAway() {
        return new ProblemException(
                503, ProblemType.UNAVAILABLE, "this manager cannot open the cluster's secrets now; ask another one");
    }

    void updateReach(Context ctx) {
        Reach body = Answers.body(ctx, Reach.class);
        if (Answers.caller(ctx) instanceof Caller.Member member) {
            // Two programs of one node would undo each other's changes, once a second and for ever.
            core.vantage().twins().of(member.node().id()).ifPresent(twice -> {
                throw new ProblemException(409, ProblemType.NODE_IN_TWO_PLACES, "this node " + twice);
            });
        }
        change(
                ctx,
                node -> node.endpoints().equals(body.endpoints()) && Objects.equals(node.services(), body.services()),
                node -> new Command.UpdateNode(node, body.endpoints(), body.services()));
    }

    void rotate(Context ctx) {
        change(ctx, Command.RotateNodeKey::new);
    }

    void quarantine(Context ctx) {
        Reason body = Answers.body(ctx, Reason.class);
        String reason = body.reason();
        if (reason == null || reason.isBlank()) {
            throw Answers.invalid("field 'reason' says why the node is quarantined");
        }
        Long seconds = body.seconds();
        if (seconds != null && (seconds < 1 || seconds > Limits.QUARANTINE.toSeconds())) {
            throw Answers.invalid("field 'seconds' lies between 1 and " + Limits.QUARANTINE.toSeconds());
        }
        Duration period = seconds == null ? null : Duration.ofSeconds(seconds);
        change(ctx, node -> new Command.QuarantineNode(node, reason, period));
    }

    void approve(Context ctx) {
        change(ctx, Command.ApproveNode::new);
    }

    void renew(Context ctx) {
        change(ctx, Command.RenewNode::new);
    }

    void rename(Context ctx) {
        NewName body = Answers.body(ctx, NewName.class);
        change(ctx, node -> new Command.RenameNode(node, body.name()));
    }

    void setTags(Context ctx) {
        Tags body = Answers.body(ctx, Tags.class);
        change(ctx, node -> new Command.TagNode(node, body.tags()));
    }

    void setHub(Context ctx) {
        HubOrNot body = Answers.body(ctx, HubOrNot.class);
        change(ctx, node -> new Command.SetHub(node, body.hub()));
    }

    void offerRoutes(Context ctx) {
        Networks body = Answers.body(ctx, Networks.class);
        change(
                ctx,
                node -> node.routes().offered().equals(body.networks()),
                node -> new Command.OfferRoutes(node, body.networks()));
    }

    void approveRoutes(Context ctx) {
        Networks body = Answers.body(ctx, Networks.class);
        boolean sameSite = Answers.flag(ctx, "same-site");
        change(ctx, node -> new Command.ApproveRoutes(node, body.networks(), sameSite));
    }

    void release(Context ctx) {
        change(ctx, Command.ReleaseNode::new);
    }

    /**
     * Removes a node, and revokes its token unless that is to be kept: with a token that still admits, a lost or
     * hostile node would be back in a minute.
     */
    void remove(Context ctx) {
        Caller caller = Answers.caller(ctx);
        RequestId request = Answers.requestId(ctx);
        String named = ctx.pathParam("id");
        String reason = ctx.queryParam("reason");
        boolean keepToken = Answers.flag(ctx, "keep-token");
        answers.laterEmpty(ctx, lookUp(named).thenCompose(node -> {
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
        if (!changes.take(node.id().text())) {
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
    private void change(Context ctx, Predicate<Node> known, Function<NodeId, Command> command) {
        String named = ctx.pathParam("id");
        Submission submission = new Submission(Answers.caller(ctx), Answers.requestId(ctx), command);
        answer(ctx, answers.newest().thenCompose(read -> {
            Node now = find(read.view(), named);
            if (!read.stale() && known.test(now)) {
                return CompletableFuture.completedFuture(now.id());
            }
            spend(now);
            return submit(submission, now.id());
        }));
    }

    private void change(Context ctx, Function<NodeId, Command> command) {
        Submission submission = new Submission(Answers.caller(ctx), Answers.requestId(ctx), command);
        answer(ctx, lookUp(ctx.pathParam("id")).thenCompose(node -> submit(submission, node)));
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

    private void answer(Context ctx, CompletionStage<NodeId> changed) {
        answers.later(ctx, changed, 200, node -> row(find(core.fabric().view(), node.text()), null));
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
