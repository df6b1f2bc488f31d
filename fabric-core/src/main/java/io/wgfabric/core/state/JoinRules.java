package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.core.state.InternalCommand.JoinNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a node is admitted: the token's use, the addresses, the keys and the node itself, or nothing of
 * it.
 */
final class JoinRules {
    private JoinRules() {}

    static Verdict join(Draft draft, Actor actor, JoinNode command) {
        Verdict refusal = refusalOf(draft, actor, command);
        if (refusal != null) {
            return refusal;
        }
        Token token = command.token() == null ? null : draft.tokens.get(command.token());
        List<Address> addresses = new ArrayList<>();
        Verdict exhausted = giveAddresses(draft, command.node(), command.name(), token, addresses);
        if (exhausted != null) {
            return exhausted;
        }
        use(draft, token, command.node());
        NodeName name = nameOf(command.node(), command.name());
        boolean pending = token != null && token.needsApproval();
        SortedSet<String> tags = token == null ? Collections.emptySortedSet() : token.tags();
        draft.addNode(new Node(
                command.node(),
                name,
                tags,
                new Node.Enrollment(
                        command.role(),
                        List.copyOf(addresses),
                        command.token(),
                        draft.time,
                        token != null && token.ephemeral(),
                        token == null ? null : token.grace()),
                standing(draft, token),
                new Node.KeyState(PresharedKeyRules.published(draft, command.keys()), null, null),
                new Node.Connectivity(command.endpoints(), command.services(), null)));
        return Verdict.accepted(
                command.node(),
                "name " + name + ", role " + command.role().text() + ", addresses " + addresses
                        + (token == null ? "" : ", token " + token.id())
                        + (pending ? ", waits for approval" : ""));
    }

    /** Counts a use of the token by a node, if there is a token. */
    static void use(Draft draft, @Nullable Token token, NodeId node) {
        if (token != null) {
            draft.tokens = draft.tokens.plus(
                    token.id(), token.withUse(Draft.lineage(token).plus(node)));
        }
    }

    /** Returns the state in which a node begins. */
    static Node.Status standing(Draft draft, @Nullable Token token) {
        return token != null && token.needsApproval()
                ? new Node.Status(Node.State.PENDING, draft.time, "waits for approval", null, draft.actor)
                : new Node.Status(Node.State.ACTIVE, draft.time, "joined", null, draft.actor);
    }

    private static NodeName nameOf(NodeId node, @Nullable NodeName asked) {
        return asked != null ? asked : new NodeName(node.text());
    }

    private static @Nullable Verdict refusalOf(Draft draft, Actor actor, JoinNode command) {
        if (command.token() == null) {
            // There is a manager at all times but before the first join and after a restore.
            boolean first = command.role() == Role.MGMT
                    && draft.nodes().values().stream().noneMatch(Node::isManager);
            if (!first || actor.kind() == Actor.Kind.TOKEN) {
                return Verdict.refused(
                        command.node(), Reason.NOT_ALLOWED, "a node joins with a token: fabric token create");
            }
        } else {
            if (actor.kind() == Actor.Kind.TOKEN
                    && !actor.id().equals(command.token().text())) {
                return Verdict.refused(command.node(), Reason.NOT_ALLOWED, "a token admits only by itself");
            }
            Verdict refused = TokenRules.refusalOf(draft, command.token(), command.role());
            if (refused != null) {
                return refused;
            }
        }
        if ((command.role() == Role.MGMT) != (command.services() != null)) {
            return Verdict.refused(
                    command.node(), Reason.INVALID, "a manager, and only a manager, says where its services are");
        }
        Verdict tooOld = LevelRules.refusalOf(draft, command.node(), command.services());
        if (tooOld != null) {
            return tooOld;
        }
        Verdict taken = refusalOf(draft, command.node(), nameOf(command.node(), command.name()), command.keys());
        if (taken != null) {
            return taken;
        }
        if (command.role() == Role.MGMT
                && draft.nodes().values().stream().filter(Node::isManager).count() >= Limits.MAX_MANAGERS) {
            return Verdict.refused(
                    command.node(),
                    Reason.LIMIT_REACHED,
                    "the cluster has " + Limits.MAX_MANAGERS + " managers, its limit; remove one first");
        }
        return null;
    }

    /** Returns why there is no room for a node of this id, name and keys; null if there is. */
    static @Nullable Verdict refusalOf(Draft draft, NodeId node, NodeName name, NodeKeys keys) {
        if (draft.nodes().containsKey(node)) {
            return Verdict.refused(node, Reason.NODE_EXISTS, "this node is a member already");
        }
        Verdict named = NodeRules.refusalOf(draft, node, name);
        if (named != null) {
            return named;
        }
        for (InterfaceSlot plane : InterfaceSlot.values()) {
            NodeId holder = draft.holderOf(keys.key(plane));
            if (holder != null) {
                return Verdict.refused(
                        node,
                        Reason.KEY_TAKEN,
                        "this WireGuard key belongs to node " + holder + "; every node makes keys of its own");
            }
        }
        if (draft.nodes().size() >= Limits.MAX_NODES) {
            return Verdict.refused(
                    node, Reason.LIMIT_REACHED, "the cluster has " + Limits.MAX_NODES + " nodes, its limit");
        }
        return null;
    }

    /** Gives one address of each family that has a pool; returns the refusal, if one cannot be given. */
    static @Nullable Verdict giveAddresses(
            Draft draft, NodeId node, @Nullable NodeName asked, @Nullable Token token, List<Address> into) {
        NodeName name = nameOf(node, asked);
        Address fixed = token == null ? null : token.address();
        for (boolean v4 : new boolean[] {true, false}) {
            if (!draft.addresses.hasPool(v4)) {
                continue;
            }
            if (token != null && fixed != null && fixed.isV4() == v4) {
                String taken = draft.addresses.refusalOf(fixed, name, token.id(), draft.time);
                if (taken != null) {
                    return Verdict.refused(node, Reason.ADDRESS_TAKEN, taken);
                }
                draft.addresses = draft.addresses.lease(fixed, node);
                into.add(fixed);
                continue;
            }
            // Nobody else can have the reserved address: a member of this name would have kept this one from joining.
            Address reserved = draft.addresses.reservedFor(name, v4);
            if (reserved != null) {
                draft.addresses = draft.addresses.lease(reserved, node);
                into.add(reserved);
                continue;
            }
            Address former = formerAddress(draft, asked, token, v4);
            if (former != null) {
                draft.addresses = draft.addresses.lease(former, node);
                into.add(former);
                continue;
            }
            Optional<AddressBook.Given> given = draft.addresses.give(v4, node, draft.time);
            if (given.isEmpty()) {
                return exhausted(draft, node, v4);
            }
            draft.addresses = given.get().book();
            into.add(given.get().address());
        }
        return null;
    }

    /**
     * Returns the address of a removed ephemeral node, if this one is its successor, by token and name, and nobody else
     * has or shall have the address: others may still send there, and mean this one.
     */
    private static @Nullable Address formerAddress(
            Draft draft, @Nullable NodeName name, @Nullable Token token, boolean v4) {
        if (token == null || !token.ephemeral() || !LevelRules.isAt(draft, Levels.LASTING)) {
            return null;
        }
        return draft
                .removedNodes
                .newest(gone -> gone.ephemeral()
                        && token.id().equals(gone.token())
                        && gone.name().equals(name))
                .stream()
                .flatMap(gone -> gone.addresses().stream())
                .filter(address -> address.isV4() == v4 && draft.addresses.isAtRest(address, draft.time))
                .findFirst()
                .orElse(null);
    }

    private static Verdict exhausted(Draft draft, NodeId node, boolean v4) {
        AddressBook.Rest next = draft.addresses.nextRest(v4);
        return Verdict.refused(
                node,
                Reason.POOL_EXHAUSTED,
                "no " + (v4 ? "IPv4" : "IPv6") + " address is free"
                        + (next == null ? "" : " before " + next.until())
                        + "; add a pool with 'fabric ipam add-pool CIDR', or remove nodes");
    }
}
