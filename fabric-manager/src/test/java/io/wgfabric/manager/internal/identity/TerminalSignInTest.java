package io.wgfabric.manager.internal.identity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.protocol.internal.crypto.Certificates;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the device flow that managers run for the CLI, and the sessions that it opens. */
@Tag("slow")
class TerminalSignInTest extends SingleSignOnTestBase {

    @Test
    void pollingReportsTheProvidersState() throws Exception {
        JsonNode device = json(startDeviceSignIn());
        provider.reply("/token", 428, Map.of("error", "authorization_pending"));
        assertResponse(200, "\"authorization_pending\"", poll(device));
        provider.reply("/token", 429, Map.of("error", "slow_down"));
        assertResponse(200, "\"slow_down\"", poll(device));
        provider.reply("/token", 502, "");
        assertResponse(200, "HTTP status 502", poll(device));
        provider.reply("/token", 400, Map.of("error", "access_denied"));
        assertResponse(401, "access_denied", poll(device));
    }

    @Test
    void credentialIsSmallAndFollowsTheSettings() throws Exception {
        List<String> groups = Stream.concat(
                        Stream.generate(() -> UUID.randomUUID().toString()).limit(500),
                        Stream.of("operators", "admins"))
                .toList();
        String credential = json(signInTerminal(alice().claim("groups", groups)))
                .path("credential")
                .asString();
        assertTrue(credential.length() < 500);
        assertResponse(200, "\"admin\"", getSession(bearer(credential)).get());
        configure(Map.of("roles", Map.of("admins", "viewer")));
        assertResponse(200, "\"viewer\"", getSession(bearer(credential)).get());
        manager.clock.advance(WebUiSessionStore.MAX_LIFETIME);
        assertResponse(401, "expired", getSession(bearer(credential)).get());
    }

    @Test
    void tokensAreBoundToTheirPurposeClusterAndClient() throws Exception {
        String credential = credential(alice());

        String deviceCode = json(startDeviceSignIn()).path("deviceCode").asString();
        assertEquals(401, status(bearer(deviceCode.replace("wgfdevice.", "wgfuser."))));
        assertEquals(401, status(bearer(credential + "AAAA")));
        try (TestManager other = TestManager.start()) {
            other.submit(new SetIdentityProvider(provider.settings()));
            assertEquals(
                    401,
                    other.bearerClient(credential).send("GET", "/v1/session").status());
        }
        configure(Map.of("client", "other"));
        assertEquals(401, status(bearer(credential)));
    }

    @Test
    void sessionEndsForGoodWithARefusalOrASuspension() throws Exception {
        Map<String, String> refused = bearer(credential(alice()));
        provider.reply(FakeIdentityProvider.REFRESH_GRANT, 400, Map.of("error", "invalid_grant"));
        recheckUntil(refused, 401, "no longer confirms");
        provider.restoreReply(FakeIdentityProvider.REFRESH_GRANT);
        Map<String, String> suspended = bearer(credential(alice()));
        assertEquals(401, status(refused));

        manager.operatorClient().send("POST", "/v1/users/alice/suspend", Map.of("reason", "stolen"));
        assertResponse(401, "is suspended", getSession(suspended).get());
        assertResponse(403, "is suspended", signInTerminal(alice()));
        manager.operatorClient().send("POST", "/v1/users/alice/resume");

        assertEquals(401, status(suspended));
        assertEquals(200, status(bearer(credential(alice()))));
    }

    @Test
    void clientWaitsForTheConfirmation() throws Exception {
        provider.nextIdToken = provider.sign(alice());
        ClusterKeyring keyring = manager.context.keyring();
        var base = new OperatorCredentialFile(
                keyring.cluster(),
                List.of("127.0.0.1:" + manager.port()),
                Certificates.encode(keyring.ca().certificate()),
                "");

        OperatorCredentialFile file =
                ManagerApiClientFactory.signInClient().signIn(base, device -> assertEquals("ABCD", device.userCode()));

        assertTrue(file.holdsSession());
        assertEquals(200, status(bearer(file.credential())));
    }
}
