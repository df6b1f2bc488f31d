package io.wgfabric.core.internal.nodes;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.tokens.TokenInfo;
import io.wgfabric.core.internal.audit.RejectedRequestAuditor;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.configs.NetmapPublisher;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.DeterministicIdGenerator;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Admits nodes to the cluster. It verifies the join token, commits the join as one command, issues the node's
 * certificate and signs its netmap. Thread-safe.
 */
public final class NodeJoinService {
    private static final Logger LOGGER = System.getLogger(NodeJoinService.class.getName());

    /** How long a join waits for the lease of its predecessor to run out. An agent retries a join for 90 s. */
    private static final Duration MAX_NAME_WAIT = Duration.ofMinutes(1);

    private static final Executor NEXT_POLL = CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS);

    private final FabricStateReplica fabric;
    private final ClusterKeyring keyring;
    private final NetmapPublisher netmaps;
    private final RejectedRequestAuditor rejections;
    private final Function<FabricStateView, Bytes> sealingKey;
    private final InstantSource clock;
    private final @Nullable NodePresenceTracker presence;

    /** @param presence null if nodes send no heartbeats, so that none is ever replaced */
    public NodeJoinService(
            FabricStateReplica fabric,
            ClusterKeyring keyring,
            NetmapPublisher netmaps,
            RejectedRequestAuditor rejections,
            Function<FabricStateView, Bytes> sealingKey,
            InstantSource clock,
            @Nullable NodePresenceTracker presence) {
        this.fabric = fabric;
        this.keyring = keyring;
        this.netmaps = netmaps;
        this.rejections = rejections;
        this.sealingKey = sealingKey;
        this.clock = clock;
        this.presence = presence;
    }

    /**
     * Admits a node asynchronously; the cryptography runs on worker threads. If the join is rejected, the stage fails
     * with {@link CommandRejectedException}, nothing changes and no token use is consumed.
     *
     * @param remoteAddress the client's network address, for the audit log
     */
    public CompletionStage<JoinResponse> join(JoinRequest request, String remoteAddress) {
        return join(request, remoteAddress, fabric.workers());
    }

    /** Like {@link #join(JoinRequest, String)}, but verifies the request on the given executor. */
    public CompletionStage<JoinResponse> join(JoinRequest request, String remoteAddress, Executor verifier) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(joinRequest -> verify(joinRequest, remoteAddress), verifier);
    }

    private CompletionStage<JoinResponse> verify(JoinRequest request, String remoteAddress) {
        JoinToken token = verifyToken(request.token(), remoteAddress);
        PublicKey tlsKey;
        try {
            tlsKey = CertificateAuthority.verifyCsr(request.certificateRequest());
        } catch (CryptoException e) {
            return rejectInvalid(e, remoteAddress);
        }
        RequestId requestId = JoinRequest.deriveRequestId(request.requestId(), tlsKey);
        NodeId node =
                DeterministicIdGenerator.node(keyring.cluster(), token.id().text(), requestId);
        JoinNode command = new JoinNode(
                token.id(),
                node,
                request.role(),
                request.name(),
                request.keys(),
                request.endpoints(),
                request.services());
        Actor actor = new Actor(Actor.Kind.TOKEN, token.id().text(), remoteAddress);
        CompletionStage<Void> vacated = presence == null
                ? CompletableFuture.completedFuture(null)
                : replacePredecessor(actor, requestId, command, presence, presence.now());
        return vacated.thenCompose(
                        ignored -> admit(actor, requestId, command, () -> commit(actor, requestId, command, tlsKey)))
                .whenComplete((response, failure) -> logResult(actor, requestId, response, failure));
    }

    /** Admits a plain WireGuard node for the embedding application. It gets no certificate, because it calls no API. */
    CompletionStage<NodeId> joinPlain(
            RequestId clientRequest,
            String remoteAddress,
            String tokenText,
            NodeName name,
            NodePublicKeys keys,
            NodeEndpoints endpoints) {
        // As in every join, a hash keeps the client's text out of the audit log.
        Bytes hash = Bytes.sha256(clientRequest.text().getBytes(StandardCharsets.UTF_8));
        RequestId request = new RequestId("join:" + hash.hex());
        return CompletableFuture.supplyAsync(() -> verifyToken(tokenText, remoteAddress), fabric.workers())
                .thenComposeAsync(
                        token -> {
                            NodeId node = DeterministicIdGenerator.node(
                                    keyring.cluster(), token.id().text(), request);
                            var command = new JoinNode(token.id(), node, NodeRole.PEER, name, keys, endpoints, null);
                            Actor actor = new Actor(Actor.Kind.TOKEN, token.id().text(), remoteAddress);
                            return admit(actor, request, command, () -> submit(actor, request, command))
                                    .thenApply(joinedAt -> node);
                        },
                        fabric.workers());
    }

    private JoinToken verifyToken(String text, String remoteAddress) {
        JoinTokenCodec.Verification verification = keyring.tokens().verify(text);
        if (verification instanceof JoinTokenCodec.Verification.Invalid invalid) {
            rejections.record("join", invalid.rejection().reason(), remoteAddress);
            throw new CommandRejectedException(invalid.rejection());
        }
        return ((JoinTokenCodec.Verification.Valid) verification).token();
    }

    /** Returns whether a join token is currently valid according to the local replica. */
    public boolean wouldAdmit(String token) {
        return keyring.tokens().verify(token) instanceof JoinTokenCodec.Verification.Valid valid
                && fabric.view()
                        .token(valid.token().id())
                        .filter(stored -> stored.stateAt(fabric.time()) == TokenInfo.State.VALID)
                        .isPresent();
    }

    /** Logs the result of a join. Failures are logged at debug level, because any client can cause them. */
    private static void logResult(
            Actor actor, RequestId requestId, @Nullable JoinResponse response, @Nullable Throwable failure) {
        if (response != null) {
            JoinResponse.RegisteredNode node = response.node();
            String message = "Node {0} ({1}) joined from {2}, request {3}";
            LOGGER.log(Level.INFO, message, node.name(), node.id(), actor.remoteAddress(), requestId);
        } else {
            LOGGER.log(Level.DEBUG, "Join request {2} from {0} failed: {1}", actor.remoteAddress(), failure, requestId);
        }
    }

    /**
     * Removes the old ephemeral node that a joining node replaces. An example is a killed container that restarts with
     * the same token and name. A token holder must not evict live nodes, so this waits until the old node either renews
     * its lease or loses it. A replica of a service does not wait, because any name suits it.
     */
    private CompletionStage<Void> replacePredecessor(
            Actor actor, RequestId requestId, JoinNode command, NodePresenceTracker tracker, Instant start) {
        FabricStateView view = fabric.view();
        Token token = Optional.ofNullable(command.token()).flatMap(view::token).orElse(null);
        if (token == null || !token.isUsableAt(fabric.time()) || isRetry(command)) {
            return CompletableFuture.completedFuture(null);
        }
        NodeId predecessor = view.node(JoinHandler.preferredName(command.node(), command.name(), token))
                .filter(node -> node.ephemeral() && token.id().equals(node.token()) && !node.isQuarantined())
                .map(Node::id)
                .orElse(null);
        if (predecessor == null) {
            return CompletableFuture.completedFuture(null);
        }
        if (tracker.mayGiveUpOn(predecessor, Duration.ZERO)) {
            return removeIfAdmissible(actor, requestId, command, predecessor);
        }
        boolean isReplica = token.name() == null
                && token.tags().stream()
                        .anyMatch(view.cluster().orElseThrow().dns().services().values()::contains);
        boolean isAlive = tracker.last(predecessor)
                .filter(last -> last.at().isAfter(start))
                .isPresent();
        Instant deadline = start.plus(MAX_NAME_WAIT);
        return isReplica || isAlive || tracker.isMassFailure() || tracker.now().isAfter(deadline)
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(() -> {}, NEXT_POLL)
                        .thenCompose(ignored -> replacePredecessor(actor, requestId, command, tracker, start));
    }

    private boolean isRetry(JoinNode command) {
        FabricStateView view = fabric.view();
        return view.node(command.node()).isPresent()
                || view.removedNode(command.node()).isPresent();
    }

    /** Removes a predecessor, unless the join would be rejected even without it. */
    private CompletionStage<Void> removeIfAdmissible(
            Actor actor, RequestId requestId, JoinNode command, NodeId predecessor) {
        RequestId request = new RequestId("succeeded:" + predecessor);
        RemoveNode remove = new RemoveNode(predecessor, MessageCode.EPHEMERAL_NODE_REPLACED.with());
        return fabric.dryRun(actor, requestId, command).thenCompose(dryRun -> {
            boolean failsAnyway = dryRun instanceof CommandOutcome.Rejected rejected
                    && rejected.rejection().reason() != ProblemType.NAME_TAKEN
                    && rejected.rejection().reason() != ProblemType.POOL_EXHAUSTED;
            return isRetry(command) || failsAnyway
                    ? CompletableFuture.completedFuture(null)
                    : fabric.submit(Actor.system("admission"), request, remove).thenApply(outcome -> null);
        });
    }

    private <T> CompletionStage<T> admit(
            Actor actor, RequestId requestId, JoinNode command, Supplier<CompletionStage<T>> commit) {
        if (rejections.shouldAudit(Objects.requireNonNull(command.token()))) {
            return commit.get();
        }
        return fabric.dryRun(actor, requestId, command).thenCompose(dryRun -> {
            if (dryRun instanceof CommandOutcome.Rejected rejected) {
                rejections.record("join", rejected.rejection().reason(), actor.remoteAddress());
                throw new CommandRejectedException(rejected.rejection());
            }
            return commit.get();
        });
    }

    private CompletionStage<JoinResponse> commit(Actor actor, RequestId requestId, JoinNode command, PublicKey tlsKey) {
        NodeIdentity identity = new NodeIdentity(keyring.cluster(), command.role(), command.node());
        Revision submittedAt = fabric.view().revision();
        // Issue the certificate first, so that a failure does not consume a token use. It is returned only if the node
        // is admitted.
        Bytes certificate = keyring.ca().issueEncoded(tlsKey, identity, clock.instant());
        return submit(actor, requestId, command)
                .thenApplyAsync(
                        joinedAt -> {
                            // A retry returns the revision of the original join, whose netmap would be out of date.
                            Revision minRevision = joinedAt.isBefore(submittedAt) ? submittedAt : joinedAt;
                            return buildResponse(fabric.view(), command.node(), minRevision, certificate);
                        },
                        fabric.workers());
    }

    /** Submits a join, and returns the revision at which the node joined. */
    private CompletionStage<Revision> submit(Actor actor, RequestId requestId, JoinNode command) {
        return fabric.submitBatched(actor, requestId, command).thenApply(outcome -> {
            if (outcome instanceof CommandOutcome.Rejected && command.token() != null) {
                rejections.recordAudited(command.token());
            }
            return outcome.orThrow().revision();
        });
    }

    private CompletionStage<JoinResponse> rejectInvalid(CryptoException e, String remoteAddress) {
        rejections.record("join", ProblemType.INVALID, remoteAddress);
        return CompletableFuture.failedFuture(new CommandRejectedException(
                new CommandRejection(ProblemType.INVALID, String.valueOf(e.getMessage()))));
    }

    private JoinResponse buildResponse(FabricStateView view, NodeId id, Revision minRevision, Bytes certificate) {
        Node node =
                view.node(id).filter(member -> !member.isQuarantined()).orElseThrow(NodeJoinService::excludedAfterJoin);
        SignedNetmap netmap = node.isPending()
                ? null
                : netmaps.atLeast(new StateVersion(view.stateVersion().epoch(), minRevision), view, id)
                        .orElseThrow(NodeJoinService::excludedAfterJoin)
                        .signed();
        boolean manager = node.role() == NodeRole.MGMT;
        List<String> replication = manager
                ? view.managers().stream()
                        .filter(other -> !other.id().equals(id))
                        .map(Node::services)
                        .filter(Objects::nonNull)
                        .map(ManagerEndpoints::replication)
                        .toList()
                : List.of();
        return new JoinResponse(
                keyring.cluster(),
                JoinResponse.RegisteredNode.of(node),
                certificate,
                keyring.trustBundle().entries(),
                netmap == null ? null : netmap.base(),
                netmap == null || netmap.deltas().isEmpty() ? null : netmap.deltas(),
                manager ? sealingKey.apply(view) : null,
                replication);
    }

    private static CommandRejectedException excludedAfterJoin() {
        return new CommandRejectedException(new CommandRejection(
                ProblemType.NODE_UNKNOWN,
                "this node was removed or quarantined after it joined; contact the cluster operator"));
    }
}
