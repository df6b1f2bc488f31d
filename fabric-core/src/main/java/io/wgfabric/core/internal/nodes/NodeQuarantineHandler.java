package io.wgfabric.core.internal.nodes;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.NodeState;
import io.wgfabric.core.internal.identity.NodeOwnerHandler;
import io.wgfabric.core.internal.membership.NameGuard;
import io.wgfabric.core.internal.membership.NodeLifecycle;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.Rejections;
import io.wgfabric.core.internal.state.StateTransaction;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Handles the commands that quarantine and release nodes. */
public final class NodeQuarantineHandler {

    private static final Duration MIN_DURATION = Duration.ofSeconds(1);

    private NodeQuarantineHandler() {}

    static CommandHandlerResult quarantine(StateTransaction tx, QuarantineNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return Rejections.nodeNotFound(command.node());
        }
        if (command.reason().length() > ClusterLimits.MAX_REASON_LENGTH) {
            return Rejections.reasonTooLong(node.id());
        }
        Duration period = command.duration();
        if (period != null
                && (period.compareTo(MIN_DURATION) < 0
                        || period.compareTo(ClusterLimits.MAX_QUARANTINE_DURATION) > 0)) {
            return rejected(
                    node.id(),
                    ProblemType.INVALID,
                    MessageCode.QUARANTINE_DURATION_INVALID,
                    ClusterLimits.MAX_QUARANTINE_DURATION.toDays());
        }
        if (node.isPending()) {
            return rejected(
                    node.id(), ProblemType.NODE_WRONG_STATE, MessageCode.QUARANTINE_OF_PENDING_NODE, node.name());
        }
        if (node.isQuarantined() && node.status().until() == null) {
            return rejected(
                    node.id(),
                    ProblemType.NODE_WRONG_STATE,
                    MessageCode.NODE_ALREADY_QUARANTINED,
                    node.name(),
                    node.status().reason());
        }
        if (NodeLifecycle.isLastActiveManager(tx, node)) {
            return NodeCommandHandler.lastManagerRejection(node.id(), MessageCode.LAST_MANAGER_QUARANTINE);
        }
        Instant until = period == null ? null : tx.time.plus(period).truncatedTo(ChronoUnit.MILLIS);
        NodeLifecycle.quarantine(tx, node, Message.text(command.reason()), until);

        return until == null
                ? accepted(node.id(), MessageCode.TEXT, command.reason())
                : accepted(node.id(), MessageCode.QUARANTINED_UNTIL, command.reason(), until);
    }

    static CommandHandlerResult release(StateTransaction tx, ReleaseNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return Rejections.nodeNotFound(command.node());
        }
        if (!node.isQuarantined()) {
            MessageCode code =
                    node.isPending() ? MessageCode.RELEASE_OF_PENDING_NODE : MessageCode.NODE_NOT_QUARANTINED;
            return rejected(node.id(), ProblemType.NODE_WRONG_STATE, code, node.name());
        }
        if (node.isSelfNamed() && NameGuard.isProtected(tx, node.name())) {
            // The node was quarantined while it was pending, and its name still needs approval.
            tx.updateNode(node.withState(
                    NodeState.PENDING, tx.time, JoinHandler.pendingCause(tx, node.name()), null, tx.actor));
        } else {
            activate(tx, node, MessageCode.RELEASED);
        }
        return accepted(node.id());
    }

    static CommandHandlerResult expire(StateTransaction tx, EndQuarantine command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return Rejections.nodeNotFound(command.node());
        }
        if (!node.isQuarantined()
                || !command.until().equals(node.status().until())
                || tx.time.isBefore(command.until())) {
            return rejected(
                    node.id(),
                    ProblemType.NODE_WRONG_STATE,
                    MessageCode.QUARANTINE_NOT_EXPIRED,
                    node.name(),
                    command.until());
        }
        activate(tx, node, MessageCode.QUARANTINE_EXPIRED);
        return accepted(node.id(), MessageCode.QUARANTINE_ENDED, node.status().reason());
    }

    public static boolean hasExpiredCause(Node node) {
        return node.status().reason().equals(MessageCode.QUARANTINE_EXPIRED.with());
    }

    private static void activate(StateTransaction tx, Node node, MessageCode cause) {
        tx.updateNode(node.withState(NodeState.ACTIVE, tx.time, cause.with(), null, tx.actor));
        NodeOwnerHandler.updateAccess(tx, node.id());
    }
}
