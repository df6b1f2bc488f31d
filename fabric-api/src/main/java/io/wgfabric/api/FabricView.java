package io.wgfabric.api;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The whole state at one revision: immutable, so all that is read from one view belongs together. */
public interface FabricView {

    Revision revision();

    /** Returns the newest time that a command carried; the state knows no other clock. */
    Instant time();

    /** Returns the cluster; empty until it was bootstrapped. */
    Optional<Cluster> cluster();

    /** Returns the edition of this state; of epoch 0 until the cluster was bootstrapped. */
    default Edition edition() {
        return new Edition(cluster().map(Cluster::epoch).orElse(0L), revision());
    }

    /** Returns all nodes in the order of their ids. */
    Collection<Node> nodes();

    /** Returns the nodes that are managers; costs nothing for the other nodes, like {@link #routers}. */
    Collection<Node> managers();

    /** Returns the nodes that others need for more than their own packets ({@link Node#isRouter}). */
    Collection<Node> routers();

    Optional<Node> node(NodeId id);

    Optional<Node> node(NodeName name);

    /** Returns the node that has this address, or none. */
    Optional<Node> node(Address address);

    /** Returns the pools in the order in which they give addresses. */
    List<PoolUse> pools();

    /** Returns the use of an address; empty if it is never given, since it is in no pool or is a network's own. */
    Optional<AddressUse> address(Address address);

    /**
     * Returns a part of the addresses that are in use or came back, in their order; those that were never given are
     * left out.
     *
     * @param after the address after which to begin; null to begin with the first
     */
    List<AddressUse> addresses(@Nullable Address after, int limit);

    /**
     * Whether this node was a manager and never will be one again; known of the newest {@link Limits#REMOVED_MANAGERS}.
     */
    boolean isRemovedManager(NodeId id);

    /**
     * Returns the newest removed nodes, oldest first: {@link Limits#REMOVED_NODES} of {@link Limits#REMOVED_NODES_FOR}.
     */
    List<RemovedNode> removedNodes();

    Optional<RemovedNode> removedNode(NodeId id);

    /** Returns all tokens in the order of their ids. */
    Collection<Token> tokens();

    Optional<Token> token(TokenId id);

    /** Returns a public key of the cluster by name: an X.509 SubjectPublicKeyInfo or certificate, DER. */
    Optional<Bytes> publicKey(String name);

    /** Returns a secret of the cluster by name: ciphertext, of use only to a manager that has the sealing key. */
    Optional<Bytes> sealedSecret(String name);

    /** Returns all sealed secrets by name. */
    SortedMap<String, Bytes> sealedSecrets();

    /** Returns which key the secrets are sealed under. */
    Sealing sealing();

    /** Returns the generations of a signing key. */
    SigningKeys signing(SigningKey key);

    Optional<Operator> operator(OperatorId id);

    /** Returns all operators in the order of their ids. */
    Collection<Operator> operators();

    /**
     * Returns the newest entries of the audit chain, oldest first, at most {@link Limits#AUDIT_ENTRIES}: what people
     * and programs decided, and who joined.
     */
    List<AuditEntry> audit();

    /**
     * Returns the newest entries on what nodes did to themselves and the fabric did by itself, oldest first, at most
     * {@link Limits#ROUTINE_ENTRIES}: a chain of its own, so that no node pushes decisions out by changing often.
     */
    List<AuditEntry> routine();

    /**
     * Returns the SHA-256 of the whole state. Equal on every manager at the same revision. Costs as much as a snapshot.
     */
    Bytes digest();
}
