package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.state.TestStateMachine;
import org.junit.jupiter.api.Test;

/**
 * Tests signing key rotation. A new key must be published before use, and the old key stays trusted until it is
 * retired.
 */
class SigningKeyHandlerTest {
    private static final Bytes KEY_BYTES = Bytes.of(new byte[] {1});

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private static RotateSigningKey rotate(int generation) {
        return new RotateSigningKey(SigningKeyType.TOKEN, generation, 1, KEY_BYTES, KEY_BYTES);
    }

    private static ActivateSigningKey activate(int generation) {
        return new ActivateSigningKey(SigningKeyType.TOKEN, generation);
    }

    private static RetireSigningKey retire(int generation) {
        return new RetireSigningKey(SigningKeyType.TOKEN, generation);
    }

    private void assertGenerations(int oldest, int active, int newest) {
        SigningKeyVersions generations =
                machine.state.keyring().signing().getOrDefault(SigningKeyType.TOKEN, SigningKeyVersions.INITIAL);
        assertEquals(new SigningKeyVersions(oldest, active, newest, generations.since()), generations);
    }

    @Test
    void rotationPublishesActivatesThenRetires() {
        machine.commit(ADMIN, rotate(2));
        assertGenerations(1, 1, 2);
        machine.commit(activate(2));
        assertGenerations(1, 2, 2);
        assertTrue(machine.state.keyring().secrets().containsKey("token-key-2"));
        machine.commit(retire(1));
        assertGenerations(2, 2, 2);
        assertEquals(
                "[token-key-2]", machine.state.keyring().publicKeys().keySet().toString());
        machine.commit(ADMIN, rotate(3));
        assertGenerations(2, 2, 3);
    }

    @Test
    void activationDeletesOldPrivateKey() {
        machine.commit(ADMIN, rotate(2));
        machine.commit(activate(2));
        machine.commit(ADMIN, retire(1));
        machine.commit(ADMIN, rotate(3));
        machine.commit(activate(3));

        assertEquals("[token-key-3]", machine.state.keyring().secrets().keySet().toString());
    }

    @Test
    void retiringKeyRevokesTokensItSigned() {
        TokenId oldToken = machine.token(1, NodeRole.PEER, 1);
        machine.commit(ADMIN, rotate(2));
        machine.commit(activate(2));
        machine.now = machine.now.plusSeconds(1);
        TokenId newToken = machine.token(2, NodeRole.PEER, 1);

        machine.commit(ADMIN, retire(1));

        assertEquals(ProblemType.TOKEN_REVOKED, reasonOf(machine.join(oldToken, 1)));
        machine.join(newToken, 2).orThrow();
    }

    @Test
    void rejectsRepeatedOrOutOfOrderSteps() {
        for (Command command : new Command[] {activate(1), activate(2), retire(1), rotate(1), rotate(3)}) {
            machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, command);
        }
        machine.commit(ADMIN, rotate(2));
        for (Command command : new Command[] {rotate(2), rotate(3), retire(1), activate(1), activate(3)}) {
            machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, command);
        }
        machine.commit(activate(2));
        for (Command command : new Command[] {rotate(3), activate(2), retire(2)}) {
            machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, command);
        }
        assertGenerations(1, 2, 2);
    }

    @Test
    void rejectsSecretWithWrongSealingGeneration() {
        Command command = new RotateSigningKey(SigningKeyType.TOKEN, 2, 2, KEY_BYTES, KEY_BYTES);

        machine.assertRejects(ProblemType.SEALING_OUTDATED, ADMIN, command);
    }

    @Test
    void rejectsEmptyOrOversizedKeys() {
        for (Bytes invalid : new Bytes[] {Bytes.of(new byte[0]), Bytes.of(new byte[8193])}) {
            machine.assertRejects(
                    ProblemType.INVALID, ADMIN, new RotateSigningKey(SigningKeyType.TOKEN, 2, 1, invalid, KEY_BYTES));
            machine.assertRejects(
                    ProblemType.INVALID, ADMIN, new RotateSigningKey(SigningKeyType.TOKEN, 2, 1, KEY_BYTES, invalid));
        }
        assertFalse(machine.state.keyring().secrets().containsKey("token-key-2"));
    }

    @Test
    void rotationRequiresAdminAndActivationRequiresSystem() {
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(1).text(), "");
        machine.assertRejects(ProblemType.NOT_ALLOWED, manager, rotate(2));
        machine.commit(ADMIN, rotate(2));
        machine.assertRejects(ProblemType.NOT_ALLOWED, ADMIN, activate(2));
        machine.commit(activate(2));
        machine.assertRejects(ProblemType.NOT_ALLOWED, manager, retire(1));
    }
}
