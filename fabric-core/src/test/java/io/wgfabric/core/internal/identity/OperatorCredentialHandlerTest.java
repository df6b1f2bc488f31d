package io.wgfabric.core.internal.identity;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.core.internal.codec.GoldenFileFixtures;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.identity.IdentityCommands.RevokeOperator;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProviderWithSecret;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePSet;

/** Tests the management of API credentials. Covers creation, revocation and the permissions of each role. */
class OperatorCredentialHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private static Actor operator(long id) {
        return new Actor(Actor.Kind.OPERATOR, OperatorId.of(id).text(), "");
    }

    private static CreateOperator create(long id, String name, OperatorRole role) {
        return new CreateOperator(new Operator(OperatorId.of(id), name, role, Bytes.of(new byte[32])));
    }

    private static RevokeOperator revoke(long id) {
        return new RevokeOperator(OperatorId.of(id));
    }

    private Actor signIn(String name, String group) {
        Actor user = TestStateMachine.userActor(name, name, OperatorRole.ADMIN);
        machine.commit(user, TestStateMachine.signIn(user, TreePSet.singleton(group)));
        return user;
    }

    @Test
    void userHasTheRoleOfTheStoredGroups() {
        machine.commit(TestStateMachine.allowUserNodes(1, Duration.ofDays(1)));
        Actor unknown = TestStateMachine.userActor("1", "mallory", OperatorRole.ADMIN);
        machine.assertRejects(ProblemType.NOT_ALLOWED, unknown, machine.createToken(7, NodeRole.PEER, 1));

        Actor admin = signIn("alice", "admins");
        machine.commit(admin, create(2, "second", OperatorRole.VIEWER));
        Actor operator = signIn("admin:bob", "operators");
        machine.commit(operator, machine.createToken(7, NodeRole.PEER, 1));
        machine.assertRejects(ProblemType.NOT_ALLOWED, operator, new SetIdentityProvider(null));
        machine.assertRejects(
                ProblemType.NOT_ALLOWED, signIn("carol", "staff"), machine.createToken(8, NodeRole.PEER, 1));

        machine.commit(admin, new SetIdentityProvider(null));
        machine.assertRejects(ProblemType.NOT_ALLOWED, admin, machine.createToken(8, NodeRole.PEER, 1));
    }

    @Test
    void operatorPermissionsFollowAccessLevel() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));
        machine.commit(operator(1), create(3, "third", OperatorRole.VIEWER));

        machine.commit(operator(2), machine.createToken(7, NodeRole.PEER, 1));
        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(3), machine.createToken(8, NodeRole.PEER, 1));
    }

    @ParameterizedTest
    @EnumSource(names = {"VIEWER", "OPERATOR"})
    void onlyAdminCanManageOperators(OperatorRole role) {
        machine.commit(operator(1), create(2, "second", role));

        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(2), create(3, "third", OperatorRole.VIEWER));
        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(2), revoke(1));
    }

    /**
     * Tests that only an admin or a manager can admit a new manager. This grants admin access, because a manager holds
     * the key that encrypts the cluster's secrets.
     */
    @Test
    void onlyAdminOrManagerCanAdmitManagers() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));
        machine.commit(machine.createToken(6, NodeRole.MGMT, 9));
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(20).text(), "");
        machine.joinManager(TokenId.of(6), 20).orThrow();
        machine.joinManager(TokenId.of(6), 21).orThrow();
        CreateToken create = machine.createToken(7, NodeRole.MGMT, 1);

        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(2), create);
        machine.commit(operator(2), machine.createToken(8, NodeRole.PEER, 1));
        machine.commit(manager, create);
        machine.commit(operator(1), machine.createToken(9, NodeRole.MGMT, 1));

        machine.commit(operator(2), new QuarantineNode(NodeId.of(21), "suspicious", null));
        Command release = new ReleaseNode(NodeId.of(21));
        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(2), release);
        machine.commit(operator(1), release);
    }

    /** Tests that a manager cannot revoke an admin credential. It can create one, in case the only one is lost. */
    @Test
    void managerCanCreateButNotRevokeAdmins() {
        machine.commit(machine.createToken(6, NodeRole.MGMT, 1));
        machine.joinManager(TokenId.of(6), 20).orThrow();
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(20).text(), "");
        machine.commit(manager, create(2, "second", OperatorRole.ADMIN));
        machine.assertRejects(ProblemType.NOT_ALLOWED, manager, revoke(1));
        machine.commit(operator(2), revoke(1));
    }

    @Test
    void rejectsCommandFromRevokedOperator() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));
        machine.commit(operator(1), revoke(2));

        machine.assertRejects(ProblemType.NOT_ALLOWED, operator(2), machine.createToken(7, NodeRole.PEER, 1));
        assertFalse(machine.state.operators().containsKey(OperatorId.of(2)));
        machine.assertRejects(ProblemType.OPERATOR_UNKNOWN, operator(1), revoke(2));
    }

    @Test
    void lastAdminCannotBeRevoked() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));
        machine.assertRejects(ProblemType.LAST_ADMIN, operator(1), revoke(1));

        machine.commit(operator(1), create(3, "third", OperatorRole.ADMIN));
        machine.commit(operator(3), revoke(1));
        machine.assertRejects(ProblemType.LAST_ADMIN, operator(3), revoke(3));
    }

    @Test
    void rejectsDuplicateOperatorIdOrName() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));

        machine.assertRejects(ProblemType.OPERATOR_EXISTS, operator(1), create(2, "other", OperatorRole.ADMIN));
        machine.assertRejects(ProblemType.OPERATOR_EXISTS, operator(1), create(3, "second", OperatorRole.ADMIN));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "a\u0007", "\u00e9", "\u007f"})
    void rejectsNameWithSpacesOrNonPrintableAscii(String name) {
        machine.assertRejects(ProblemType.INVALID, operator(1), create(2, name, OperatorRole.VIEWER));
    }

    @Test
    void enforcesOperatorLimit() {
        for (int i = 2; i <= ClusterLimits.MAX_OPERATORS; i++) {
            machine.commit(operator(1), create(i, "o" + i, OperatorRole.VIEWER));
        }

        machine.assertRejects(ProblemType.LIMIT_REACHED, operator(1), create(0, "more", OperatorRole.VIEWER));
    }

    @Test
    void auditEntryContainsOperatorNameButNotSecretHash() {
        machine.commit(operator(1), create(2, "second", OperatorRole.OPERATOR));

        String lastEntry = machine.state.auditEntries().stream()
                .reduce((a, b) -> b)
                .orElseThrow()
                .toString();
        assertTrue(lastEntry.contains("second"), lastEntry);
        assertTrue(lastEntry.contains(OperatorId.of(2).text()), lastEntry);
        assertFalse(lastEntry.contains("AAAAAAAA") || lastEntry.contains("0".repeat(64)), lastEntry);
    }

    @Test
    void rejectsClientSecretThatAnotherSealingKeyEncrypts() {
        machine.assertRejects(
                ProblemType.SEALING_OUTDATED,
                operator(1),
                new SetIdentityProviderWithSecret(
                        GoldenFileFixtures.CONFIDENTIAL_PROVIDER, 1, Bytes.of(new byte[1]), 7));
    }
}
