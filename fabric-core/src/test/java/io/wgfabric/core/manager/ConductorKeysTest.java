package io.wgfabric.core.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.presence.Presence;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.Commands;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.InternalCommand.RotateSigningKey;
import io.wgfabric.core.state.Levels;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when signing keys are used, and when the old ones go by themselves. */
class ConductorKeysTest {
    private static final Bytes ANY = Bytes.of(new byte[] {1});
    private static final Duration MOMENT = Duration.ofMillis(1);

    private Instant now = Commands.START;
    private final InstantSource clock = () -> now;
    private final InProcessLog log = new InProcessLog();
    private final ReplicatedFabric fabric = ReplicatedFabric.open(log, clock);
    private final Conductor conductor = new Conductor(fabric, log, new Presence(clock), clock);
    private int requests;

    private void submit(Command command) {
        fabric.submit(Commands.SYSTEM, new RequestId("r" + requests++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    @BeforeEach
    void found() {
        submit(Commands.bootstrap("10.0.0.0/24"));
        submit(new InternalCommand.RaiseLevel(Levels.NEWEST));
    }

    @AfterEach
    void close() {
        fabric.close();
    }

    private void rotate(SigningKeyType key) {
        boolean authority = key == SigningKeyType.AUTHORITY;
        submit(new RotateSigningKey(
                key, 2, 1, ANY, ANY, authority ? ANY : null, authority ? ANY : null, authority ? 1 : 0));
    }

    private void expectAfter(Duration time, SigningKeyType key, int oldest, int used, int newest) {
        now = now.plus(time);
        conductor.tick();
        SigningKeyGenerations keys = fabric.view().signingKeyGenerations(key);
        assertEquals(new SigningKeyGenerations(oldest, used, newest, keys.since()), keys);
    }

    @Test
    void everyKeyIsKnownForAMomentAndThenUsed() {
        for (SigningKeyType key : new SigningKeyType[] {SigningKeyType.TOKEN, SigningKeyType.AUTHORITY}) {
            rotate(key);
            expectAfter(Conductor.KEY_KNOWN.minus(MOMENT), key, 1, 1, 2);
            expectAfter(MOMENT, key, 1, 2, 2);
        }
    }

    @Test
    void oldKeyForConfigurationsGoesAfterAMinute() {
        rotate(SigningKeyType.CONFIG);
        expectAfter(Conductor.KEY_KNOWN, SigningKeyType.CONFIG, 1, 2, 2);
        expectAfter(Conductor.CONFIG_OVERLAP.minus(MOMENT), SigningKeyType.CONFIG, 1, 2, 2);
        expectAfter(MOMENT, SigningKeyType.CONFIG, 2, 2, 2);
    }

    @Test
    void oldAuthorityGoesWhenNoCertificateOfItCanBeRenewed() {
        rotate(SigningKeyType.AUTHORITY);
        expectAfter(Conductor.KEY_KNOWN, SigningKeyType.AUTHORITY, 1, 2, 2);
        assertEquals(Duration.ofDays(37), Conductor.AUTHORITY_OVERLAP);
        expectAfter(Conductor.AUTHORITY_OVERLAP.minus(MOMENT), SigningKeyType.AUTHORITY, 1, 2, 2);
        expectAfter(MOMENT, SigningKeyType.AUTHORITY, 2, 2, 2);
    }

    @Test
    void oldKeysOfTokensStayAsLongAsTheirTokensAdmit() {
        Duration life = Duration.ofDays(300);
        submit(new InternalCommand.CreateToken(TokenId.of(1), Role.PEER, null, life, 0, new TreeSet<>(), null, false));
        for (SigningKeyType key : new SigningKeyType[] {SigningKeyType.TOKEN, SigningKeyType.AUTHORITY}) {
            rotate(key);
        }
        now = now.plus(Conductor.KEY_KNOWN);
        conductor.tick();
        now = now.plus(Conductor.AUTHORITY_OVERLAP);
        expectAfter(Duration.ZERO, SigningKeyType.TOKEN, 1, 2, 2);
        expectAfter(Duration.ZERO, SigningKeyType.AUTHORITY, 1, 2, 2);
        expectAfter(life, SigningKeyType.TOKEN, 2, 2, 2);
        expectAfter(Duration.ZERO, SigningKeyType.AUTHORITY, 2, 2, 2);
    }
}
