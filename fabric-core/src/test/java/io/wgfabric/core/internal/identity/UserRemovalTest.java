package io.wgfabric.core.internal.identity;

import static io.wgfabric.api.internal.state.NodeState.ACTIVE;
import static io.wgfabric.api.internal.state.NodeState.QUARANTINED;
import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.STAFF;
import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.createOwnedToken;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static io.wgfabric.core.internal.state.TestStateMachine.setJoinRule;
import static io.wgfabric.core.internal.state.TestStateMachine.signIn;
import static io.wgfabric.core.internal.state.TestStateMachine.userActor;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.NodeState;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.identity.IdentityCommands.RemoveUser;
import io.wgfabric.core.internal.identity.IdentityCommands.RestoreUser;
import io.wgfabric.core.internal.identity.IdentityCommands.RevokeOperator;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePSet;

class UserRemovalTest extends AccessTestBase {

    private static final Command REMOVE = new RemoveUser(ALICE.id(), false);

    private Actor createAdmin(Actor creator, long id, @Nullable String owner) {
        return create(creator, credential(id, OperatorRole.ADMIN, null), owner, null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneCommandEndsAllThatAUserOwnsOrHasCreated(boolean keepInfrastructure) {
        joinAs(ALICE, 1);
        joinAs(BOB, 2);
        joinServer(ADMIN, 3);
        machine.commit(ALICE, signIn(ALICE, STAFF_AND_ADMINS));
        joinServer(ALICE_AS_ADMIN, 4);
        machine.commit(ALICE_AS_ADMIN, setJoinRule("ci"));
        joinAfter(SYSTEM, admitWorkload(5), 5);
        machine.commit(admitWorkload(6));
        machine.commit(ALICE, enroll(7));
        machine.commit(ALICE_AS_ADMIN, grant(1, "db"));
        machine.commit(ALICE_AS_ADMIN, grant(2, "db"));
        machine.commit(ADMIN, grant(2, "web"));
        createAdmin(ADMIN, 2, "alice");

        machine.commit(ADMIN, new RemoveUser(ALICE.id(), keepInfrastructure));

        assertEquals(
                keepInfrastructure
                        ? "user alice: items removed: 7, quarantined: 0, kept: 3"
                        : "user alice: items removed: 8, quarantined: 2, kept: 0",
                lastAuditMessage());
        NodeState admitted = keepInfrastructure ? ACTIVE : QUARANTINED;
        assertEquals(Optional.empty(), machine.state.find(FIRST));
        assertStates(ACTIVE, ACTIVE, admitted, admitted);
        assertEquals(
                keepInfrastructure ? 1 : 0, machine.state.access().joinRules().size());
        assertEquals(Set.of("web"), machine.node(2).tags());
        assertEquals(Set.of(OperatorId.of(1)), machine.state.operators().keySet());
        assertNull(Objects.requireNonNull(user("alice").account()).refreshToken());
        for (long token : new long[] {4, 6, 7}) {
            assertEquals(ProblemType.TOKEN_REVOKED, reasonOf(machine.join(TokenId.of(token), 9)));
        }
        machine.join(TokenId.of(3), 9).orThrow();
    }

    @Test
    void removalFollowsAChainOfCredentialsEvenIfOneIsRevoked() {
        machine.commit(ALICE, signIn(ALICE, STAFF_AND_ADMINS));
        Actor first = createAdmin(ALICE_AS_ADMIN, 2, null);
        Actor second = createAdmin(first, 3, "another-owner");
        joinServer(second, 1);
        machine.commit(second, new RevokeOperator(OperatorId.of(2)));

        machine.commit(ADMIN, REMOVE);

        assertStates(QUARANTINED);
        assertRejects(ProblemType.NOT_ALLOWED, second, new ReleaseNode(FIRST));
        assertEquals(ProblemType.TOKEN_REVOKED, reasonOf(machine.join(TokenId.of(1), 9)));
    }

    @Test
    void managerStaysAndCanReplaceTheLastAdminCredential() {
        Actor last = createAdmin(ADMIN, 2, "carol");
        String carol = user("carol").id();
        machine.commit(new RevokeOperator(OperatorId.of(1)));
        machine.commit(last, machine.createToken(1, NodeRole.MGMT, 1));
        machine.joinManager(TokenId.of(1), 1).orThrow();

        machine.commit(last, new RemoveUser(carol, false));

        assertStates(ACTIVE);
        assertEquals(Set.of(), machine.state.operators().keySet());
        Actor replacement = createAdmin(new Actor(Actor.Kind.MANAGER, FIRST.text(), ""), 3, null);
        machine.commit(replacement, new RestoreUser(carol));
    }

    @Test
    void removedUserCanDoNothingUntilRestored() {
        joinAs(ALICE, 1);
        machine.commit(BOB, signIn(BOB, TreePSet.singleton("operators")));
        assertRejects(ProblemType.NOT_ALLOWED, userActor("2", "bob", OperatorRole.OPERATOR), REMOVE);
        machine.commit(ADMIN, REMOVE);
        Command restore = new RestoreUser(ALICE.id());
        Stream.of(signIn(ALICE, STAFF), enroll(2), createOwnedToken(2, null, null), restore)
                .forEach(command -> assertRejects(ProblemType.NOT_ALLOWED, ALICE_AS_ADMIN, command));

        machine.commit(ADMIN, restore);
        assertRejects(ProblemType.NOT_ALLOWED, ALICE, enroll(2));
        joinAs(ALICE, 2);
        assertStates(ACTIVE);
    }
}
