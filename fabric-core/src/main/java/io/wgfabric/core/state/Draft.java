package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.api.Revision;
import io.wgfabric.api.SealingKeyState;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** The state while one command changes it; it keeps the indexes true. Confined to one call of the machine. */
final class Draft {
    final Revision revision;
    final Actor actor;
    final List<Event> events = new ArrayList<>();

    Instant time;

    @Nullable Cluster cluster;

    TreePMap<String, Bytes> secrets;
    TreePMap<String, Bytes> publicKeys;
    SealingKeyState sealing;
    TreePMap<SigningKeyType, SigningKeyGenerations> signing;
    TreePMap<OperatorId, Operator> operators;
    NodeTable members;
    TreePMap<TokenId, Token> tokens;
    AddressBook addresses;
    private TreePMap<NodeId, Revision> removedManagers;
    RemovedNodes removedNodes;

    Draft(State state, Revision revision, Instant time, Actor actor) {
        this.revision = revision;
        this.time = time;
        this.actor = actor;
        cluster = state.cluster();
        secrets = state.keyring().secrets();
        publicKeys = state.keyring().publicKeys();
        sealing = state.keyring().sealing();
        signing = state.keyring().signing();
        operators = state.operators();
        members = state.members();
        tokens = state.tokens();
        addresses = state.addresses();
        removedManagers = state.removed().managers();
        removedNodes = state.removed().nodes();
    }

    State toState(RequestTable requests, AuditChain audit, AuditChain routine) {
        return new State(
                revision,
                time,
                cluster,
                new State.Keyring(secrets, publicKeys, sealing, signing),
                operators,
                members,
                new State.Removed(removedManagers, removedNodes),
                tokens,
                addresses,
                requests,
                audit,
                routine);
    }

    TreePMap<NodeId, Node> nodes() {
        return members.byId();
    }

    @Nullable NodeId holderOf(PublicKey key) {
        return members.keys().get(key);
    }

    @Nullable NodeId holderOf(NodeName name) {
        return members.names().get(name);
    }

    void addNode(Node node) {
        members = members.plus(node);
        removedManagers = removedManagers.minus(node.id());
        removedNodes = removedNodes.without(node.id());

        events.add(new Event.NodeJoined(node.id()));
    }

    /** Puts a changed node in the place of the one with its id. */
    void changeNode(Node node) {
        if (!nodes().containsKey(node.id())) {
            throw new IllegalStateException("only a member can be changed");
        }
        members = members.plus(node);
        events.add(new Event.NodeChanged(node.id()));
    }

    /** @param cause the reason, for people */
    void removeNode(Node node, String cause) {
        members = members.minus(node);
        secrets = secrets.minus(DeviceRules.secretOf(node.id()));
        for (Address address : node.addresses()) {
            addresses = addresses.takeBack(address, time.plus(Limits.ADDRESS_COOL_DOWN));
        }
        Token token = node.token() == null ? null : tokens.get(node.token());
        if (token != null) {
            tokens = tokens.plus(token.id(), token.withNodes(lineage(token).minus(node.id())));
        }
        if (node.isManager()) {
            rememberRemoved(node.id());
        }
        removedNodes = removedNodes.plus(new RemovedNode(node, time, cause, actor));
        events.add(new Event.NodeLeft(node.id()));
    }

    /**
     * Returns the nodes that joined with a token, as a set that is changed in O(log n); a decoded snapshot has other
     * sets.
     */
    static TreePSet<NodeId> lineage(Token token) {
        return token.nodes() instanceof TreePSet<NodeId> shared ? shared : TreePSet.from(token.nodes());
    }

    private void rememberRemoved(NodeId manager) {
        removedManagers = removedManagers.plus(manager, revision);
        if (removedManagers.size() > Limits.MAX_REMOVED_MANAGERS) {
            removedManagers =
                    removedManagers.minus(Collections.min(removedManagers.entrySet(), Map.Entry.comparingByValue())
                            .getKey());
        }
    }
}
