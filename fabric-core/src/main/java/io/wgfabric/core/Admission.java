package io.wgfabric.core;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.api.StateVersion;
import io.wgfabric.api.Token;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.JoinToken;
import io.wgfabric.core.crypto.JoinTokens;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.manager.NetmapPublisher;
import io.wgfabric.core.manager.RefusalLedger;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.presence.Presence;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand.JoinNode;
import io.wgfabric.core.wire.JoinAnswer;
import io.wgfabric.core.wire.JoinRequest;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Admits nodes: verifies the token, admits the node by one command, issues its certificate and signs its configuration.
 * Thread-safe.
 */
public final class Admission {
    private static final Logger LOGGER = System.getLogger(Admission.class.getName());

    /** The pause between two checks whether a node that has a successor is gone, and how long they go on. */
    private static final Duration LOOK = Duration.ofMillis(500);

    private static final Duration SUCCESSION = Presence.OFFLINE_AFTER.plusSeconds(2);

    private final ReplicatedFabric fabric;
    private final ClusterKeyring keyring;
    private final NetmapPublisher netmaps;
    private final RefusalLedger refusals;
    private final Function<FabricView, Bytes> sealingKey;
    private final InstantSource clock;
    private final Predicate<NodeId> isAway;

    /**
     * @param sealingKey gives the key that opens the secrets of a view; a joining manager gets it
     * @param isAway whether nothing is heard of a node any more
     */
    public Admission(
            ReplicatedFabric fabric,
            ClusterKeyring keyring,
            NetmapPublisher netmaps,
            RefusalLedger refusals,
            Function<FabricView, Bytes> sealingKey,
            InstantSource clock,
            Predicate<NodeId> isAway) {
        this.fabric = fabric;
        this.keyring = keyring;
        this.netmaps = netmaps;
        this.refusals = refusals;
        this.sealingKey = sealingKey;
        this.clock = clock;
        this.isAway = isAway;
    }

    /**
     * Admits a node, or completes exceptionally with {@link RejectedException} if it is refused; then nothing was
     * changed and no use was taken. It returns at once: threads of the fabric do the cryptography.
     *
     * @param from the network address of the one who asks, for the audit chain
     */
    public CompletionStage<JoinAnswer> join(JoinRequest request, String from) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(asked -> verify(asked, from), fabric.workers());
    }

    private CompletionStage<JoinAnswer> verify(JoinRequest request, String from) {
        JoinTokens.Checked checked = keyring.tokens().verify(request.token());
        if (checked instanceof JoinTokens.Checked.Refused refused) {
            refusals.record("join", refused.rejection().reason(), from);
            return CompletableFuture.failedFuture(new RejectedException(refused.rejection()));
        }
        JoinToken token = ((JoinTokens.Checked.Genuine) checked).token();
        PublicKey tlsKey;
        try {
            tlsKey = CertificateAuthority.subjectOf(request.certificateRequest());
        } catch (CryptoException e) {
            return invalid(e, from);
        }
        RequestId bound = recorded(request.request(), tlsKey);
        NodeId node = DerivedIds.node(keyring.cluster(), token.id().text(), bound);
        JoinNode command = new JoinNode(
                token.id(),
                node,
                request.role(),
                request.name(),
                request.keys(),
                request.endpoints(),
                request.services());
        Actor actor = new Actor(Actor.Kind.TOKEN, token.id().text(), from);
        return succeed(command, clock.instant().plus(SUCCESSION))
                .thenCompose(ready -> admit(actor, bound, command, tlsKey))
                .whenComplete((answer, failure) -> tell(actor, bound, answer, failure));
    }

    /** Whether a token would admit somebody now, as far as is known here. */
    public boolean wouldAdmit(String token) {
        return keyring.tokens().verify(token) instanceof JoinTokens.Checked.Genuine genuine
                && fabric.view()
                        .token(genuine.token().id())
                        .filter(known -> known.stateAt(fabric.time()) == Token.State.VALID)
                        .isPresent();
    }

    /** Logs what became of a join; a refusal is not told as loud, since anybody may be refused as often as he likes. */
    private static void tell(Actor actor, RequestId bound, @Nullable JoinAnswer answer, @Nullable Throwable failure) {
        if (answer != null) {
            Node node = answer.node();
            LOGGER.log(
                    Level.INFO,
                    "node {0} ({1}) joined from {2}, request {3}",
                    node.name(),
                    node.id(),
                    actor.from(),
                    bound);
        } else {
            LOGGER.log(Level.DEBUG, "a join from {0} failed: {1}, request {2}", actor.from(), failure, bound);
        }
    }

    /**
     * Removes the ephemeral node that this one succeeds, such as a container that was killed and starts again with the
     * token and the name of before. It waits until nothing is heard of the old node any more: otherwise somebody with
     * the token could drive out others who joined with it.
     */
    private CompletionStage<Void> succeed(JoinNode command, Instant end) {
        Node before = Optional.ofNullable(command.name())
                .flatMap(fabric.view()::node)
                .filter(node -> node.ephemeral()
                        && Objects.equals(node.token(), command.token())
                        && !node.id().equals(command.node())
                        && !node.isQuarantined())
                .orElse(null);
        if (before == null) {
            return CompletableFuture.completedFuture(null);
        }
        if (isAway.test(before.id())) {
            RequestId request = new RequestId("succeeded:" + before.id());
            return fabric.submit(
                            Actor.system("admission"),
                            request,
                            new RemoveNode(before.id(), "ephemeral, and its successor joins"))
                    .thenApply(outcome -> null);
        }
        if (!clock.instant().isBefore(end)) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(
                        () -> {}, CompletableFuture.delayedExecutor(LOOK.toMillis(), TimeUnit.MILLISECONDS))
                .thenCompose(later -> succeed(command, end));
    }

    private CompletionStage<JoinAnswer> admit(Actor actor, RequestId bound, JoinNode command, PublicKey tlsKey) {
        if (refusals.isNamed(Objects.requireNonNull(command.token()))) {
            return decide(actor, bound, command, tlsKey);
        }
        return fabric.rehearse(actor, bound, command).thenCompose(foreseen -> {
            if (foreseen instanceof Outcome.Rejected rejected) {
                refusals.record("join", rejected.rejection().reason(), actor.from());
                throw new RejectedException(rejected.rejection());
            }
            return decide(actor, bound, command, tlsKey);
        });
    }

    private CompletionStage<JoinAnswer> decide(Actor actor, RequestId bound, JoinNode command, PublicKey tlsKey) {
        NodeIdentity identity = new NodeIdentity(keyring.cluster(), command.role(), command.node());
        Revision asked = fabric.view().revision();
        // The certificate is issued before the command, so that a failure takes no use; it is handed out only if the
        // node is admitted.
        Bytes certificate = keyring.authority().issueEncoded(tlsKey, identity, clock.instant());
        return fabric.submitWithOthers(actor, bound, command)
                .thenApplyAsync(
                        outcome -> {
                            if (outcome instanceof Outcome.Rejected && command.token() != null) {
                                refusals.named(command.token());
                            }
                            Revision joined = outcome.orThrow().revision();
                            // A repeat gets the revision of the first join, and what was signed since may be as old.
                            return answer(
                                    fabric.view(),
                                    command.node(),
                                    joined.isBefore(asked) ? asked : joined,
                                    certificate);
                        },
                        fabric.workers());
    }

    private CompletionStage<JoinAnswer> invalid(CryptoException e, String from) {
        refusals.record("join", Reason.INVALID, from);
        return CompletableFuture.failedFuture(
                new RejectedException(new Rejection(Reason.INVALID, String.valueOf(e.getMessage()))));
    }

    /**
     * Returns the request id as the state has it. It hides the asker's own, which would otherwise stand in the audit
     * chain for all who may read it, and binds the TLS key: who repeats a join with another key asks for another node.
     */
    public static RequestId recorded(RequestId asked, PublicKey tlsKey) {
        Bytes hash = Bytes.sha256(asked.text().getBytes(StandardCharsets.UTF_8), new byte[1], tlsKey.getEncoded());
        return new RequestId("join:" + hash.hex());
    }

    /** @param since the oldest revision that the configuration may have; it may be from before the view */
    private JoinAnswer answer(FabricView view, NodeId id, Revision since, Bytes certificate) {
        Node node = view.node(id)
                .filter(member -> !member.isQuarantined())
                .orElseThrow(() -> new RejectedException(new Rejection(
                        Reason.NODE_UNKNOWN,
                        "this node joined and was removed or quarantined since; ask the operator")));
        SignedNetmap netmap = node.isPending()
                ? null
                : netmaps.since(new StateVersion(view.stateVersion().epoch(), since), view, id)
                        .orElseThrow()
                        .signed();
        boolean manager = node.role() == Role.MGMT;
        List<String> replication = manager
                ? view.managers().stream()
                        .filter(other -> !other.id().equals(id))
                        .map(Node::services)
                        .filter(Objects::nonNull)
                        .map(ManagerServices::replication)
                        .toList()
                : List.of();
        return new JoinAnswer(
                keyring.cluster(),
                node,
                certificate,
                keyring.authorities().told(),
                netmap == null ? null : netmap.base(),
                netmap == null || netmap.deltas().isEmpty() ? null : netmap.deltas(),
                manager ? sealingKey.apply(view) : null,
                replication);
    }
}
