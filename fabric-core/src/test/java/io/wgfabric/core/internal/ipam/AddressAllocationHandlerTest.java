package io.wgfabric.core.internal.ipam;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.messageOf;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static io.wgfabric.core.internal.state.TestStateMachine.remedyOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.api.internal.state.AddressStatus;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.ipam.AddressAllocationInfo.State;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests adding pools, reserving and releasing addresses, and the related rejection messages. */
class AddressAllocationHandlerTest {

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/28");
    private TokenId token = TokenId.of(1);

    @BeforeEach
    void setUp() {
        token = machine.token(1, NodeRole.PEER, 0);
    }

    private CommandOutcome addPool(String pool) {
        return machine.apply(ADMIN, new AddPool(Prefix.parse(pool)));
    }

    private CommandOutcome reserve(String address, String name) {
        return machine.apply(ADMIN, new ReserveAddress(Address.parse(address), new NodeName(name)));
    }

    private CommandOutcome release(String address) {
        return machine.apply(ADMIN, new ReleaseAddress(Address.parse(address)));
    }

    private CommandOutcome remove(long node) {
        return machine.apply(SYSTEM, new RemoveNode(NodeId.of(node), "gone"));
    }

    private List<Address> join(long node) {
        machine.join(token, node).orThrow();
        return machine.node(node).addresses();
    }

    /** Joins with a token for the node's name. An ordinary token cannot claim a name that has a reservation. */
    private List<Address> joinByName(long node) {
        machine.join(namedToken(node, null), node).orThrow();
        return machine.node(node).addresses();
    }

    private TokenId namedToken(long node, @Nullable Address address) {
        TokenId id = TokenId.of(machine.state.tokens().size() + 100L);
        NodeName name = new NodeName("node" + node);
        machine.commit(new CreateToken(
                id,
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                1,
                new TreeSet<>(),
                address,
                false,
                false,
                null,
                name,
                null,
                null,
                null,
                null));
        return id;
    }

    private AddressStatus status(String address) {
        return new ReplicatedStateView(machine.state)
                .address(Address.parse(address))
                .orElseThrow();
    }

    private static List<Address> addresses(String... addresses) {
        return Stream.of(addresses).map(Address::parse).toList();
    }

    @Test
    void addingPoolAllowsJoinsAfterExhaustion() {
        for (long node = 1; node <= 14; node++) {
            join(node);
        }
        assertEquals("no IPv4 address is free; remove nodes, or add a pool", messageOf(machine.join(token, 15)));
        assertEquals(
                List.of(new Event.PoolAdded(Prefix.parse("10.9.0.0/24"))),
                addPool("10.9.0.0/24").orThrow().events());

        assertEquals(addresses("10.9.0.1"), join(15));
        assertEquals(
                List.of(Prefix.parse("10.0.0.0/28"), Prefix.parse("10.9.0.0/24")),
                Objects.requireNonNull(machine.state.cluster()).pools());
    }

    @Test
    void poolExhaustedMessageIncludesNextCooldownEnd() {
        for (long node = 1; node <= 14; node++) {
            join(node);
        }
        remove(3).orThrow();

        String message = messageOf(machine.join(token, 15));

        assertTrue(message.startsWith("no IPv4 address is free before 2026-01-01T01:00:00Z;"), message);
    }

    @Test
    void existingNodesGetNoAddressFromNewFamily() {
        join(1);
        addPool("fd00:7::/64").orThrow();

        assertEquals(addresses("10.0.0.2", "fd00:7::1"), join(2));
        assertEquals(addresses("10.0.0.1"), machine.node(1).addresses());
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0/24", "10.0.0.0/30", "11.0.0.0/24", "10.1.0.0/31", "fd00::/40", "2001:db8::/64"})
    void rejectsOverlappingOrOutOfRangePool(String pool) {
        assertEquals(ProblemType.INVALID, reasonOf(addPool(pool)));
        assertEquals(1, Objects.requireNonNull(machine.state.cluster()).pools().size());
    }

    @Test
    void enforcesPoolLimit() {
        for (int i = 1; i < ClusterLimits.MAX_POOLS; i++) {
            addPool("10." + i + ".0.0/16").orThrow();
        }
        assertEquals(ProblemType.LIMIT_REACHED, reasonOf(addPool("10.200.0.0/16")));
    }

    @ParameterizedTest
    @EnumSource(OperatorRole.class)
    void poolsRequireAdminAndReservationsRequireOperator(OperatorRole role) {
        machine.state = ClusterStateFixtures.with(
                machine.state, new Operator(OperatorId.of(9), "other", role, Bytes.of(new byte[32])));
        Actor actor = new Actor(Actor.Kind.OPERATOR, OperatorId.of(9).text(), "");

        boolean added =
                machine.apply(actor, new AddPool(Prefix.parse("10.9.0.0/24"))) instanceof CommandOutcome.Accepted;
        boolean reserved = machine.apply(actor, new ReserveAddress(Address.parse("10.0.0.9"), new NodeName("db-1")))
                instanceof CommandOutcome.Accepted;
        boolean released =
                machine.apply(actor, new ReleaseAddress(Address.parse("10.0.0.9"))) instanceof CommandOutcome.Accepted;

        assertEquals(role == OperatorRole.ADMIN, added);
        assertEquals(role == OperatorRole.OPERATOR || role == OperatorRole.ADMIN, reserved);
        assertEquals(role == OperatorRole.OPERATOR || role == OperatorRole.ADMIN, released);
    }

    @Test
    void reservedAddressIsAllocatedOnlyToNamedNode() {
        reserve("10.0.0.1", "node7").orThrow();
        assertEquals(State.RESERVED, status("10.0.0.1").state());

        assertEquals(addresses("10.0.0.2"), join(1));
        assertEquals(addresses("10.0.0.1"), joinByName(7));
        assertEquals(State.LEASED, status("10.0.0.1").state());
        assertEquals(new NodeName("node7"), status("10.0.0.1").reservedFor());
    }

    @Test
    void reservationSurvivesNodeRemoval() {
        reserve("10.0.0.1", "node7").orThrow();
        joinByName(7);
        remove(7).orThrow();
        machine.now = machine.now.plus(ClusterLimits.ADDRESS_COOLDOWN.dividedBy(2));

        assertEquals(addresses("10.0.0.2"), join(1));
        assertEquals(addresses("10.0.0.1"), joinByName(7));
    }

    @Test
    void exhaustedPoolDoesNotAllocateReservedAddresses() {
        reserve("10.0.0.14", "node20").orThrow();
        for (long node = 1; node <= 13; node++) {
            join(node);
        }
        assertEquals(ProblemType.POOL_EXHAUSTED, reasonOf(machine.join(token, 19)));
        assertEquals(addresses("10.0.0.14"), joinByName(20));
    }

    @Test
    void leasedAddressCanBeReservedOnlyForItsNode() {
        joinByName(1);
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(reserve("10.0.0.1", "node2")));
        reserve("10.0.0.1", "node1").orThrow();
        assertEquals(
                "address 10.0.0.1 is reserved for node node1; release it first",
                messageOf(reserve("10.0.0.1", "node2")));
        assertEquals(RemedyAction.RELEASE_ADDRESS.with("10.0.0.1"), remedyOf(reserve("10.0.0.1", "node2")));
    }

    @Test
    void allowsOneReservationPerNameAndFamily() {
        addPool("fd00:7::/64").orThrow();
        reserve("10.0.0.5", "node1").orThrow();
        reserve("fd00:7::99", "node1").orThrow();
        reserve("10.0.0.5", "node1").orThrow();
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(reserve("10.0.0.6", "node1")));

        assertEquals(addresses("10.0.0.5", "fd00:7::99"), joinByName(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0", "10.0.0.15", "10.0.0.16", "192.0.2.1", "fd00::1"})
    void unallocatableAddressCannotBeReservedOrReleased(String address) {
        assertEquals(ProblemType.INVALID, reasonOf(reserve(address, "node1")));
        assertEquals(ProblemType.INVALID, reasonOf(release(address)));
    }

    @Test
    void releaseDeletesReservationOrEndsCooldown() {
        reserve("10.0.0.1", "node7").orThrow();
        release("10.0.0.1").orThrow();
        assertEquals(State.FREE, status("10.0.0.1").state());
        assertEquals(addresses("10.0.0.1"), join(1));
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(release("10.0.0.1")));

        remove(1).orThrow();
        assertEquals(State.COOLDOWN, status("10.0.0.1").state());
        assertEquals(
                machine.state.time().plus(ClusterLimits.ADDRESS_COOLDOWN),
                status("10.0.0.1").usableFrom());
        release("10.0.0.1").orThrow();
        assertEquals(ProblemType.ADDRESS_UNKNOWN, reasonOf(release("10.0.0.1")));
        assertEquals(addresses("10.0.0.1"), join(2));
    }

    @Test
    void cooldownContinuesAfterReservationIsDeleted() {
        reserve("10.0.0.1", "node7").orThrow();
        joinByName(7);
        remove(7).orThrow();
        release("10.0.0.1").orThrow();

        assertEquals(State.COOLDOWN, status("10.0.0.1").state());
        assertEquals(addresses("10.0.0.2"), joinByName(7));
        release("10.0.0.1").orThrow();
        assertEquals(addresses("10.0.0.1"), join(8));
    }

    @Test
    void removedEphemeralNodeReleasesItsAddress() {
        TokenId ephemeralToken = TokenId.of(2);
        machine.commit(new CreateToken(
                ephemeralToken,
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                0,
                new TreeSet<>(),
                null,
                true,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        machine.join(ephemeralToken, 1).orThrow();
        remove(1).orThrow();

        assertEquals(State.COOLDOWN, status("10.0.0.1").state());
    }

    @Test
    void tokenHoldsFixedAddressUntilItsNodeJoins() {
        machine.commit(machine.createTokenWithAddress(2, Address.parse("10.0.0.1")));
        assertEquals(State.HELD, status("10.0.0.1").state());
        assertEquals(TokenId.of(2), status("10.0.0.1").token());

        assertEquals(addresses("10.0.0.2"), join(1));
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(reserve("10.0.0.1", "node3")));
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(release("10.0.0.1")));
        machine.assertRejects(
                ProblemType.ADDRESS_TAKEN, SYSTEM, machine.createTokenWithAddress(3, Address.parse("10.0.0.1")));
        machine.join(TokenId.of(2), 5).orThrow();
        assertEquals(addresses("10.0.0.1"), machine.node(5).addresses());
    }

    @Test
    void fixedAddressIsFreeOnceItsTokenIsRevokedOrExpired() {
        machine.commit(machine.createTokenWithAddress(2, Address.parse("10.0.0.1")));
        machine.commit(new RevokeToken(TokenId.of(2), false));
        assertEquals(addresses("10.0.0.1"), join(1));

        machine.commit(machine.createTokenWithAddress(3, Address.parse("10.0.0.2")));
        machine.now = machine.now.plus(Duration.ofHours(1));
        TokenId newToken = machine.token(4, NodeRole.PEER, 0);
        assertEquals(State.FREE, status("10.0.0.2").state());
        for (long node = 20; node < 33; node++) {
            machine.join(newToken, node).orThrow();
        }
        assertEquals(addresses("10.0.0.2"), machine.node(32).addresses());
    }

    @Test
    void tokenWithReservedAddressAdmitsOnlyNamedNode() {
        reserve("10.0.0.5", "node5").orThrow();
        machine.commit(machine.createTokenWithAddress(2, Address.parse("10.0.0.5")));

        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(machine.join(TokenId.of(2), 6)));
        machine.commit(new RevokeToken(TokenId.of(2), false));
        machine.join(namedToken(5, Address.parse("10.0.0.5")), 5).orThrow();
        assertEquals(addresses("10.0.0.5"), machine.node(5).addresses());
    }

    @Test
    void viewPaginatesAddressesAndReportsPoolUsage() {
        reserve("10.0.0.9", "db-1").orThrow();
        join(1);
        join(2);
        remove(1).orThrow();
        ReplicatedStateView view = new ReplicatedStateView(machine.state);

        assertEquals(
                addresses("10.0.0.1", "10.0.0.2"),
                view.addresses(null, 2).stream().map(AddressStatus::address).toList());
        assertEquals(
                List.of(State.RESERVED),
                view.addresses(Address.parse("10.0.0.2"), 2).stream()
                        .map(AddressStatus::state)
                        .toList());
        assertEquals(
                "PoolUsage[pool=10.0.0.0/28, size=14, leased=1, reserved=1, cooldown=1]",
                view.pools().get(0).toString());
        assertTrue(view.address(Address.parse("10.0.0.15")).isEmpty());
    }
}
