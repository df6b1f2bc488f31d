package io.wgfabric.protocol.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Prefix;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.Test;

class JoinTokenCodecTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final ClusterId CLUSTER = ClusterId.of(7);

    private final KeyPair keys = KeyPairs.generateEd25519();
    private final JoinTokenCodec tokens = new JoinTokenCodec(CLUSTER, keys.getPrivate(), keys.getPublic());
    private final JoinToken token = new JoinToken(
            CLUSTER,
            TokenId.of(3),
            NodeRole.PEER,
            NOW,
            NOW.plusSeconds(60),
            Bytes.of(new byte[32]),
            List.of("192.0.2.1:7443", "[2001:db8::1]:7443"),
            List.of(Prefix.parse("10.80.0.0/16"), Prefix.parse("fd00:80::/64")),
            false);

    private void assertRejected(ProblemType reason, String text) {
        var invalid = assertInstanceOf(JoinTokenCodec.Verification.Invalid.class, tokens.verify(text), text);
        assertEquals(reason, invalid.rejection().reason(), text);
    }

    @Test
    void roundTripsClaims() {
        String text = tokens.sign(token);
        assertEquals(new JoinTokenCodec.Verification.Valid(token), tokens.verify(text));
        assertEquals(token, JoinToken.parseUnverified(text));
    }

    @Test
    void cachesValidTokenButRejectsModifiedCopy() {
        String text = tokens.sign(token);
        JoinTokenCodec.Verification first = tokens.verify(text);
        char last = text.charAt(text.length() - 3);
        String altered =
                text.substring(0, text.length() - 3) + (last == 'A' ? 'B' : 'A') + text.substring(text.length() - 2);

        assertSame(first, tokens.verify(text));
        assertRejected(ProblemType.TOKEN_MALFORMED, altered);
    }

    @Test
    void rejectsTokenOfOtherCluster() {
        KeyPair otherKeys = KeyPairs.generateEd25519();
        JoinTokenCodec foreign = new JoinTokenCodec(ClusterId.of(8), otherKeys.getPrivate(), otherKeys.getPublic());
        JoinToken foreignToken = new JoinToken(
                ClusterId.of(8),
                token.id(),
                token.role(),
                NOW,
                token.expires(),
                token.pin(),
                token.managers(),
                List.of(),
                false);
        assertRejected(ProblemType.TOKEN_WRONG_CLUSTER, foreign.sign(foreignToken));
    }

    @Test
    void rejectsTokenSignedByOtherKey() {
        KeyPair otherKeys = KeyPairs.generateEd25519();
        String forged = new JoinTokenCodec(CLUSTER, otherKeys.getPrivate(), otherKeys.getPublic()).sign(token);
        assertRejected(ProblemType.TOKEN_MALFORMED, forged);
    }

    @Test
    void rejectsUnsignedToken() {
        String header = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString("{\"alg\":\"none\",\"typ\":\"wgfabric-join+jwt\"}".getBytes(StandardCharsets.UTF_8));
        String payload = tokens.sign(token).split("\\.", -1)[1];
        assertRejected(ProblemType.TOKEN_MALFORMED, header + "." + payload + ".");
    }

    @Test
    void rejectsOtherAlgorithms() throws JoseException {
        JsonWebSignature hmac = jws(AlgorithmIdentifiers.HMAC_SHA256);
        hmac.setKey(new HmacKey(keys.getPublic().getEncoded()));
        assertRejected(ProblemType.TOKEN_MALFORMED, hmac.getCompactSerialization());
        JsonWebSignature rsa = jws(AlgorithmIdentifiers.RSA_USING_SHA256);
        rsa.setKey(RsaJwkGenerator.generateJwk(2048).getPrivateKey());
        assertRejected(ProblemType.TOKEN_MALFORMED, rsa.getCompactSerialization());
    }

    private JsonWebSignature jws(String algorithm) {
        JsonWebSignature jws = new JsonWebSignature();
        jws.setHeader("typ", JoinToken.TYPE);
        jws.setAlgorithmHeaderValue(algorithm);
        jws.setPayload(token.claims().toJson());
        return jws;
    }

    @Test
    void rejectsWrongAudienceOrType() throws JoseException {
        JsonWebSignature wrongType = jws(AlgorithmIdentifiers.EDDSA);
        wrongType.setHeader("typ", "JWT");
        wrongType.setKey(keys.getPrivate());
        assertRejected(ProblemType.TOKEN_MALFORMED, wrongType.getCompactSerialization());
        JsonWebSignature wrongAudience = jws(AlgorithmIdentifiers.EDDSA);
        wrongAudience.setPayload(token.claims().toJson().replace("wgfabric-join", "elsewhere"));
        wrongAudience.setKey(keys.getPrivate());
        assertRejected(ProblemType.TOKEN_MALFORMED, wrongAudience.getCompactSerialization());
    }

    @Test
    void rejectsAnyModifiedCharacter() {
        String text = tokens.sign(token);
        Random random = new Random(42);
        for (int i = 0; i < 200; i++) {
            int index = i == 0 ? text.length() - 1 : random.nextInt(text.length());
            char replacement = "ABCxyz019-_.".charAt(random.nextInt(12));
            String altered = text.substring(0, index) + replacement + text.substring(index + 1);
            if (!altered.equals(text)) {
                assertInstanceOf(
                        JoinTokenCodec.Verification.Invalid.class,
                        tokens.verify(altered),
                        "modified character at index " + index);
            }
        }
    }

    @Test
    void rejectsGarbage() {
        assertThrows(CryptoException.class, () -> JoinToken.parseUnverified("hello"));
        assertThrows(CryptoException.class, () -> JoinToken.parseUnverified(""));
        assertThrows(CryptoException.class, () -> JoinToken.parseUnverified("a".repeat(JoinToken.MAX_LENGTH + 1)));
        assertRejected(ProblemType.TOKEN_MALFORMED, "a.b.c");
    }

    private String signed(String header, String payload) throws JoseException {
        JsonWebSignature jws = new JsonWebSignature();
        jws.setHeader("typ", JoinToken.TYPE);
        jws.setAlgorithmHeaderValue(AlgorithmIdentifiers.EDDSA);
        if (!header.isEmpty()) {
            jws.getHeaders().setObjectHeaderValue(header, List.of("exp"));
        }
        jws.setPayload(payload);
        jws.setKey(keys.getPrivate());
        return jws.getCompactSerialization();
    }

    @Test
    void rejectsMissingClaim() throws JoseException {
        String validClaims = token.claims().toJson();
        for (String claim : List.of("iss", "aud", "jti", "nbf", "exp", "role", "pin", "managers")) {
            JwtClaims claims = token.claims();
            claims.unsetClaim(claim);
            assertRejected(ProblemType.TOKEN_MALFORMED, signed("", claims.toJson()));
        }
        assertInstanceOf(JoinTokenCodec.Verification.Valid.class, tokens.verify(signed("", validClaims)));
    }

    @Test
    void rejectsDuplicateOrMistypedClaim() throws JoseException {
        String validClaims = token.claims().toJson();
        for (String payload : List.of(
                validClaims.replaceFirst("\\{", "{\"role\":\"mgmt\","),
                validClaims.replace("\"peer\"", "[\"peer\"]"),
                validClaims.replace("\"peer\"", "\"king\""),
                validClaims.replaceFirst("\"pin\":\"..", "\"pin\":\""),
                validClaims + "x",
                "[" + validClaims + "]",
                "null")) {
            assertRejected(ProblemType.TOKEN_MALFORMED, signed("", payload));
        }
    }

    @Test
    void rejectsUnknownCriticalHeader() throws JoseException {
        assertRejected(
                ProblemType.TOKEN_MALFORMED, signed("crit", token.claims().toJson()));
    }

    @Test
    void rejectsNonCanonicalEncoding() {
        String text = tokens.sign(token);
        for (String variant : List.of(
                text + ".",
                "." + text,
                text + "." + text,
                text.substring(0, text.lastIndexOf('.')),
                " " + text,
                text + "\n",
                text + "=",
                "a".repeat(JoinToken.MAX_LENGTH + 1))) {
            assertRejected(ProblemType.TOKEN_MALFORMED, variant);
        }
    }

    @Test
    void leavesExpiryCheckToStateMachine() {
        Instant start = Instant.EPOCH;
        JoinToken expired = new JoinToken(
                CLUSTER,
                token.id(),
                token.role(),
                start,
                start.plusSeconds(1),
                token.pin(),
                token.managers(),
                List.of(),
                false);
        assertInstanceOf(JoinTokenCodec.Verification.Valid.class, tokens.verify(tokens.sign(expired)));
    }
}
