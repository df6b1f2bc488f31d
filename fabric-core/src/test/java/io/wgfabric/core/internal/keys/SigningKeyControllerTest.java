package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.state.TestStateMachine.submitTo;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.leader.LeaderControlLoop;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.TreeSet;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the timing of signing key activation and retirement on the Raft leader. */
class SigningKeyControllerTest {
    private static final Bytes ANY = Bytes.of(new byte[] {1});
    private static final Duration ONE_MILLI = Duration.ofMillis(1);

    private Instant now = TestStateMachine.START;
    private final InstantSource clock = () -> now;
    private final InMemoryReplicatedLog log = new InMemoryReplicatedLog();

    @AutoClose
    private final FabricStateReplica fabric = ReplicaFactory.open(log, clock);

    private final LeaderControlLoop controller =
            new LeaderControlLoop(fabric, log, new NodePresenceTracker(clock), clock);
    private int requests;

    private void submit(Command command) {
        submitTo(fabric, TestStateMachine.SYSTEM, "r" + requests++, command);
    }

    @BeforeEach
    void bootstrap() {
        submit(TestStateMachine.bootstrap("10.0.0.0/24"));
    }

    private void rotate(SigningKeyType key) {
        boolean isCa = key == SigningKeyType.CA;
        submit(new RotateSigningKey(key, 2, 1, ANY, ANY, isCa ? ANY : null, isCa ? ANY : null, isCa ? 1 : 0));
    }

    private void expectAfter(Duration elapsed, SigningKeyType key, int oldest, int active, int newest) {
        now = now.plus(elapsed);
        controller.tick();
        SigningKeyVersions keys = fabric.view().signingKeyGenerations(key);
        assertEquals(new SigningKeyVersions(oldest, active, newest, keys.since()), keys);
    }

    @Test
    void activatesNewKeyAfterDelay() {
        for (SigningKeyType key : new SigningKeyType[] {SigningKeyType.TOKEN, SigningKeyType.CA}) {
            rotate(key);
            expectAfter(SigningKeyController.KEY_ACTIVATION_DELAY.minus(ONE_MILLI), key, 1, 1, 2);
            expectAfter(ONE_MILLI, key, 1, 2, 2);
        }
    }

    @Test
    void retiresOldNetmapKeyAfterOverlap() {
        rotate(SigningKeyType.NETMAP);
        expectAfter(SigningKeyController.KEY_ACTIVATION_DELAY, SigningKeyType.NETMAP, 1, 2, 2);
        expectAfter(SigningKeyController.NETMAP_KEY_OVERLAP.minus(ONE_MILLI), SigningKeyType.NETMAP, 1, 2, 2);
        expectAfter(ONE_MILLI, SigningKeyType.NETMAP, 2, 2, 2);
    }

    @Test
    void retiresOldCaOnceItsCertificatesCannotBeRenewed() {
        rotate(SigningKeyType.CA);
        expectAfter(SigningKeyController.KEY_ACTIVATION_DELAY, SigningKeyType.CA, 1, 2, 2);
        assertEquals(Duration.ofDays(37), SigningKeyController.CA_OVERLAP);
        expectAfter(SigningKeyController.CA_OVERLAP.minus(ONE_MILLI), SigningKeyType.CA, 1, 2, 2);
        expectAfter(ONE_MILLI, SigningKeyType.CA, 2, 2, 2);
    }

    @Test
    void keepsOldKeysWhileTheirTokensAreValid() {
        Duration lifetime = Duration.ofDays(300);
        submit(new CreateToken(
                TokenId.of(1),
                NodeRole.PEER,
                null,
                lifetime,
                0,
                new TreeSet<>(),
                null,
                false,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        for (SigningKeyType key : new SigningKeyType[] {SigningKeyType.TOKEN, SigningKeyType.CA}) {
            rotate(key);
        }
        now = now.plus(SigningKeyController.KEY_ACTIVATION_DELAY);
        controller.tick();
        now = now.plus(SigningKeyController.CA_OVERLAP);
        expectAfter(Duration.ZERO, SigningKeyType.TOKEN, 1, 2, 2);
        expectAfter(Duration.ZERO, SigningKeyType.CA, 1, 2, 2);
        expectAfter(lifetime, SigningKeyType.TOKEN, 2, 2, 2);
        expectAfter(Duration.ZERO, SigningKeyType.CA, 2, 2, 2);
    }
}
