package io.wgfabric.core.state;

import io.wgfabric.api.Address;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.SealingKeyState;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The state is all that is replicated, at one revision. Immutable and structurally shared, so that publishing it is one
 * reference.
 * @param routine the audit chain of what nodes did to themselves, and the fabric by itself, from level 4 on
 */
public record State(
        Revision revision,
        Instant time,
        @Nullable Cluster cluster,
        Keyring keyring,
        TreePMap<OperatorId, Operator> operators,
        NodeTable members,
        Removed removed,
        TreePMap<TokenId, Token> tokens,
        AddressBook addresses,
        RequestTable requests,
        AuditChain audit,
        AuditChain routine) {

    /**
     * The keys of the cluster.
     *
     * @param secrets the private ones, sealed
     * @param signing the generations of the keys that were ever rotated
     */
    public record Keyring(
            TreePMap<String, Bytes> secrets,
            TreePMap<String, Bytes> publicKeys,
            SealingKeyState sealing,
            TreePMap<SigningKeyType, SigningKeyGenerations> signing) {}

    /**
     * The former members.
     *
     * @param managers their ids, and at which revision each was removed: nobody admits them again
     * @param nodes the newest of all that were removed, for people to look at
     */
    public record Removed(TreePMap<NodeId, Revision> managers, RemovedNodes nodes) {}

    /** Returns the state that every log begins with. */
    public static State empty() {
        return new State(
                Revision.ZERO,
                Instant.EPOCH,
                null,
                new Keyring(TreePMap.empty(), TreePMap.empty(), SealingKeyState.INITIAL, TreePMap.empty()),
                TreePMap.empty(),
                NodeTable.of(List.of()),
                new Removed(TreePMap.empty(), RemovedNodes.empty()),
                TreePMap.empty(),
                AddressBook.empty(),
                RequestTable.empty(),
                AuditChain.empty(),
                AuditChain.empty());
    }

    /** Returns the managers that take part in the quorum or shall, in the order of their ids. */
    public List<Node> managers() {
        return routers().stream().filter(Node::isManager).toList();
    }

    /**
     * Returns how long the cluster has run: the time that passed while any manager did, by clocks that nobody sets,
     * counted on from the state's time when the cluster came to level 3. Only its differences mean anything.
     */
    public Instant running() {
        return requests.running() == null ? time : requests.running();
    }

    /** Returns managers, hubs, and nodes with networks behind them, in the order of their ids. */
    public List<Node> routers() {
        return members.routers().stream().map(nodes()::get).toList();
    }

    public TreePMap<NodeId, Node> nodes() {
        return members.byId();
    }

    public Optional<Node> find(NodeId id) {
        return Optional.ofNullable(nodes().get(id));
    }

    public Optional<Node> find(NodeName name) {
        return Optional.ofNullable(members.names().get(name)).map(nodes()::get);
    }

    public Optional<Node> find(Address address) {
        return Optional.ofNullable(addresses.leases().get(address)).map(nodes()::get);
    }

    public Collection<AuditEntry> auditEntries() {
        return audit.entries().values();
    }
}
