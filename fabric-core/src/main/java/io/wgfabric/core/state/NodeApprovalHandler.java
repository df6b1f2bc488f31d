package io.wgfabric.core.state;

import static io.wgfabric.core.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.state.CommandHandlerResult.rejected;

import io.wgfabric.api.Command.ApproveNode;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.node.Node;

/** Handles the approval of pending nodes, and of the names that nodes chose for themselves. */
final class NodeApprovalHandler {
    private NodeApprovalHandler() {}

    static CommandHandlerResult approve(StateTransaction tx, ApproveNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return NodeCommandHandler.nodeNotFound(command.node());
        }
        if (!node.isPending() && !(node.isActive() && node.isSelfNamed())) {
            String template = node.isQuarantined()
                    ? "node %s is quarantined, not pending approval; use 'fabric node release'"
                    : "node %s is not pending approval";
            return rejected(node.id(), Reason.NODE_WRONG_STATE, template, node.name());
        }
        Node approved = NameGuard.approveName(tx, node);
        tx.updateNode(
                node.isPending()
                        ? approved.withState(Node.State.ACTIVE, tx.time, "approved", null, tx.actor)
                        : approved);
        return accepted(node.id(), "name %s", node.name());
    }
}
