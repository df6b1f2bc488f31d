package io.wgfabric.api;

import java.time.Instant;
import java.util.List;

/** An event says what an accepted command did. Events name things; {@link FabricView} has them. */
public sealed interface Event {

    record ClusterBootstrapped(ClusterId cluster) implements Event {}

    record TokenCreated(TokenId token) implements Event {}

    record TokenRevoked(TokenId token) implements Event {}

    record NodeJoined(NodeId node) implements Event {}

    /** The node's keys, endpoints, state or rotation changed. */
    record NodeChanged(NodeId node) implements Event {}

    /** The node has left or was removed; {@link FabricView#removedNode} says which, and what it was. */
    record NodeLeft(NodeId node) implements Event {}

    /** A token has admitted a node. Only {@link Changes} have this event; it stands before that node's join. */
    record TokenUsed(TokenId token, NodeId node) implements Event {}

    record RefusalRecorded() implements Event {}

    record LevelRaised(int level) implements Event {}

    record ClusterRecovered(long epoch) implements Event {}

    record SealingKeyRotated(int generation) implements Event {}

    record PoolAdded(Prefix pool) implements Event {}

    record AddressReserved(Address address, NodeName name) implements Event {}

    /** The address's reservation was dropped, or its rest ended. */
    record AddressReleased(Address address) implements Event {}

    record OperatorCreated(OperatorId operator) implements Event {}

    record OperatorRevoked(OperatorId operator) implements Event {}

    /** Another generation of the key is known, used, or retired. */
    record SigningKeyChanged(SigningKey key, SigningKeys keys) implements Event {}

    record MeshPolicySet(MeshPolicy policy) implements Event {}

    /** @param number the number of the version that is in force now */
    record PolicySet(int number) implements Event {}

    record DnsChanged(Dns dns) implements Event {}

    record IdentityProviderSet() implements Event {}

    /** Pre-shared keys were switched on or off, or were so already. */
    record PresharedKeysSet(PresharedKeys keys) implements Event {}

    /**
     * The state's time is what the managers' clocks agree on.
     *
     * @param letIn the nodes whose quarantines had ended by the wrong time, and that may have to be quarantined again
     */
    record TimeSet(Instant before, Instant now, List<NodeId> letIn) implements Event {}
}
