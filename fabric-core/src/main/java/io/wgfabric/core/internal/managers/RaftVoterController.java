package io.wgfabric.core.internal.managers;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reconciles the Raft voters with the active managers. It runs on every manager that serves, because the leader may be
 * a removed manager that does not. Each manager requests its own vote, so one that never finishes starting cannot cost
 * the others their quorum. Thread-safe.
 */
public final class RaftVoterController {
    /** The timeout for a Raft membership change. It allows time for a learner to catch up. */
    private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOGGER = System.getLogger(RaftVoterController.class.getName());

    private final StateReplica fabric;
    private final ReplicatedLog log;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);
    private boolean wantsVote;

    public RaftVoterController(StateReplica fabric, ReplicatedLog log) {
        this.fabric = fabric;
        this.log = log;
    }

    /** Makes this manager a voter from now on, whenever it is active. */
    public synchronized void enablePromotion() {
        wantsVote = true;
        tick();
    }

    /** Requests one change at a time, as Raft requires. Never blocks. */
    public synchronized void tick() {
        RaftMemberStatus status = log.status();
        if (!pending.toCompletableFuture().isDone() || status.leader() == null) {
            return;
        }
        FabricStateView view = fabric.view();
        String self = status.self();
        Optional<String> leaving = status.voters().stream()
                .filter(voter -> mustLeave(view, status, voter))
                .findFirst();
        if (leaving.isPresent() && status.voters().size() > 1) {
            // The leader drops the requests of a manager that is not active.
            if (status.isLeader() || isActive(view, self)) {
                pending = logVoterChange("remove", leaving.get(), log.removeVoter(leaving.get(), VOTER_CHANGE_TIMEOUT));
            }
        } else if (wantsVote && !status.voters().contains(self) && isActive(view, self)) {
            pending = logVoterChange("add", self, log.addVoter(self, VOTER_CHANGE_TIMEOUT));
        }
    }

    private static boolean isActive(FabricStateView view, String member) {
        return NodeId.isValid(member)
                && view.node(new NodeId(member)).filter(Node::isActive).isPresent();
    }

    /**
     * Returns whether a member has a vote that it is about to lose. A quarantined manager regains its vote on release,
     * so it loses it only if the remaining voters have a quorum.
     */
    public static boolean mustLeave(FabricStateView view, RaftMemberStatus status, String member) {
        if (!NodeId.isValid(member) || !status.voters().contains(member)) {
            return false;
        }
        NodeId id = new NodeId(member);
        return view.node(id)
                .map(node -> !node.isActive() && status.reachesMajorityAfterRemoving(member))
                .orElseGet(() -> view.isRemovedManager(id));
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
