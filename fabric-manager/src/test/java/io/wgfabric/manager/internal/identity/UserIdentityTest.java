package io.wgfabric.manager.internal.identity;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.nimbusds.jwt.JWTClaimsSet;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import io.wgfabric.manager.internal.rest.TestResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests that a user is identified by issuer and subject, and only by an ID token that was issued to the cluster. */
class UserIdentityTest extends SingleSignOnTestBase {
    /** Creates a join token, always with the same request ID. */
    private String createToken(String credential) throws Exception {
        TestResponse response =
                manager.bearerClient(credential).send("POST", "/v1/tokens", Map.of("role", "peer"), "same");
        assertStatus(201, response);
        return response.json().path("token").asString();
    }

    @Test
    void auditLogRecordsIssuerAndSubject() throws Exception {
        String subject = "s".repeat(255);
        createToken(credential(provider.claims(subject, "alice")));

        JsonNode entries =
                manager.operatorClient().send("GET", "/v1/audit").json().path("items");
        JsonNode user = entries.path(entries.size() - 1).at("/actor/user");
        assertEquals(subject, user.path("subject").asString(""), entries.toString());
        assertEquals(provider.issuer(), user.path("issuer").asString());
        assertEquals("alice", user.path("name").asString());
    }

    @Test
    void namesakesDoNotShareRequestIds() throws Exception {
        String first = createToken(credential(provider.claims("1", "alice")));

        assertNotEquals(first, createToken(credential(provider.claims("2", "alice"))));
        try (FakeIdentityProvider other = new FakeIdentityProvider(manager.clock)) {
            manager.submit(new SetIdentityProvider(other.settings()));
            other.nextIdToken = other.sign(other.claims("1", "alice"));
            assertNotEquals(
                    first,
                    createToken(json(poll(json(startDeviceSignIn())))
                            .path("credential")
                            .asString()));
        }
    }

    @Test
    void retrySurvivesChangeOfNameAndRole() throws Exception {
        assertEquals(
                createToken(credential(provider.claims("1", "alice"))),
                createToken(credential(provider.claims("1", "alicia").claim("groups", List.of("operators")))));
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
        assertEquals(expected, signInTerminal(claims).status());
    }

    @Test
    void rejectsMalformedSubject() throws Exception {
        for (String subject : List.of("s".repeat(256), "line\nbreak", "")) {
            assertEquals(401, signInTerminal(provider.claims(subject, "alice")).status(), subject);
        }
    }

    @Test
    void idTokenIsNoCredential() throws Exception {
        signIn("1");

        assertEquals(401, status(bearer(provider.sign(alice()))));
    }

    @Test
    @Tag("slow")
    void anotherUserDoesNotConfirmASession() throws Exception {
        Map<String, String> session = signIn("1");
        provider.nextIdToken = provider.sign(provider.claims("2", "alice"));

        recheckUntil("unconfirmed");
        recheckUntil(session, 424, "has not confirmed alice");
    }

    @Test
    @Tag("slow")
    void newSigningKeyIsFetchedAndAForeignOneIsRefused() throws Exception {
        provider.nextIdToken = FakeIdentityProvider.sign(alice(), FakeIdentityProvider.newKey());
        assertResponse(401, "is not signed", poll(json(startDeviceSignIn())));

        provider.key = FakeIdentityProvider.newKey();
        assertEquals(200, signInTerminal(alice()).status());
    }

    @Test
    void withdrawnSigningKeyExpires() throws Exception {
        assertEquals(200, signInTerminal(alice()).status());

        provider.key = FakeIdentityProvider.newKey();
        manager.clock.advance(Duration.ofMinutes(5));

        assertEquals(401, poll(json(startDeviceSignIn())).status());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        {"preferred_username": "ann"}                                     | false | false
        {"preferred_username": "ann"}                                     | true  | true
        {"preferred_username": "an n"}                                    | true  | false
        {"name": "ann"}                                                   | true  | false
        {"email": "a@x"}                                                  | true  | false
        {"email": "a@x", "email_verified": true}                          | false | true
        {"preferred_username": "b@x", "email": "a@x", "email_verified": true} | false | false
        """)
    void nameIsApprovedOnlyIfTheProviderVouchesForIt(String claims, boolean trustNames, boolean approved)
            throws Exception {
        configure(Map.of("nodes", Map.of("groups", List.of("staff"), "trustNames", trustNames)));
        JWTClaimsSet.Builder token = alice().claim("preferred_username", null);
        JWTClaimsSet.parse(claims).getClaims().forEach(token::claim);

        credential(token);

        assertEquals(approved, manager.view().users().iterator().next().nameApproved());
    }
}
