package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests rotation of the CA key, including replacement of the certificates that the old CA issued. */
class CaKeyRotationTest {
    private static final Bytes SECRET = Bytes.of(new byte[] {1});
    private static final Bytes NEW_CA_CERT = Bytes.of(new byte[] {2});
    private static final Bytes CROSS_CERT = Bytes.of(new byte[] {3});
    private static final Bytes SIGNER_CERT = Bytes.of(new byte[] {4});

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private static RotateSigningKey rotation(int generation) {
        return rotation(SigningKeyType.CA, generation, CROSS_CERT, SIGNER_CERT);
    }

    private static RotateSigningKey rotation(
            SigningKeyType key, int generation, @Nullable Bytes cross, @Nullable Bytes signer) {
        return new RotateSigningKey(
                key, generation, 1, SECRET, NEW_CA_CERT, cross, signer, key == SigningKeyType.CA ? 1 : 0);
    }

    private static ActivateSigningKey activate(SigningKeyType key, int generation) {
        return new ActivateSigningKey(key, generation);
    }

    private static RetireSigningKey retire(SigningKeyType key, int generation) {
        return new RetireSigningKey(key, generation);
    }

    private Cluster cluster() {
        return Objects.requireNonNull(machine.state.cluster());
    }

    private @Nullable Bytes publicKey(String name) {
        return machine.state.keyring().publicKeys().get(name);
    }

    @Test
    void activatingNewCaReplacesNetmapSignerCertificate() {
        Bytes oldCaCert = cluster().caCertificate();
        machine.commit(rotation(2));
        assertEquals(NEW_CA_CERT, publicKey("ca-key-2"));
        assertEquals(CROSS_CERT, publicKey("ca-cross-2"));
        assertNotEquals(SIGNER_CERT, publicKey("netmap-key-1"));

        machine.commit(activate(SigningKeyType.CA, 2));
        assertEquals(SIGNER_CERT, publicKey("netmap-key-1"));
        assertEquals(oldCaCert, cluster().caCertificate());

        machine.commit(retire(SigningKeyType.CA, 1));
        assertEquals(NEW_CA_CERT, cluster().caCertificate());
        assertEquals(
                "[netmap-key-1]", machine.state.keyring().publicKeys().keySet().toString());
        assertEquals("[ca-key-2]", machine.state.keyring().secrets().keySet().toString());
    }

    @Test
    void caRotationCertifiesCurrentNetmapKeyGeneration() {
        machine.commit(rotation(SigningKeyType.NETMAP, 2, null, null));
        machine.commit(activate(SigningKeyType.NETMAP, 2));
        machine.commit(retire(SigningKeyType.NETMAP, 1));
        RotateSigningKey stale = rotation(2);
        assertEquals(
                ProblemType.SIGNING_KEY_OUTDATED,
                reasonOf(machine.apply(SYSTEM, stale)),
                "a certificate for the previous netmap key must be rejected");
        machine.commit(new RotateSigningKey(
                stale.key(),
                2,
                stale.sealingGeneration(),
                stale.secret(),
                stale.publicKey(),
                CROSS_CERT,
                SIGNER_CERT,
                2));
        machine.commit(activate(SigningKeyType.CA, 2));

        assertEquals(SIGNER_CERT, publicKey("netmap-key-2"));
    }

    @Test
    void rejectsConcurrentCaAndNetmapKeyRotation() {
        machine.commit(rotation(2));
        RotateSigningKey config = rotation(SigningKeyType.NETMAP, 2, null, null);
        machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, config);
        machine.commit(activate(SigningKeyType.CA, 2));
        machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, config);
        machine.commit(retire(SigningKeyType.CA, 1));
        machine.commit(config);
        machine.assertRejects(ProblemType.SIGNING_KEY_OUTDATED, SYSTEM, rotation(3));
        machine.commit(rotation(SigningKeyType.TOKEN, 2, null, null));
    }

    @Test
    void retiringOldCaRevokesTokensThatPinIt() {
        TokenId oldToken = machine.token(1, NodeRole.PEER, 2);
        machine.commit(rotation(2));
        machine.commit(activate(SigningKeyType.CA, 2));
        machine.now = machine.now.plusSeconds(1);
        TokenId newToken = machine.token(2, NodeRole.PEER, 2);
        machine.join(oldToken, 1).orThrow();

        machine.commit(retire(SigningKeyType.CA, 1));

        assertEquals(ProblemType.TOKEN_REVOKED, reasonOf(machine.join(oldToken, 2)));
        machine.join(newToken, 3).orThrow();
    }

    @Test
    void extraCertificatesAreRequiredForCaAndRejectedForOtherKeys() {
        Bytes oversized = Bytes.of(new byte[8193]);
        for (RotateSigningKey invalid : new RotateSigningKey[] {
            rotation(SigningKeyType.CA, 2, null, SIGNER_CERT),
            rotation(SigningKeyType.CA, 2, CROSS_CERT, null),
            rotation(SigningKeyType.CA, 2, oversized, SIGNER_CERT),
            rotation(SigningKeyType.CA, 2, CROSS_CERT, oversized),
            rotation(SigningKeyType.CA, 2, CROSS_CERT, Bytes.of(new byte[0])),
            rotation(SigningKeyType.TOKEN, 2, CROSS_CERT, null),
            rotation(SigningKeyType.NETMAP, 2, CROSS_CERT, SIGNER_CERT),
            rotation(SigningKeyType.TOKEN, 2, Bytes.of(new byte[0]), Bytes.of(new byte[0])),
        }) {
            machine.assertRejects(ProblemType.INVALID, SYSTEM, invalid);
        }
        assertEquals("[]", machine.state.keyring().publicKeys().keySet().toString());
    }

    @Test
    void repeatedCaRotationLeavesNoStaleKeys() {
        for (int generation = 2; generation < 5; generation++) {
            machine.commit(rotation(generation));
            machine.commit(activate(SigningKeyType.CA, generation));
            machine.commit(retire(SigningKeyType.CA, generation - 1));
        }
        assertEquals(
                "[netmap-key-1]", machine.state.keyring().publicKeys().keySet().toString());
        assertEquals("[ca-key-4]", machine.state.keyring().secrets().keySet().toString());
    }
}
