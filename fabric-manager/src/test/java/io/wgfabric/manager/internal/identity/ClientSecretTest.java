package io.wgfabric.manager.internal.identity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.server.CapturedLog;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that the OIDC client secret reaches the provider for which it was set, and nothing else. */
class ClientSecretTest extends SingleSignOnTestBase {
    private static final String SECRET = "canary+/:%";
    private static final Map<String, Object> KEEP = Map.of("clientAuthMethod", "client_secret_post");

    @Test
    void authenticatesWithEitherMethod() throws Exception {
        configure(Map.of("clientSecret", SECRET));
        signIn("1");
        // RFC 6749 section 2.3.1 encodes the secret twice.
        String basic = Base64.getEncoder().encodeToString("fabric:canary%2B%2F%3A%25".getBytes(StandardCharsets.UTF_8));
        assertEquals("Basic " + basic, lastRequest("/token").headers().getFirst("Authorization"));
        assertNull(lastRequest("/token").form().get("client_secret"));

        configure(KEEP);
        signIn("1");
        assertNull(lastRequest("/token").headers().getFirst("Authorization"));
        assertEquals(List.of(SECRET), lastRequest("/token").form().get("client_secret"));
    }

    @Test
    void storedSecretBelongsToOneClient() throws Exception {
        var withoutSecret = manager.view().sealedSecrets();
        configure(Map.of("clientSecret", "old"));
        var oldNames = manager.view().sealedSecrets().keySet();
        configure(Map.of("clientSecret", SECRET));
        assertNotEquals(oldNames, manager.view().sealedSecrets().keySet(), "a rotation must notice the change");

        TestResponse moved =
                configure(Map.of("clientAuthMethod", "client_secret_post", "issuer", "https://127.0.0.1:1"));
        assertTrue(moved.body().contains("no client secret is stored"), moved.body());
        String otherCa = Json.mapper()
                .readTree(manager.operatorClient().send("GET", "/v1/ca").body())
                .path("pem")
                .asString();
        TestResponse retrusted = configure(Map.of("clientAuthMethod", "client_secret_post", "ca", otherCa));
        assertTrue(retrusted.body().contains("no client secret is stored"), retrusted.body());

        configure(Map.of());
        assertEquals(withoutSecret, manager.view().sealedSecrets());
        assertTrue(configure(KEEP).body().contains("no client secret is stored"));
    }

    @Test
    void secretIsNeverReturnedLoggedOrStoredInPlaintext() throws Exception {
        try (CapturedLog log = CapturedLog.start()) {
            provider.reply("/token", 401, Map.of("error", "invalid_client", "error_description", SECRET));
            StringBuilder seen =
                    new StringBuilder(configure(Map.of("clientSecret", SECRET)).body());
            seen.append(configure(Map.of("clientSecret", SECRET + "\n")).body());
            for (String path :
                    List.of("identity-provider", "identity-provider/health", "sign-in?begin=browser", "audit")) {
                seen.append(manager.operatorClient().send("GET", "/v1/" + path).body());
            }
            seen.append(json(redeem(OFFICE, "code").get()))
                    .append(json(startDeviceSignIn()))
                    .append(new String(log.text(), StandardCharsets.UTF_8));
            byte[] state = StateCodec.encode(manager.context.fabric().confirmedState());
            String text = seen + new String(state, StandardCharsets.UTF_8);

            assertTrue(text.contains("invalid_client ([redacted])"), text);
            assertFalse(text.contains("canary"), text);
        }
    }
}
