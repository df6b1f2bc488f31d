package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.internal.CommandRejection;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.List;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies join tokens. Only EdDSA (RFC 8037 section 3.1) is accepted, with a fixed type, audience and
 * issuer. The state machine, not this class, checks expiry, uses and revocation. Thread-safe.
 */
public final class JoinTokenCodec {
    private final ClusterId cluster;
    private final PrivateKey signingKey;
    private final List<JwtConsumer> consumers;

    /** A cached, verified join token. It is identified by its hash, so that the secret is not retained. */
    private record CachedToken(Bytes hash, Verification.Valid valid) {}

    /** The most recently verified join token. Cached because many nodes share a token and verifying is slow. */
    private volatile @Nullable CachedToken lastValid;

    public JoinTokenCodec(ClusterId cluster, PrivateKey signingKey, PublicKey verifyingKey) {
        this(cluster, signingKey, List.of(verifyingKey));
    }

    /** Creates a codec for one cluster's join tokens. List the most frequently used verifying key first. */
    public JoinTokenCodec(ClusterId cluster, PrivateKey signingKey, List<PublicKey> verifyingKeys) {
        this.cluster = cluster;
        this.signingKey = signingKey;
        consumers = verifyingKeys.stream().map(key -> consumer(cluster, key)).toList();
    }

    private static JwtConsumer consumer(ClusterId cluster, PublicKey verifyingKey) {
        return new JwtConsumerBuilder()
                .setExpectedType(true, JoinToken.TYPE)
                .setExpectedAudience(JoinToken.AUDIENCE)
                .setExpectedIssuer(cluster.text())
                .setVerificationKey(verifyingKey)
                .setJwsProviderContext(SignatureProviderSelector.joseContext())
                .setJwsAlgorithmConstraints(new AlgorithmConstraints(ConstraintType.PERMIT, AlgorithmIdentifiers.EDDSA))
                .setRequireJwtId()
                .setRequireExpirationTime()
                .setRequireNotBefore()
                // The state machine checks expiry against the cluster time.
                .setAllowedClockSkewInSeconds(Integer.MAX_VALUE)
                .build();
    }

    public String sign(JoinToken token) {
        JsonWebSignature jws = new JsonWebSignature();
        jws.setHeader("typ", JoinToken.TYPE);
        jws.setAlgorithmHeaderValue(AlgorithmIdentifiers.EDDSA);
        jws.setPayload(token.claims().toJson());
        jws.setProviderContext(SignatureProviderSelector.joseContext());
        jws.setKey(signingKey);
        try {
            return jws.getCompactSerialization();
        } catch (JoseException e) {
            throw new CryptoException("cannot sign the join token", e);
        }
    }

    /** The result of verifying a join token: its claims, or the reason for rejecting it. */
    public sealed interface Verification {
        record Valid(JoinToken token) implements Verification {}

        record Invalid(CommandRejection rejection) implements Verification {}
    }

    public Verification verify(String text) {
        Bytes hash = Bytes.sha256(text.getBytes(StandardCharsets.UTF_8));
        CachedToken cached = lastValid;
        if (cached != null && cached.hash().equals(hash)) {
            return cached.valid();
        }
        JoinToken unverified;
        try {
            unverified = JoinToken.parseUnverified(text);
        } catch (CryptoException e) {
            return invalid(ProblemType.TOKEN_MALFORMED, String.valueOf(e.getMessage()));
        }
        if (!unverified.cluster().equals(cluster)) {
            return invalid(
                    ProblemType.TOKEN_WRONG_CLUSTER,
                    "join token is for cluster " + unverified.cluster() + ", but this is cluster " + cluster
                            + "; request a token from this cluster's operator");
        }
        for (JwtConsumer consumer : consumers) {
            try {
                Verification.Valid valid = new Verification.Valid(JoinToken.of(consumer.processToClaims(text)));
                lastValid = new CachedToken(hash, valid);
                return valid;
            } catch (InvalidJwtException | MalformedClaimException | IllegalArgumentException e) {
                // Try the next key (there are at most two). The token is rejected below if none matches.
            }
        }
        return invalid(
                ProblemType.TOKEN_MALFORMED,
                "join token was modified, was not signed by this cluster,"
                        + " or its signing key was retired; request a new token");
    }

    private static Verification invalid(ProblemType reason, String message) {
        return new Verification.Invalid(new CommandRejection(reason, message));
    }
}
