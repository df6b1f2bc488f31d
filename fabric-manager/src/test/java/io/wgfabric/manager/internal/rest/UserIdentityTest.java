package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.core.internal.command.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests that a user is identified by issuer and subject, and only by an ID token that was issued to the cluster. */
class UserIdentityTest extends SingleSignOnTestBase {
    /** Creates a join token, always with the same request ID. */
    private String createToken(String idToken) throws Exception {
        TestResponse response =
                manager.bearerClient(idToken).send("POST", "/v1/tokens", Map.of("role", "peer"), "same");
        assertStatus(201, response);
        return response.json().path("token").asString();
    }

    @Test
    void auditLogRecordsIssuerAndSubject() throws Exception {
        String subject = "s".repeat(255);
        createToken(provider.sign(provider.claims(subject, "alice")));

        JsonNode entries =
                manager.operatorClient().send("GET", "/v1/audit").json().path("items");
        JsonNode user = entries.path(entries.size() - 1).at("/actor/user");
        assertEquals(subject, user.path("subject").asString(""), entries.toString());
        assertEquals(provider.issuer(), user.path("issuer").asString());
        assertEquals("alice", user.path("name").asString());
    }

    @Test
    void namesakesDoNotShareRequestIds() throws Exception {
        String first = createToken(provider.sign(provider.claims("1", "alice")));

        assertNotEquals(first, createToken(provider.sign(provider.claims("2", "alice"))));
        try (FakeIdentityProvider other = new FakeIdentityProvider(manager.clock)) {
            manager.submit(new Command.SetIdentityProvider(other.settings()));
            assertNotEquals(first, createToken(other.sign(other.claims("1", "alice"))));
        }
    }

    @Test
    void retrySurvivesChangeOfNameAndRole() throws Exception {
        assertEquals(
                createToken(provider.sign(provider.claims("1", "alice"))),
                createToken(provider.sign(provider.claims("1", "alicia").claim("groups", List.of("operators")))));
    }

    @ParameterizedTest
    @CsvSource({
        "fabric,,200",
        "fabric,fabric,200",
        "fabric other,fabric,200",
        "fabric,other,401",
        "fabric other,other,401",
        "fabric other,,401",
        "other,fabric,401"
    })
    void checksAudienceAndAuthorizedParty(String audiences, @Nullable String party, int expected) throws Exception {
        var claims = provider.claims("1", "alice")
                .audience(List.of(audiences.split(" ", -1)))
                .claim("azp", party);
        assertEquals(expected, status(bearer(provider.sign(claims))));
    }

    @Test
    void rejectsMalformedSubject() throws Exception {
        for (String subject : List.of("s".repeat(256), "line\nbreak", "")) {
            assertEquals(401, status(bearer(provider.sign(provider.claims(subject, "alice")))), subject);
        }
    }

    @Test
    void refreshCannotChangeTheUserOfASession() throws Exception {
        Map<String, String> session = signIn("1");
        manager.clock.advance(TOKEN_LIFETIME);
        provider.nextIdToken = provider.sign(provider.claims("2", "alice"));

        assertEquals(401, status(session));
    }

    @Test
    void withdrawnSigningKeyExpires() throws Exception {
        Map<String, String> token = bearer(provider.sign(provider.claims("1", "alice")));
        assertEquals(200, status(token));
        provider.key = FakeIdentityProvider.newKey();
        manager.clock.advance(Duration.ofMinutes(5));

        assertEquals(401, status(token));
    }
}
