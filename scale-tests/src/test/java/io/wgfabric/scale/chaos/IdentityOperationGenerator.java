package io.wgfabric.scale.chaos;

import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.ChaosWriteOperations.JoinNode;
import io.wgfabric.scale.chaos.IdentityWriteOperations.ChangeUser;
import io.wgfabric.scale.chaos.IdentityWriteOperations.ExchangeJwt;
import io.wgfabric.scale.chaos.IdentityWriteOperations.JoinAsUser;
import io.wgfabric.scale.chaos.IdentityWriteOperations.JoinAsWorkload;
import io.wgfabric.scale.chaos.IdentityWriteOperations.SetJoinRules;
import io.wgfabric.scale.history.UserLinearizabilityModel.Action;
import java.security.KeyPair;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jose4j.jwk.EllipticCurveJsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/**
 * Chooses the operations on users and workloads. The clients of all managers contend for one user and one JWT. Both are
 * replaced regularly, which keeps each history short enough to check. Thread-safe.
 */
final class IdentityOperationGenerator {
    private static final String ISSUER = "https://chaos.example.net";
    private static final String AUDIENCE = "fabric";
    private static final int OPERATIONS_PER_USER = 24;
    private static final int OPERATIONS_PER_WORKLOAD = 16;
    private static final List<Action> USER_CHANGES =
            List.of(Action.CREATE_TOKEN, Action.SET_GROUP, Action.REMOVE, Action.RESTORE, Action.RESTORE);

    private final ChaosHistoryRecorder recorder;
    private final KeyPair keys = KeyPairs.generateP256();
    private final Instant expires = Instant.now().plus(Duration.ofDays(1));
    private final AtomicInteger userOperations = new AtomicInteger();
    private final AtomicInteger workloadOperations = new AtomicInteger();

    IdentityOperationGenerator(ChaosHistoryRecorder recorder) {
        this.recorder = recorder;
    }

    String currentUser() {
        return userAt(userOperations.get());
    }

    private static String userAt(int operation) {
        return "user" + operation / OPERATIONS_PER_USER;
    }

    ChaosWriteOperation nextUserOperation(String id, Random random) {
        int number = userOperations.getAndIncrement();
        String user = userAt(number);
        CreatedToken token = recorder.latestTokenByUser.get(user);
        if (token == null) {
            return new ChangeUser(id, user, Action.CREATE_TOKEN);
        }
        if (!user.equals(userAt(number + 1))) {
            // Otherwise, the nodes of former users would accumulate.
            return new ChangeUser(id, user, Action.REMOVE);
        }
        return random.nextInt(3) == 0
                ? new JoinAsUser(new JoinNode(id, token, random.nextLong()), user)
                : new ChangeUser(id, user, USER_CHANGES.get(random.nextInt(USER_CHANGES.size())));
    }

    ChaosWriteOperation nextWorkloadOperation(String id, Random random) {
        int number = workloadOperations.getAndIncrement();
        if (number % OPERATIONS_PER_WORKLOAD == 0) {
            // Replacing the second rule must not affect the tokens of the first.
            return new SetJoinRules(id, List.of(rule("job"), rule(id)));
        }
        String workload = "ci:job:" + number / OPERATIONS_PER_WORKLOAD;
        CreatedToken token = recorder.tokensByWorkload.get(workload);
        return token == null || random.nextBoolean()
                ? new ExchangeJwt(id, workload, sign(workload))
                : new JoinAsWorkload(new JoinNode(id, token, random.nextLong()));
    }

    private JoinRule rule(String name) {
        String jwks = new JsonWebKeySet(new EllipticCurveJsonWebKey((ECPublicKey) keys.getPublic())).toJson();
        return new JoinRule(
                name, ISSUER, AUDIENCE, Map.of("sub", "ci:" + name + ":*"), new TreeSet<>(Set.of(name)), jwks, null);
    }

    /** ECDSA is randomized, so each replay has the same claims and another valid signature. */
    private String sign(String workload) {
        var claims = new JwtClaims();
        claims.setIssuer(ISSUER);
        claims.setAudience(AUDIENCE);
        claims.setSubject(workload);
        claims.setClaim("exp", expires.getEpochSecond());
        var jws = new JsonWebSignature();
        jws.setAlgorithmHeaderValue("ES256");
        jws.setPayload(claims.toJson());
        jws.setKey(keys.getPrivate());
        try {
            return jws.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException("cannot sign the JWT of " + workload, e);
        }
    }
}
