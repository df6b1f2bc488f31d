package io.wgfabric.core.internal.manager;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reconciles the Raft voters with the active managers. */
final class RaftVoterController {
    /** The timeout for a Raft membership change. It allows time for a learner to catch up. */
    private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOGGER = System.getLogger(RaftVoterController.class.getName());

    private final ReplicatedLog log;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);

    RaftVoterController(ReplicatedLog log) {
        this.log = log;
    }

    /** Adds or removes one voter at a time, as Raft requires. */
    void reconcile(FabricStateView view, RaftMemberStatus status) {
        if (!pending.toCompletableFuture().isDone()) {
            return;
        }
        Optional<String> joining = view.managers().stream()
                .filter(Node::isActive)
                .map(node -> node.id().text())
                .filter(id ->
                        !status.voters().contains(id) && status.connected().contains(id))
                .findFirst();
        Optional<String> leaving = status.voters().stream()
                .filter(id -> NodeId.isValid(id) && mustLeave(view, status, new NodeId(id)))
                .findFirst();
        // Remove before adding, so that a learner that never catches up cannot keep a dead manager in the voter set.
        if (leaving.isPresent()) {
            pending = logVoterChange("remove", leaving.get(), log.removeVoter(leaving.get(), VOTER_CHANGE_TIMEOUT));
        } else if (joining.isPresent()) {
            pending = logVoterChange("add", joining.get(), log.addVoter(joining.get(), VOTER_CHANGE_TIMEOUT));
        }
    }

    /**
     * Returns whether a voter must be removed. A quarantined manager regains its vote on release, so it is removed only
     * if the remaining voters have a quorum.
     */
    private static boolean mustLeave(FabricStateView view, RaftMemberStatus status, NodeId id) {
        Optional<Node> node = view.node(id);
        if (node.isEmpty()) {
            return !view.nodes().isEmpty();
        }
        long connectedVoters = status.voters().stream()
                .filter(voter -> !voter.equals(id.text()) && status.connected().contains(voter))
                .count();
        return !node.get().isActive() && connectedVoters >= (status.voters().size() - 1) / 2 + 1;
    }

    private static CompletionStage<?> logVoterChange(String action, String voter, CompletionStage<Void> change) {
        return change.whenComplete((done, failure) -> {
            if (failure == null) {
                LOGGER.log(Level.INFO, "Completed the request to {0} Raft voter {1}", action, voter);
            } else {
                String message = "Failed to {0} Raft voter {1}; will retry: {2}";
                LOGGER.log(Level.DEBUG, message, action, voter, failure.getMessage());
            }
        });
    }
}
