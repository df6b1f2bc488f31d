package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.api.node.NodeState;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Provenance;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A machine in the cluster, as recorded in the replicated state. It is a manager, a peer or a WireGuard client without
 * an agent (a device). Presence (online or offline) is not part of this record.
 *
 * @param nameOrigin who chose the name
 */
public record Node(
        NodeId id,
        NodeName name,
        SortedSet<String> tags,
        Enrollment enrollment,
        Status status,
        KeyState keyState,
        Connectivity connectivity,
        NameOrigin nameOrigin) {

    /** Identifies who chose a node's name. */
    public enum NameOrigin implements TextEnum {
        /** The node chose the name when it joined, or the name was derived from an imported file. */
        NODE,
        /** An operator assigned or approved the name, or the node is a manager. */
        OPERATOR
    }

    /**
     * The properties of a node that are set when it joins. Only {@code ttl} and {@code owner} can be changed later.
     *
     * @param addresses the overlay addresses, one for each address family that had a pool at the time; an imported
     *     device keeps those that it had
     * @param token the join token that was used; null if none was needed, as for the first manager
     * @param grace how long an ephemeral node can be offline before it is removed; null for
     *     {@link ClusterLimits#DEFAULT_EPHEMERAL_GRACE}
     * @param ttl how long after joining a device is removed; null for no expiry
     * @param owner the user to whom the node belongs, with a copy of the name and groups; null for none
     * @param provenance who added a device without a token; null for other nodes
     */
    public record Enrollment(
            NodeRole role,
            List<Address> addresses,
            @Nullable TokenId token,
            Instant joined,
            boolean ephemeral,
            @Nullable Duration grace,
            @Nullable Duration ttl,
            @Nullable NodeOwner owner,
            @Nullable Provenance provenance) {}

    /**
     * The lifecycle state of a node and the details of its last transition.
     *
     * @param reason the reason for the transition
     * @param until when the quarantine expires; null for no expiry
     * @param by the actor that caused the transition
     */
    public record Status(
            NodeState state,
            Instant since,
            Message reason,
            @Nullable Instant until,
            Actor by) {
        /** Returns the reason as text. */
        public String cause() {
            return reason.toString();
        }
    }

    /**
     * The WireGuard public keys of a node and their rotation status.
     *
     * @param since when the keys were published; null if they are unchanged since the node joined
     * @param rotation the rotation in progress, or null
     */
    public record KeyState(
            NodePublicKeys keys,
            @Nullable Instant since,
            @Nullable KeyRotation rotation) {}

    /**
     * The endpoints at which a node is reachable and the traffic that it forwards.
     *
     * @param services the manager's service addresses; null for other nodes
     * @param ipv6Disabled whether the node's agent has reported that IPv6 is disabled on its host
     */
    public record Connectivity(
            NodeEndpoints endpoints,
            @Nullable ManagerEndpoints services,
            NodeRoutingConfig routing,
            boolean ipv6Disabled) {}

    public boolean isActive() {
        return status.state == NodeState.ACTIVE;
    }

    /** Returns whether the name needs approval before a policy, reservation or DNS record can refer to it. */
    public boolean isSelfNamed() {
        return nameOrigin == NameOrigin.NODE;
    }

    public boolean isManager() {
        return enrollment.role == NodeRole.MGMT;
    }

    /** Returns whether the node runs an agent. Devices and plain WireGuard nodes do not, and send no heartbeats. */
    public boolean hasAgent() {
        return !isDevice() && !endpoints().isFixed();
    }

    public boolean isDevice() {
        return enrollment.role == NodeRole.DEVICE;
    }

    /** Returns whether devices (WireGuard clients without an agent) connect through this hub. */
    public boolean isGateway() {
        return id.equals(routing().gateway()) && isHub();
    }

    /** Returns when this node will be removed, or null if it does not expire. */
    public @Nullable Instant expires() {
        return enrollment.ttl == null ? null : enrollment.joined.plus(enrollment.ttl);
    }

    public boolean isPending() {
        return status.state == NodeState.PENDING;
    }

    public boolean isExpired() {
        return status.state == NodeState.EXPIRED;
    }

    public @Nullable NodeOwner owner() {
        return enrollment.owner;
    }

    public boolean isOwnedBy(String user) {
        return enrollment.owner != null && enrollment.owner.id().equals(user);
    }

    /** Returns the node's tags, and the {@linkplain PolicySelector#label labels} of its owner and the owner's groups. */
    public Set<String> labels() {
        return PolicySelector.labelsOf(tags, enrollment.owner);
    }

    public boolean isQuarantined() {
        return status.state == NodeState.QUARANTINED;
    }

    /** Returns how long this node can be offline before it is removed. Applies only to ephemeral nodes. */
    public Duration gracePeriod() {
        return enrollment.grace == null ? ClusterLimits.DEFAULT_EPHEMERAL_GRACE : enrollment.grace;
    }

    public NodeRoutingConfig routing() {
        return connectivity.routing;
    }

    /**
     * Returns whether this node forwards traffic between other nodes. A hub must have an endpoint address and be
     * configured as a hub, which is the default for managers.
     */
    public boolean isHub() {
        Boolean configured = routing().hub();
        return !connectivity.endpoints.addresses().isEmpty() && (configured == null ? isManager() : configured);
    }

    /** Returns whether this node is a manager, a hub or a subnet router. Such nodes serve other nodes. */
    public boolean isRouter() {
        return isManager() || isHub() || !routing().approved().isEmpty();
    }

    /** Returns whether a user has signed in for this node and it serves no others, as with a laptop. */
    public boolean maySleep() {
        return enrollment.owner != null && enrollment.owner.expires() != null && !isRouter();
    }

    /** Returns when this node's keys became valid. Their age is measured from this time. */
    public Instant keysValidSince() {
        return keyState.since == null ? enrollment.joined : keyState.since;
    }

    public NodeRole role() {
        return enrollment.role;
    }

    public List<Address> addresses() {
        return enrollment.addresses;
    }

    /** Returns the overlay addresses that netmaps and DNS publish: all but an IPv6 address that the host cannot use. */
    public List<Address> usableAddresses() {
        return connectivity.ipv6Disabled
                ? addresses().stream().filter(Address::isV4).toList()
                : addresses();
    }

    public @Nullable TokenId token() {
        return enrollment.token;
    }

    public Instant joined() {
        return enrollment.joined;
    }

    public boolean ephemeral() {
        return enrollment.ephemeral;
    }

    public NodeState state() {
        return status.state;
    }

    public NodePublicKeys keys() {
        return keyState.keys;
    }

    public @Nullable KeyRotation rotation() {
        return keyState.rotation;
    }

    public NodeEndpoints endpoints() {
        return connectivity.endpoints;
    }

    public @Nullable ManagerEndpoints services() {
        return connectivity.services;
    }

    /** Returns a copy with the given lifecycle state. The state expires at {@code until}, or never if that is null. */
    public Node withState(NodeState state, Instant since, Message reason, @Nullable Instant until, Actor by) {
        return new Node(
                id,
                name,
                tags,
                enrollment,
                new Status(state, since, reason, until, by),
                keyState,
                connectivity,
                nameOrigin);
    }

    /** Returns a copy that is removed at the given time, or never if that is null. */
    public Node withExpiry(@Nullable Instant expires) {
        Duration ttl = expires == null ? null : Duration.between(joined(), expires);
        var renewed = new Enrollment(
                role(),
                addresses(),
                token(),
                joined(),
                ephemeral(),
                enrollment.grace,
                ttl,
                enrollment.owner,
                enrollment.provenance);
        return new Node(id, name, tags, renewed, status, keyState, connectivity, nameOrigin);
    }

    public Node withOwner(@Nullable NodeOwner owner) {
        return withOrigin(owner, enrollment.provenance);
    }

    public Node withOrigin(@Nullable NodeOwner owner, @Nullable Provenance provenance) {
        var owned = new Enrollment(
                role(),
                addresses(),
                token(),
                joined(),
                ephemeral(),
                enrollment.grace,
                enrollment.ttl,
                owner,
                provenance);
        return new Node(id, name, tags, owned, status, keyState, connectivity, nameOrigin);
    }

    public Node withName(NodeName newName) {
        return new Node(id, newName, tags, enrollment, status, keyState, connectivity, nameOrigin);
    }

    public Node withNameOrigin(NameOrigin origin) {
        return new Node(id, name, tags, enrollment, status, keyState, connectivity, origin);
    }

    public Node withTags(SortedSet<String> newTags) {
        return new Node(id, name, newTags, enrollment, status, keyState, connectivity, nameOrigin);
    }

    public Node withRotation(@Nullable KeyRotation rotation) {
        return new Node(
                id,
                name,
                tags,
                enrollment,
                status,
                new KeyState(keys(), keyState.since, rotation),
                connectivity,
                nameOrigin);
    }

    public Node withKeys(NodePublicKeys keys, @Nullable Instant since) {
        return new Node(
                id, name, tags, enrollment, status, new KeyState(keys, since, rotation()), connectivity, nameOrigin);
    }

    public Node withEndpoints(NodeEndpoints endpoints, @Nullable ManagerEndpoints services) {
        Connectivity updated = new Connectivity(endpoints, services, connectivity.routing, connectivity.ipv6Disabled);
        return new Node(id, name, tags, enrollment, status, keyState, updated, nameOrigin);
    }

    public Node withIpv6Disabled(boolean disabled) {
        Connectivity updated = new Connectivity(endpoints(), services(), connectivity.routing, disabled);
        return new Node(id, name, tags, enrollment, status, keyState, updated, nameOrigin);
    }

    public Node withRouting(NodeRoutingConfig routing) {
        return new Node(
                id,
                name,
                tags,
                enrollment,
                status,
                keyState,
                new Connectivity(endpoints(), services(), routing, connectivity.ipv6Disabled),
                nameOrigin);
    }

    /**
     * Returns a copy in which timestamps later than {@code now} are moved back to {@code now}. A quarantine keeps its
     * duration.
     */
    public Node clampTimesTo(Instant now) {
        Instant until = status.until == null ? null : now.plus(Duration.between(status.since, status.until));
        Status newStatus =
                status.since.isAfter(now) ? new Status(state(), now, status.reason, until, status.by) : status;
        Enrollment newEnrollment = joined().isAfter(now)
                ? new Enrollment(
                        role(),
                        addresses(),
                        token(),
                        now,
                        ephemeral(),
                        enrollment.grace,
                        enrollment.ttl,
                        enrollment.owner,
                        enrollment.provenance)
                : enrollment;
        Instant keysSince = keyState.since != null && keyState.since.isAfter(now) ? now : keyState.since;
        KeyRotation rotation = rotation();
        if (rotation != null && rotation.started().isAfter(now)) {
            rotation = new KeyRotation(rotation.phase(), now, rotation.phaseRevision());
        }
        KeyState newKeys = new KeyState(keys(), keysSince, rotation);
        return new Node(id, name, tags, newEnrollment, newStatus, newKeys, connectivity, nameOrigin);
    }

    /** Returns the part of this node that the Java API shows. */
    public NodeSummary toSummary() {
        return new NodeSummary(
                id,
                name,
                !isSelfNamed(),
                role(),
                state(),
                addresses(),
                keys().main(),
                tags,
                token(),
                joined(),
                ephemeral(),
                routing().advertised(),
                routing().approved(),
                owner());
    }
}
