package io.wgfabric.core.state;

import io.wgfabric.api.Address;
import io.wgfabric.api.Command.RemoveNode;
import io.wgfabric.api.Command.RenameNode;
import io.wgfabric.api.Command.RenewNode;
import io.wgfabric.api.Command.TagNode;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.state.InternalCommand.UpdateNode;
import java.util.Collections;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The rules for members after their join. */
final class NodeRules {
    private NodeRules() {}

    static Verdict unknown(NodeId node) {
        return Verdict.refused(node, Reason.NODE_UNKNOWN, "no node " + node + "; see 'fabric node list'");
    }

    static Verdict update(Draft draft, UpdateNode command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return unknown(command.node());
        }
        if (node.isManager() != (command.services() != null)) {
            return Verdict.refused(
                    node.id(), Reason.INVALID, "a manager, and only a manager, says where its services are");
        }
        Verdict tooOld = LevelRules.refusalOf(draft, node.id(), command.services());
        if (tooOld != null) {
            return tooOld;
        }
        draft.changeNode(node.withEndpoints(command.endpoints(), command.services()));
        return Verdict.accepted(node.id(), "endpoints " + command.endpoints().addresses());
    }

    static Verdict remove(Draft draft, RemoveNode command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return unknown(command.node());
        }
        if (command.reason().length() > Limits.MAX_REASON_LENGTH) {
            return tooLong(node.id());
        }
        if (isLastActiveManager(draft, node)) {
            return lastManager(node.id(), "removed");
        }
        draft.removeNode(node, command.reason());
        MeshRules.handOver(draft, node);
        PresharedKeyRules.dropUnused(draft);
        if (node.rotation() != null) {
            RotationRules.goOn(draft);
        }
        return Verdict.accepted(node.id(), "name " + node.name() + ": " + command.reason());
    }

    /** Lets a node renew its certificate for as long as if it had expired now; the node's state begins anew. */
    static Verdict renew(Draft draft, RenewNode command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return unknown(command.node());
        }
        if (node.isManager()) {
            return Verdict.refused(
                    node.id(),
                    Reason.INVALID,
                    "manager " + node.name() + " issues its own certificate; start it: fabric server run");
        }
        if (!node.isActive()) {
            return Verdict.refused(
                    node.id(),
                    Reason.NODE_WRONG_STATE,
                    "node " + node.name() + " is "
                            + (node.isPending()
                                    ? "waiting for approval; let it in with 'fabric node approve'"
                                    : "quarantined; let it in with 'fabric node release'"));
        }
        draft.changeNode(node.withState(Node.State.ACTIVE, draft.time, "let in again", null, draft.actor));
        return Verdict.accepted(node.id(), "name " + node.name());
    }

    static Verdict rename(Draft draft, RenameNode command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return unknown(command.node());
        }
        NodeName before = node.name();
        NodeName name = command.name();
        if (name.equals(before)) {
            return Verdict.accepted(node.id(), "its name was " + name + " already");
        }
        Verdict refusal = refusalOf(draft, node.id(), name);
        if (refusal != null) {
            return refusal;
        }
        for (boolean v4 : new boolean[] {true, false}) {
            Address kept = draft.addresses.reservedFor(name, v4);
            if (kept != null) {
                return Verdict.refused(
                        node.id(),
                        Reason.ADDRESS_TAKEN,
                        "address " + kept + " is reserved for the next node named " + name
                                + "; drop that first with 'fabric ipam release " + kept + "'");
            }
        }
        for (boolean v4 : new boolean[] {true, false}) {
            Address own = draft.addresses.reservedFor(before, v4);
            if (own != null) {
                draft.addresses = draft.addresses.unreserve(own).reserve(own, name, draft.time);
            }
        }
        draft.changeNode(node.withName(name));
        return Verdict.accepted(node.id(), "from " + before + " to " + name);
    }

    /** Returns the reason why a node cannot have this name, or null if it can. */
    static @Nullable Verdict refusalOf(Draft draft, NodeId node, NodeName name) {
        if (NodeId.isValid(name.text()) && !name.text().equals(node.text())) {
            return Verdict.refused(
                    node, Reason.INVALID, "the name " + name + " reads like a node's id; choose another");
        }
        if (name.equals(GatewaySettings.RESERVED_NAME) && LevelRules.isAt(draft, Levels.SITES)) {
            return Verdict.refused(
                    node, Reason.NAME_TAKEN, "the name " + name + " is the fabric's own; choose another");
        }
        if (DnsRules.isTaken(draft, name)) {
            return Verdict.refused(
                    node,
                    Reason.NAME_TAKEN,
                    "the name " + name + " is a record of the cluster's; drop that first with 'fabric dns remove "
                            + name + "'");
        }
        NodeId named = draft.holderOf(name);
        return named == null || named.equals(node)
                ? null
                : Verdict.refused(
                        node,
                        Reason.NAME_TAKEN,
                        "the name " + name + " belongs to node " + named
                                + "; choose another with --name, or remove that node first");
    }

    static Verdict tag(Draft draft, TagNode command) {
        Node node = draft.nodes().get(command.node());
        if (node == null) {
            return unknown(command.node());
        }
        String wrong = TokenRules.refusalOf(command.tags());
        if (wrong != null) {
            return Verdict.refused(node.id(), Reason.INVALID, wrong);
        }
        draft.changeNode(node.withTags(Collections.unmodifiableSortedSet(new TreeSet<>(command.tags()))));
        return Verdict.accepted(node.id(), "tags " + node.tags() + " became " + command.tags());
    }

    static boolean isLastActiveManager(Draft draft, Node node) {
        return node.isManager()
                && node.isActive()
                && draft.nodes().values().stream()
                                .filter(n -> n.isManager() && n.isActive())
                                .count()
                        == 1;
    }

    static Verdict lastManager(NodeId node, String what) {
        return Verdict.refused(
                node, Reason.LAST_MANAGER, "the last manager cannot be " + what + "; add another one first");
    }

    static Verdict tooLong(NodeId node) {
        return Verdict.refused(
                node, Reason.INVALID, "a reason has at most " + Limits.MAX_REASON_LENGTH + " characters");
    }
}
