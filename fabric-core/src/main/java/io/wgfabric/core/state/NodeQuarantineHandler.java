package io.wgfabric.core.state;

import static io.wgfabric.core.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.state.CommandHandlerResult.rejected;

import io.wgfabric.api.Command.QuarantineNode;
import io.wgfabric.api.Command.ReleaseNode;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.ClusterLimits;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TemplatedMessage;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.state.InternalCommand.EndQuarantine;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/** Handles the commands that quarantine and release nodes. */
final class NodeQuarantineHandler {
    private static final TemplatedMessage EXPIRED_CAUSE = TemplatedMessage.of("quarantine expired");

    private static final Duration MIN_DURATION = Duration.ofSeconds(1);

    private NodeQuarantineHandler() {}

    static CommandHandlerResult quarantine(StateTransaction tx, QuarantineNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (command.reason().length() > ClusterLimits.MAX_REASON_LENGTH) {
            return NodeCommandHandler.reasonTooLong(node.id());
        }
        Duration period = command.period();
        if (period != null
                && (period.compareTo(MIN_DURATION) < 0
                        || period.compareTo(ClusterLimits.MAX_QUARANTINE_DURATION) > 0)) {
            String template = "the quarantine duration must be between 1 second and %s days";
            return rejected(node.id(), Reason.INVALID, template, ClusterLimits.MAX_QUARANTINE_DURATION.toDays());
        }
        if (node.isPending()) {
            String template = "node %s is pending approval and cannot be quarantined; remove it instead";
            return rejected(node.id(), Reason.NODE_WRONG_STATE, template, node.name());
        }
        if (node.isQuarantined() && node.status().until() == null) {
            String template = "node %s is already quarantined: %s";
            return rejected(
                    node.id(),
                    Reason.NODE_WRONG_STATE,
                    template,
                    node.name(),
                    node.status().cause());
        }
        if (NodeCommandHandler.isLastActiveManager(tx, node)) {
            return NodeCommandHandler.lastManagerRejection(node.id(), "quarantined");
        }
        Instant until = period == null ? null : tx.time.plus(period).truncatedTo(ChronoUnit.MILLIS);
        applyQuarantine(tx, node, command.reason(), until);
        if (node.rotation() != null) {
            KeyRotationHandler.resumeWaiting(tx);
        }
        return until == null
                ? accepted(node.id(), "%s", command.reason())
                : accepted(node.id(), "%s; until %s", command.reason(), until);
    }

    /**
     * Blocks network access for all nodes that joined with the given token. This quarantine does not expire. Returns
     * the text for the audit log. Scans all nodes only if this aborts a key rotation.
     */
    static TemplatedMessage quarantineJoinedNodes(StateTransaction tx, Token token) {
        String reason = "its token " + token.id() + " was revoked";
        int count = 0;
        boolean skippedLastManager = false;
        boolean abortedRotation = false;
        for (NodeId id : token.nodes()) {
            Node node = tx.nodes().get(id);
            if (node == null || (node.isQuarantined() && node.status().until() == null)) {
                continue;
            }
            if (NodeCommandHandler.isLastActiveManager(tx, node)) {
                skippedLastManager = true;
                continue;
            }
            abortedRotation |= node.rotation() != null;
            applyQuarantine(tx, node, reason, null);
            count++;
        }
        if (abortedRotation) {
            KeyRotationHandler.resumeWaiting(tx);
        }
        return TemplatedMessage.of(
                "quarantined %s nodes%s", count, skippedLastManager ? ", but not the last manager" : "");
    }

    private static void applyQuarantine(StateTransaction tx, Node node, String reason, @Nullable Instant until) {
        tx.updateNode(node.withRotation(null).withState(Node.State.QUARANTINED, tx.time, reason, until, tx.actor));
        SubnetRoutingHandler.failOverRoutes(tx, node);
    }

    static CommandHandlerResult release(StateTransaction tx, ReleaseNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (!node.isQuarantined()) {
            String template = node.isPending()
                    ? "node %s is pending approval, not quarantined; use 'fabric node approve'"
                    : "node %s is not quarantined";
            return rejected(node.id(), Reason.NODE_WRONG_STATE, template, node.name());
        }
        if (node.isSelfNamed() && NameGuard.isReferenced(tx, node.name())) {
            // The node was quarantined while it was pending, and its name still needs approval.
            tx.updateNode(node.withState(
                    Node.State.PENDING, tx.time, JoinHandler.pendingCause(tx, node.name()), null, tx.actor));
        } else {
            activate(tx, node, "released");
        }
        return accepted(node.id(), "");
    }

    static CommandHandlerResult expire(StateTransaction tx, EndQuarantine command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (!node.isQuarantined()
                || !command.until().equals(node.status().until())
                || tx.time.isBefore(command.until())) {
            String template = "node %s has no quarantine that expired at %s";
            return rejected(node.id(), Reason.NODE_WRONG_STATE, template, node.name(), command.until());
        }
        activate(tx, node, tx.render(EXPIRED_CAUSE));
        return accepted(node.id(), "quarantined for: %s", node.status().cause());
    }

    static boolean hasExpiredCause(Node node) {
        String cause = node.status().cause();
        return cause.equals(EXPIRED_CAUSE.toString()) || cause.equals(LegacyMessageTemplates.render(EXPIRED_CAUSE));
    }

    private static void activate(StateTransaction tx, Node node, String cause) {
        tx.updateNode(node.withState(Node.State.ACTIVE, tx.time, cause, null, tx.actor));
    }
}
