package io.wgfabric.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** A member of the fabric as the replicated state has it; whether it is online is not decided here. */
public record Node(
        NodeId id,
        NodeName name,
        SortedSet<String> tags,
        Origin origin,
        Standing standing,
        Keying keying,
        Reach reach) {

    /**
     * The facts that its join has decided for good.
     *
     * @param addresses its overlay addresses, one of each family that the cluster had a pool of
     * @param token the token it joined with; null for the first manager
     * @param grace how long it may be away if it is ephemeral; null for {@link Limits#EPHEMERAL_GRACE}
     * @param ttl the time after its join at which a device is removed; null for never
     */
    public record Origin(
            Role role,
            List<Address> addresses,
            @Nullable TokenId token,
            Instant joined,
            boolean ephemeral,
            @Nullable Duration grace,
            @Nullable Duration ttl) {
        /** Makes the origin of a node that does not expire. */
        public Origin(
                Role role,
                List<Address> addresses,
                @Nullable TokenId token,
                Instant joined,
                boolean ephemeral,
                @Nullable Duration grace) {
            this(role, addresses, token, joined, ephemeral, grace, null);
        }
    }

    /**
     * Its state, and how it came there.
     *
     * @param cause the reason, for people
     * @param until the time when its quarantine ends by itself; null for never
     * @param by the actor that put it there; null if that was before the state kept it
     */
    public record Standing(
            State state,
            Instant since,
            String cause,
            @Nullable Instant until,
            @Nullable Actor by) {}

    /**
     * Its WireGuard keys.
     *
     * @param since the time when the others heard of them; null if it has had them since it joined
     * @param rotation the rotation that is under way
     */
    public record Keying(
            NodeKeys keys,
            @Nullable Instant since,
            @Nullable Rotation rotation) {}

    /**
     * The places at which it is reached, and those which are reached through it.
     *
     * @param services null for a peer
     * @param routing null for {@link Routing#NONE}
     */
    public record Reach(
            NodeEndpoints endpoints,
            @Nullable ManagerServices services,
            @Nullable Routing routing) {}

    public enum State {
        ACTIVE,
        /** The node has joined and waits for an operator's approval: it is in nobody's configuration, and gets none. */
        PENDING,
        /** The node's key is on no other node's interface. */
        QUARANTINED
    }

    public boolean isActive() {
        return standing.state == State.ACTIVE;
    }

    public boolean isManager() {
        return origin.role == Role.MGMT;
    }

    public boolean isDevice() {
        return origin.role == Role.DEVICE;
    }

    /** Whether devices connect to it. Only a hub can be a gateway, since it forwards for them. */
    public boolean isGateway() {
        return id.equals(routes().gateway()) && isHub();
    }

    /** Returns the time at which it is removed; null for never. */
    public @Nullable Instant expires() {
        return origin.ttl == null ? null : origin.joined.plus(origin.ttl);
    }

    public boolean isPending() {
        return standing.state == State.PENDING;
    }

    public boolean isQuarantined() {
        return standing.state == State.QUARANTINED;
    }

    /** Returns how long it may be away before it is removed, if it is ephemeral. */
    public Duration graceOrDefault() {
        return origin.grace == null ? Limits.EPHEMERAL_GRACE : origin.grace;
    }

    /** Returns what it does for the packets of others. */
    public Routing routes() {
        return reach.routing == null ? Routing.NONE : reach.routing;
    }

    /**
     * Whether it forwards between others: it was told so, or is a manager that was told nothing; others must reach it.
     */
    public boolean isHub() {
        Boolean told = routes().hub();
        return !reach.endpoints.addresses().isEmpty() && (told == null ? isManager() : told);
    }

    /** Whether others need it for more than its own packets: as a manager, a hub, or the way to a network behind it. */
    public boolean isRouter() {
        return isManager() || isHub() || !routes().approved().isEmpty();
    }

    /** Returns the time from which the age of its keys is counted. */
    public Instant keysFrom() {
        return keying.since == null ? origin.joined : keying.since;
    }

    public Role role() {
        return origin.role;
    }

    public List<Address> addresses() {
        return origin.addresses;
    }

    public @Nullable TokenId token() {
        return origin.token;
    }

    public Instant joined() {
        return origin.joined;
    }

    public boolean ephemeral() {
        return origin.ephemeral;
    }

    public State state() {
        return standing.state;
    }

    public NodeKeys keys() {
        return keying.keys;
    }

    public @Nullable Rotation rotation() {
        return keying.rotation;
    }

    public NodeEndpoints endpoints() {
        return reach.endpoints;
    }

    public @Nullable ManagerServices services() {
        return reach.services;
    }

    /** @param until the time when the state ends by itself; null if it does not */
    public Node withState(State state, Instant at, String cause, @Nullable Instant until, Actor by) {
        return new Node(id, name, tags, origin, new Standing(state, at, cause, until, by), keying, reach);
    }

    public Node withName(NodeName newName) {
        return new Node(id, newName, tags, origin, standing, keying, reach);
    }

    public Node withTags(SortedSet<String> newTags) {
        return new Node(id, name, newTags, origin, standing, keying, reach);
    }

    public Node withRotation(@Nullable Rotation rotation) {
        return new Node(id, name, tags, origin, standing, new Keying(keys(), keying.since, rotation), reach);
    }

    public Node withKeys(NodeKeys keys, @Nullable Instant at) {
        return new Node(id, name, tags, origin, standing, new Keying(keys, at, rotation()), reach);
    }

    public Node withReach(NodeEndpoints endpoints, @Nullable ManagerServices services) {
        return new Node(id, name, tags, origin, standing, keying, new Reach(endpoints, services, reach.routing));
    }

    public Node withRouting(Routing routing) {
        return new Node(id, name, tags, origin, standing, keying, new Reach(endpoints(), services(), routing));
    }

    /**
     * Returns the node with its times set right: what began later than this time begins then, and lasts as long as it
     * was to last.
     */
    public Node begunBy(Instant now) {
        Instant until = standing.until == null ? null : now.plus(Duration.between(standing.since, standing.until));
        Rotation turn = rotation();
        return new Node(
                id,
                name,
                tags,
                joined().isAfter(now)
                        ? new Origin(role(), addresses(), token(), now, ephemeral(), origin.grace, origin.ttl)
                        : origin,
                standing.since.isAfter(now) ? new Standing(state(), now, standing.cause, until, standing.by) : standing,
                new Keying(
                        keys(),
                        keying.since != null && keying.since.isAfter(now) ? now : keying.since,
                        turn != null && turn.began().isAfter(now)
                                ? new Rotation(turn.phase(), now, turn.since())
                                : turn),
                reach);
    }
}
