package io.wgfabric.core.state;

import static io.wgfabric.core.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Operator;
import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.core.codec.GoldenFileFixtures;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests creating and revoking operators, and the permissions of each access level. */
class OperatorHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    @BeforeEach
    void setUp() {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(2)).orThrow();
    }

    private static Actor operator(long id) {
        return new Actor(Actor.Kind.OPERATOR, OperatorId.of(id).text(), "");
    }

    private static Command.CreateOperator create(long id, String name, AccessLevel access) {
        return new Command.CreateOperator(new Operator(OperatorId.of(id), name, access, Bytes.of(new byte[32])));
    }

    private static Command.RevokeOperator revoke(long id) {
        return new Command.RevokeOperator(OperatorId.of(id));
    }

    @Test
    void userAccessRequiresProviderAndFollowsAccessLevel() {
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.LATEST))
                .orThrow();
        Actor admin = Actor.user(AccessLevel.ADMIN, "alice", "");
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(admin, machine.createToken(7, Role.PEER, 1))));

        machine.apply(operator(1), new Command.SetIdentityProvider(GoldenFileFixtures.PROVIDER))
                .orThrow();

        machine.apply(admin, create(2, "second", AccessLevel.VIEWER)).orThrow();
        Actor operator = Actor.user(AccessLevel.OPERATOR, "admin:bob", "");
        machine.apply(operator, machine.createToken(7, Role.PEER, 1)).orThrow();
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator, new Command.SetIdentityProvider(null))));
        assertEquals(
                Reason.NOT_ALLOWED,
                reasonOf(machine.apply(
                        Actor.user(AccessLevel.VIEWER, "carol", ""), machine.createToken(8, Role.PEER, 1))));
    }

    @Test
    void operatorPermissionsFollowAccessLevel() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();
        machine.apply(operator(1), create(3, "third", AccessLevel.VIEWER)).orThrow();

        machine.apply(operator(2), machine.createToken(7, Role.PEER, 1)).orThrow();
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(3), machine.createToken(8, Role.PEER, 1))));
    }

    @ParameterizedTest
    @EnumSource(names = {"VIEWER", "OPERATOR"})
    void onlyAdminCanManageOperators(AccessLevel access) {
        machine.apply(operator(1), create(2, "second", access)).orThrow();

        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(2), create(3, "third", AccessLevel.VIEWER))));
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(2), revoke(1))));
    }

    /**
     * Verifies that only an admin or a manager can let a new manager join. A manager holds the key that encrypts the
     * cluster's secrets, so admitting one grants admin access.
     */
    @Test
    void onlyAdminOrManagerCanAdmitManagers() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();
        machine.apply(operator(2), machine.createToken(6, Role.MGMT, 9)).orThrow(); // allowed below feature level 4
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.PRIVILEGE_SEPARATION))
                .orThrow();
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(20).text(), "");
        machine.joinManager(TokenId.of(6), 20).orThrow();
        machine.joinManager(TokenId.of(6), 21).orThrow();
        InternalCommand.CreateToken create = machine.createToken(7, Role.MGMT, 1);

        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(2), create)));
        machine.apply(operator(2), machine.createToken(8, Role.PEER, 1)).orThrow();
        machine.apply(manager, create).orThrow();
        machine.apply(operator(1), machine.createToken(9, Role.MGMT, 1)).orThrow();

        machine.apply(operator(2), new Command.QuarantineNode(NodeId.of(21), "suspicious", null))
                .orThrow();
        Command release = new Command.ReleaseNode(NodeId.of(21));
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(2), release)));
        machine.apply(operator(1), release).orThrow();
    }

    /**
     * Verifies that a manager can create admin credentials but cannot revoke them. The only admin credential may have
     * been lost with the first manager's disk.
     */
    @Test
    void managerCanCreateButNotRevokeAdmins() {
        machine.apply(SYSTEM, machine.createToken(6, Role.MGMT, 1)).orThrow();
        machine.joinManager(TokenId.of(6), 20).orThrow();
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(20).text(), "");
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(manager, create(2, "second", AccessLevel.ADMIN))));
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.NODE_LIFECYCLE))
                .orThrow();
        machine.apply(manager, create(2, "second", AccessLevel.ADMIN)).orThrow();
        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(manager, revoke(1))));
        machine.apply(operator(2), revoke(1)).orThrow();
    }

    @Test
    void rejectsCommandFromRevokedOperator() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();
        machine.apply(operator(1), revoke(2)).orThrow();

        assertEquals(Reason.NOT_ALLOWED, reasonOf(machine.apply(operator(2), machine.createToken(7, Role.PEER, 1))));
        assertFalse(machine.state.operators().containsKey(OperatorId.of(2)));
        assertEquals(Reason.OPERATOR_UNKNOWN, reasonOf(machine.apply(operator(1), revoke(2))));
    }

    @Test
    void lastAdminCannotBeRevoked() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();
        assertEquals(Reason.LAST_ADMIN, reasonOf(machine.apply(operator(1), revoke(1))));

        machine.apply(operator(1), create(3, "third", AccessLevel.ADMIN)).orThrow();
        machine.apply(operator(3), revoke(1)).orThrow();
        assertEquals(Reason.LAST_ADMIN, reasonOf(machine.apply(operator(3), revoke(3))));
    }

    @Test
    void rejectsDuplicateOperatorIdOrName() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();

        assertEquals(
                Reason.OPERATOR_EXISTS, reasonOf(machine.apply(operator(1), create(2, "other", AccessLevel.ADMIN))));
        assertEquals(
                Reason.OPERATOR_EXISTS, reasonOf(machine.apply(operator(1), create(3, "second", AccessLevel.ADMIN))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "a\u0007", "\u00e9", "\u007f"})
    void rejectsNameWithSpacesOrNonPrintableAscii(String name) {
        assertEquals(Reason.INVALID, reasonOf(machine.apply(operator(1), create(2, name, AccessLevel.VIEWER))));
    }

    @Test
    void enforcesOperatorLimit() {
        for (int i = 2; i <= Limits.MAX_OPERATORS; i++) {
            machine.apply(operator(1), create(i, "o" + i, AccessLevel.VIEWER)).orThrow();
        }

        assertEquals(Reason.LIMIT_REACHED, reasonOf(machine.apply(operator(1), create(0, "more", AccessLevel.VIEWER))));
    }

    @Test
    void auditEntryContainsOperatorNameButNotSecretHash() {
        machine.apply(operator(1), create(2, "second", AccessLevel.OPERATOR)).orThrow();

        String lastEntry = machine.state.auditEntries().stream()
                .reduce((a, b) -> b)
                .orElseThrow()
                .toString();
        assertTrue(lastEntry.contains("second"), lastEntry);
        assertTrue(lastEntry.contains(OperatorId.of(2).text()), lastEntry);
        assertFalse(lastEntry.contains("AAAA"), lastEntry);
    }
}
