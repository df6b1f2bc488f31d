package io.wgfabric.manager.rest;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.core.codec.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.protocols.raft.CLIENT;

/** An OpenID Connect provider on loopback whose responses a test controls. */
final class FakeIdentityProvider implements AutoCloseable {
    static final String CLIENT = "fabric";

    /** An authorization code to which the provider never responds. */
    static final String STALLED_CODE = "stalled";

    final AtomicInteger stalledRequests = new AtomicInteger();
    final AtomicInteger keyRequests = new AtomicInteger();

    /** The key that the provider publishes. */
    volatile ECKey key = newKey();

    volatile boolean stallKeys;

    /** The response to every other authorization code and refresh token. */
    volatile String nextIdToken = "";

    private final HttpServer server;
    private final InstantSource clock;

    FakeIdentityProvider(InstantSource clock) throws IOException {
        this.clock = clock;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        server.createContext(
                "/.well-known/openid-configuration",
                exchange -> respond(
                        exchange,
                        false,
                        Map.of(
                                "issuer",
                                issuer(),
                                "authorization_endpoint",
                                issuer() + "/auth",
                                "token_endpoint",
                                issuer() + "/token",
                                "jwks_uri",
                                issuer() + "/keys",
                                "subject_types_supported",
                                List.of("public"))));
        server.createContext("/keys", exchange -> {
            keyRequests.incrementAndGet();
            respond(exchange, stallKeys, new JWKSet(key).toJSONObject());
        });
        server.createContext("/token", exchange -> {
            String form = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            respond(
                    exchange,
                    form.contains(STALLED_CODE),
                    Map.of("access_token", "a", "token_type", "Bearer", "refresh_token", "r", "id_token", nextIdToken));
        });
        server.start();
    }

    private void respond(HttpExchange exchange, boolean stall, Object json) throws IOException {
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(200, 0);
        if (stall) {
            stalledRequests.incrementAndGet();
            trickle(exchange.getResponseBody());
            return;
        }
        try (exchange) {
            exchange.getResponseBody().write(Json.mapper().writeValueAsBytes(json));
        }
    }

    /** Keeps the client's read timeout from expiring until the connection is closed. */
    private static void trickle(OutputStream out) {
        try {
            out.write(' ');
            out.flush();
            CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS).execute(() -> trickle(out));
        } catch (IOException e) {
            // The test has ended.
        }
    }

    String issuer() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    IdentityProvider settings() {
        return new IdentityProvider(
                issuer(),
                CLIENT,
                List.of("openid"),
                "groups",
                Map.of("admins", AccessLevel.ADMIN, "operators", AccessLevel.OPERATOR),
                Duration.ofMinutes(10));
    }

    /** Returns the claims of a valid ID token for an admin. */
    JWTClaimsSet.Builder claims(String subject, String name) {
        return new JWTClaimsSet.Builder()
                .issuer(issuer())
                .audience(CLIENT)
                .subject(subject)
                .claim("iat", Instant.now().getEpochSecond())
                .claim("exp", clock.instant().plusSeconds(3600).getEpochSecond())
                .claim("preferred_username", name)
                .claim("groups", List.of("admins"));
    }

    String sign(JWTClaimsSet.Builder claims) throws JOSEException {
        return sign(claims, key);
    }

    static String sign(JWTClaimsSet.Builder claims, ECKey signingKey) throws JOSEException {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256)
                        .keyID(signingKey.getKeyID())
                        .build(),
                claims.build());
        token.sign(new ECDSASigner(signingKey));
        return token.serialize();
    }

    static ECKey newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
