package io.wgfabric.core.internal.nodes;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.managers.RaftVoterController;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Manages nodes through the commands of the state machine. */
public final class NodeService {

    private final FabricStateReplica fabric;
    private final RequestExecutor requests;
    private final NodeJoinService admission;

    public NodeService(FabricStateReplica fabric, RequestExecutor requests, NodeJoinService admission) {
        this.fabric = fabric;
        this.requests = requests;
        this.admission = admission;
    }

    public CompletionStage<Node> joinPlain(
            RequestId request,
            String remoteAddress,
            String token,
            NodeName name,
            PublicKey key,
            @Nullable Endpoint endpoint) {
        Objects.requireNonNull(request, "request");
        Objects.requireNonNull(token, "token");
        Objects.requireNonNull(name, "name");
        // The node has no spare interface. A hash is unique, the same in a retry, and has no known private key.
        var keys =
                new NodePublicKeys(key, PublicKey.of(Bytes.sha256(key.bytes()).toArray()));
        NodeEndpoints endpoints = endpoint == null
                ? NodeEndpoints.fixedAt(List.of(), NodeEndpoints.NONE.mainPort())
                : NodeEndpoints.fixedAt(List.of(endpoint.address()), endpoint.port());
        return requests.execute(() -> admission
                .joinPlain(request, remoteAddress, token, name, keys, endpoints)
                .thenApplyAsync(
                        node -> fabric.view()
                                .node(node)
                                .orElseThrow(() -> RequestExecutor.rejection(
                                        ProblemType.NODE_UNKNOWN, "node " + name + " was removed after it joined")),
                        fabric.workers()));
    }

    public CompletionStage<Node> approve(Actor actor, RequestId request, NodeId node) {
        return update(actor, request, node, new ApproveNode(node));
    }

    public CompletionStage<Node> quarantine(
            Actor actor, RequestId request, NodeId node, String reason, @Nullable Duration duration) {
        if (reason.isBlank()) {
            return CompletableFuture.failedFuture(
                    RequestExecutor.rejection(ProblemType.INVALID, "field 'reason' is required to quarantine a node"));
        }
        return update(actor, request, node, new QuarantineNode(node, reason, duration))
                .thenCompose(
                        changed -> requests.execute(() -> awaitLossOfVote(node).thenApply(ignored -> changed)));
    }

    public CompletionStage<Node> release(Actor actor, RequestId request, NodeId node) {
        return update(actor, request, node, new ReleaseNode(node));
    }

    public CompletionStage<Node> rename(Actor actor, RequestId request, NodeId node, NodeName name) {
        return update(actor, request, node, new RenameNode(node, name));
    }

    public CompletionStage<Node> setTags(
            Actor actor, RequestId request, NodeId node, Set<String> tags, @Nullable String ifMatch) {
        return update(actor, request, node, new TagNode(node, new TreeSet<>(tags), ifMatch));
    }

    public CompletionStage<Node> grantTag(
            Actor actor, RequestId request, NodeId node, String tag, Duration duration, String reason) {
        return update(actor, request, node, new GrantTag(node, tag, duration, reason));
    }

    public CompletionStage<Node> setHub(Actor actor, RequestId request, NodeId node, boolean hub) {
        return update(actor, request, node, new SetHub(node, hub));
    }

    public CompletionStage<Node> approveRoutes(
            Actor actor,
            RequestId request,
            NodeId node,
            List<Prefix> routes,
            boolean sameSite,
            @Nullable String ifMatch) {
        return update(actor, request, node, new ApproveRoutes(node, routes, sameSite, ifMatch));
    }

    public CompletionStage<Node> rotateKeys(Actor actor, RequestId request, NodeId node) {
        return update(actor, request, node, new RotateNodeKey(node));
    }

    public CompletionStage<Void> remove(Actor actor, RequestId request, NodeId node, String reason, boolean keepToken) {
        Objects.requireNonNull(actor, "actor");
        Objects.requireNonNull(request, "request");
        MessageCode defaultReason = actor.id().equals(node.text()) ? MessageCode.LEFT : MessageCode.REMOVED;
        Command remove = new RemoveNode(node, reason.isBlank() ? defaultReason.with() : Message.text(reason));
        return requests.execute(() -> {
            requireQuorumWithout(node);
            // A removal that will be rejected must leave the token as it is.
            CompletionStage<Void> revocation = keepToken
                    ? CompletableFuture.completedFuture(null)
                    : fabric.dryRun(actor, request, remove)
                            .thenCompose(outcome -> outcome instanceof CommandOutcome.Accepted
                                    ? revokeTokenOf(fabric.view(), node, actor)
                                    : CompletableFuture.completedFuture(null));
            return revocation
                    .thenCompose(ignored -> fabric.submit(actor, request, remove))
                    .thenAcceptAsync(CommandOutcome::orThrow, fabric.workers())
                    .thenCompose(ignored -> awaitLossOfVote(node));
        });
    }

    /** Waits until a removed or quarantined manager can be stopped. While it votes, the others may need it. */
    private CompletionStage<Void> awaitLossOfVote(NodeId node) {
        Predicate<RaftMemberStatus> isDone =
                status -> !RaftVoterController.mustLeave(fabric.view(), status, node.text());
        if (isDone.test(fabric.log().status())) {
            return CompletableFuture.completedFuture(null);
        }
        return fabric.awaitStatus(isDone)
                .thenAcceptAsync(
                        done -> {
                            if (!done) {
                                throw new ReplicatedLogException(
                                        ReplicatedLogException.Outcome.UNKNOWN,
                                        "manager " + node
                                                + " has lost its access, but still has its vote; keep it running");
                            }
                        },
                        fabric.workers());
    }

    private CompletionStage<Void> revokeTokenOf(FabricStateView view, NodeId node, Actor actor) {
        Optional<TokenId> usableToken = view.node(node)
                .map(Node::token)
                .flatMap(view::token)
                .filter(token -> token.role() != NodeRole.DEVICE && token.isUsableAt(fabric.time()))
                .map(Token::id);
        if (usableToken.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        RequestId requestId = new RequestId("remove:" + node + ":" + usableToken.get());
        Command revoke = new RevokeToken(usableToken.get(), false);
        return fabric.submit(actor, requestId, revoke).thenAccept(CommandOutcome::orThrow);
    }

    /**
     * Checks that the remaining managers have a quorum without this node. Otherwise they could commit nothing after the
     * removal, not even a new manager. A retry after the node is gone is left to the command.
     */
    private void requireQuorumWithout(NodeId node) {
        RaftMemberStatus log = fabric.log().status();
        String member = node.text();
        if (fabric.view().managers().size() < 2
                || !log.voters().contains(member)
                || fabric.view().node(node).isEmpty()) {
            return;
        }
        if (log.voters().size() == 1) {
            throw RequestExecutor.rejection(
                    ProblemType.QUORUM_AT_RISK, "this manager is the only voter; start another manager first");
        }
        if (!log.reachesMajorityAfterRemoving(member)) {
            int remaining = log.voters().size() - 1;
            long connected = log.connectedVotersExcept(member);
            int quorum = remaining / 2 + 1;
            throw RequestExecutor.rejection(
                    ProblemType.QUORUM_AT_RISK,
                    "removing this manager would lose quorum: " + connected + " of the " + remaining
                            + " remaining voters are connected, " + quorum
                            + " required; reconnect or remove the unreachable managers first");
        }
    }

    private CompletionStage<Node> update(Actor actor, RequestId request, NodeId node, Command command) {
        return requests.write(
                actor,
                request,
                () -> command,
                view -> view.node(node)
                        .orElseThrow(() -> RequestExecutor.rejection(
                                ProblemType.NODE_UNKNOWN,
                                "node " + node + " was changed, but has since been removed")));
    }
}
