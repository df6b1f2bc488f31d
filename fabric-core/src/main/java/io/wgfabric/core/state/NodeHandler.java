package io.wgfabric.core.state;

import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RenameNode;
import io.wgfabric.api.Command.RenewNode;
import io.wgfabric.api.Command.TagNode;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.state.InternalCommand.UpdateNode;
import java.util.Collections;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Handles the commands that update, remove, renew, rename or tag an existing node. */
final class NodeHandler {
    private NodeHandler() {}

    static HandlerResult nodeNotFound(NodeId node) {
        return HandlerResult.rejected(node, Reason.NODE_UNKNOWN, "no node " + node + "; see 'fabric node list'");
    }

    static HandlerResult update(StateTransaction tx, UpdateNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return nodeNotFound(command.node());
        }
        if (node.isManager() != (command.services() != null)) {
            return HandlerResult.rejected(
                    node.id(), Reason.INVALID, "a manager, and only a manager, says where its services are");
        }
        HandlerResult levelRejection = FeatureLevelHandler.validate(tx, node.id(), command.services());
        if (levelRejection != null) {
            return levelRejection;
        }
        tx.updateNode(node.withEndpoints(command.endpoints(), command.services()));
        return HandlerResult.accepted(
                node.id(), "endpoints " + command.endpoints().addresses());
    }

    static HandlerResult remove(StateTransaction tx, RemoveNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return nodeNotFound(command.node());
        }
        if (command.reason().length() > Limits.MAX_REASON_LENGTH) {
            return reasonTooLong(node.id());
        }
        if (isLastActiveManager(tx, node)) {
            return lastManagerRejection(node.id(), "removed");
        }
        tx.removeNode(node, command.reason());
        RoutingHandler.failOverRoutes(tx, node);
        PresharedKeyHandler.deleteUnusedSecrets(tx);
        if (node.rotation() != null) {
            KeyRotationHandler.resumeWaiting(tx);
        }
        return HandlerResult.accepted(node.id(), "name " + node.name() + ": " + command.reason());
    }

    /**
     * Allows a node to renew its certificate as if it had just expired, by resetting the start time of the node's
     * status.
     */
    static HandlerResult renew(StateTransaction tx, RenewNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return nodeNotFound(command.node());
        }
        if (node.isManager()) {
            return HandlerResult.rejected(
                    node.id(),
                    Reason.INVALID,
                    "manager " + node.name() + " issues its own certificate; start it: fabric server run");
        }
        if (!node.isActive()) {
            return HandlerResult.rejected(
                    node.id(),
                    Reason.NODE_WRONG_STATE,
                    "node " + node.name() + " is "
                            + (node.isPending()
                                    ? "waiting for approval; let it in with 'fabric node approve'"
                                    : "quarantined; let it in with 'fabric node release'"));
        }
        tx.updateNode(node.withState(Node.State.ACTIVE, tx.time, "let in again", null, tx.actor));
        return HandlerResult.accepted(node.id(), "name " + node.name());
    }

    static HandlerResult rename(StateTransaction tx, RenameNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return nodeNotFound(command.node());
        }
        NodeName oldName = node.name();
        NodeName name = command.name();
        if (name.equals(oldName)) {
            return HandlerResult.accepted(node.id(), "its name was " + name + " already");
        }
        HandlerResult rejection = validateName(tx, node.id(), name);
        if (rejection != null) {
            return rejection;
        }
        for (boolean v4 : new boolean[] {true, false}) {
            Address reservedAddress = tx.addresses.reservedFor(name, v4);
            if (reservedAddress != null) {
                return HandlerResult.rejected(
                        node.id(),
                        Reason.ADDRESS_TAKEN,
                        "address " + reservedAddress + " is reserved for the next node named " + name
                                + "; drop that first with 'fabric ipam release " + reservedAddress + "'");
            }
        }
        for (boolean v4 : new boolean[] {true, false}) {
            Address ownAddress = tx.addresses.reservedFor(oldName, v4);
            if (ownAddress != null) {
                tx.addresses = tx.addresses.unreserve(ownAddress).reserve(ownAddress, name, tx.time);
            }
        }
        tx.updateNode(node.withName(name));
        return HandlerResult.accepted(node.id(), "from " + oldName + " to " + name);
    }

    /** Returns a rejection if the node cannot use the given name, otherwise null. */
    static @Nullable HandlerResult validateName(StateTransaction tx, NodeId node, NodeName name) {
        if (NodeId.isValid(name.text()) && !name.text().equals(node.text())) {
            return HandlerResult.rejected(
                    node, Reason.INVALID, "the name " + name + " reads like a node's id; choose another");
        }
        if (name.equals(GatewaySettings.RESERVED_NAME) && FeatureLevelHandler.isAtLeast(tx, FeatureLevels.SITES)) {
            return HandlerResult.rejected(
                    node, Reason.NAME_TAKEN, "the name " + name + " is the fabric's own; choose another");
        }
        if (DnsHandler.hasRecord(tx, name)) {
            return HandlerResult.rejected(
                    node,
                    Reason.NAME_TAKEN,
                    "the name " + name + " is a record of the cluster's; drop that first with 'fabric dns remove "
                            + name + "'");
        }
        NodeId owner = tx.ownerOf(name);
        return owner == null || owner.equals(node)
                ? null
                : HandlerResult.rejected(
                        node,
                        Reason.NAME_TAKEN,
                        "the name " + name + " belongs to node " + owner
                                + "; choose another with --name, or remove that node first");
    }

    static HandlerResult tag(StateTransaction tx, TagNode command) {
        Node node = tx.nodes().get(command.node());
        if (node == null) {
            return nodeNotFound(command.node());
        }
        String error = TokenHandler.validate(command.tags());
        if (error != null) {
            return HandlerResult.rejected(node.id(), Reason.INVALID, error);
        }
        tx.updateNode(node.withTags(Collections.unmodifiableSortedSet(new TreeSet<>(command.tags()))));
        return HandlerResult.accepted(node.id(), "tags " + node.tags() + " became " + command.tags());
    }

    static boolean isLastActiveManager(StateTransaction tx, Node node) {
        return node.isManager()
                && node.isActive()
                && tx.nodes().values().stream()
                                .filter(n -> n.isManager() && n.isActive())
                                .count()
                        == 1;
    }

    static HandlerResult lastManagerRejection(NodeId node, String action) {
        return HandlerResult.rejected(
                node, Reason.LAST_MANAGER, "the last manager cannot be " + action + "; add another one first");
    }

    static HandlerResult reasonTooLong(NodeId node) {
        return HandlerResult.rejected(
                node, Reason.INVALID, "a reason has at most " + Limits.MAX_REASON_LENGTH + " characters");
    }
}
