package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Prefix;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * The claims of a join token, which is a JWT (RFC 7519). They include the cluster ID, the CA pin, the manager addresses
 * and the token's ID in the replicated state. The remaining uses are tracked only in the state.
 *
 * @param managers the {@code HOST:PORT} of each REST API; empty if the embedding application admits nodes itself
 * @param pools the address pools when the token was issued, so that a host can check compatibility before it joins; may
 *     be empty
 * @param ephemeral whether its nodes are ephemeral, so that a node that cannot store its identity can check first
 */
public record JoinToken(
        ClusterId cluster,
        TokenId id,
        NodeRole role,
        Instant notBefore,
        Instant expires,
        Bytes pin,
        List<String> managers,
        List<Prefix> pools,
        boolean ephemeral) {
    static final String TYPE = "wgfabric-join+jwt";
    static final String AUDIENCE = "wgfabric-join";
    static final String ROLE = "role";
    static final String PIN = "pin";
    static final String MANAGERS = "managers";
    static final String POOLS = "pools";
    static final String EPHEMERAL = "ephemeral";

    /** The maximum token length, in characters. */
    public static final int MAX_LENGTH = 4096;

    public static final int MAX_MANAGERS = 9;

    public JoinToken {
        managers = List.copyOf(managers);
        pools = List.copyOf(pools);
    }

    /**
     * Parses a token without verifying its signature. A joining node has no cluster key to verify it with yet. Use the
     * result only to find a server that matches the CA pin; that server verifies the token.
     *
     * @throws CryptoException if the text is not a join token; the message is suitable for users
     */
    public static JoinToken parseUnverified(String text) {
        if (text.length() > MAX_LENGTH || !isCompact(text)) {
            throw malformed(null);
        }
        JwtConsumer consumer = new JwtConsumerBuilder()
                .setSkipAllValidators()
                .setDisableRequireSignature()
                .setSkipSignatureVerification()
                .build();
        try {
            return of(consumer.processToClaims(text));
        } catch (InvalidJwtException | MalformedClaimException | IllegalArgumentException e) {
            throw malformed(e);
        }
    }

    /**
     * Returns whether the text is a JWS in canonical compact form. It must have three Base64url parts, without padding,
     * line breaks or unused bits (RFC 7515 section 2). jose4j also accepts other encodings, which would make tokens
     * malleable.
     */
    private static boolean isCompact(String text) {
        String[] parts = text.split("\\.", -1);
        if (parts.length != 3) {
            return false;
        }
        Base64.Encoder encoder = Base64.getUrlEncoder().withoutPadding();
        Base64.Decoder decoder = Base64.getUrlDecoder();
        try {
            return Arrays.stream(parts).allMatch(part -> part.equals(encoder.encodeToString(decoder.decode(part))));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    static CryptoException malformed(@Nullable Exception cause) {
        String message = "invalid join token; paste the entire token";
        return cause == null ? new CryptoException(message) : new CryptoException(message, cause);
    }

    static JoinToken of(JwtClaims claims) throws MalformedClaimException {
        List<String> managers = claims.getStringListClaimValue(MANAGERS);
        String pin = claims.getStringClaimValue(PIN);
        NumericDate notBefore = claims.getNotBefore();
        NumericDate expires = claims.getExpirationTime();
        List<String> pools = claims.hasClaim(POOLS) ? claims.getStringListClaimValue(POOLS) : List.<String>of();
        if (claims.getIssuer() == null
                || claims.getJwtId() == null
                || claims.getStringClaimValue(ROLE) == null
                || pin == null
                || !claims.hasClaim(MANAGERS)
                || managers.size() > MAX_MANAGERS
                || pools.size() > ClusterLimits.MAX_POOLS
                || managers.stream().anyMatch(Objects::isNull)
                || notBefore == null
                || expires == null) {
            throw new IllegalArgumentException("join token has a missing or invalid claim");
        }
        Bytes pinBytes = Bytes.parseHex(pin);
        if (pinBytes.length() != 32) {
            throw new IllegalArgumentException("the CA pin (fingerprint) in a join token must be 32 bytes");
        }
        return new JoinToken(
                new ClusterId(claims.getIssuer()),
                new TokenId(claims.getJwtId()),
                NodeRole.parse(claims.getStringClaimValue(ROLE)),
                instant(notBefore),
                instant(expires),
                pinBytes,
                managers,
                pools.stream().map(Prefix::parse).toList(),
                Boolean.TRUE.equals(claims.getClaimValue(EPHEMERAL, Boolean.class)));
    }

    private static Instant instant(NumericDate date) {
        try {
            return Instant.ofEpochSecond(date.getValue());
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("join token contains a timestamp that is out of range", e);
        }
    }

    JwtClaims claims() {
        JwtClaims claims = new JwtClaims();
        claims.setIssuer(cluster.text());
        claims.setAudience(AUDIENCE);
        claims.setJwtId(id.text());
        claims.setNotBefore(NumericDate.fromSeconds(notBefore.getEpochSecond()));
        claims.setExpirationTime(NumericDate.fromSeconds(expires.getEpochSecond()));
        claims.setStringClaim(ROLE, role.text());
        claims.setStringClaim(PIN, pin.hex());
        claims.setStringListClaim(MANAGERS, managers);
        if (!pools.isEmpty()) {
            claims.setStringListClaim(
                    POOLS, pools.stream().map(Prefix::toString).toList());
        }
        if (ephemeral) {
            claims.setClaim(EPHEMERAL, true);
        }
        return claims;
    }
}
