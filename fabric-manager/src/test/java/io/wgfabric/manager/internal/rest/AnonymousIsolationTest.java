package io.wgfabric.manager.internal.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.identity.SingleSignOnTestBase;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests that anonymous requests hold nothing that users need. One side is blocked while the other is served. */
@Tag("slow")
class AnonymousIsolationTest extends SingleSignOnTestBase {
    private final List<CompletableFuture<RestResponse>> stalled = new ArrayList<>();

    private void stallSignIns(int sources) {
        for (int i = 0; i < 80 * sources; i++) {
            stalled.add(redeem("198.51.100." + i % sources, FakeIdentityProvider.STALLED_CODE));
        }
        await().until(() -> provider.stalledRequests.get() > 0);
    }

    /** Asserts that a session works, and that its user is rechecked. */
    private void assertUserIsServed(Map<String, String> session) throws Exception {
        assertEquals(200, status(session));
        int issued = provider.issued.get();
        manager.clock.advance(provider.settings().recheck());
        await().until(() -> provider.issued.get() > issued);
        assertEquals(200, status(session));
        assertFalse(stalled.get(0).isDone(), "the user was served only after the stalled request timed out");
    }

    @Test
    void stalledSignInsDoNotBlockSignedInUsers() throws Exception {
        Map<String, String> session = signIn("1");
        stallSignIns(10);

        assertUserIsServed(session);
    }

    @Test
    void oneSourceCannotBlockSignInForOthers() throws Exception {
        stallSignIns(1);

        assertUserIsServed(signIn("1"));
    }

    @Test
    void pollsReachTheProviderOnlyAtTheirInterval() throws Exception {
        provider.reply(FakeIdentityProvider.DEVICE_GRANT, 400, Map.of("error", "authorization_pending"));
        JsonNode device = json(startDeviceSignIn());

        for (int i = 0; i < 60; i++) {
            assertResponse(200, "authorization_pending", poll(device));
        }

        assertTrue(provider.tokenRequests.get() < 10, provider.tokenRequests + " polls");
    }

    @Test
    void eachSourceHasAShareOfTheProvider() throws Exception {
        provider.reply("/token", 400, Map.of("error", "invalid_grant"));
        Set<Integer> statuses = new HashSet<>();
        for (int i = 0; i < ANONYMOUS_BURST - 1; i++) {
            statuses.add(redeem("198.51.100.1", "guessed").get().status());
        }

        assertEquals(Set.of(401, 429), statuses);
        provider.restoreReply("/token");
        assertEquals(200, status(signIn("1")));
    }

    @Test
    void anonymousRequestsDoNotUseTheWorkerPool() throws Exception {
        JoinRequest join = ManagerTestBase.peerJoinRequest("forged", null);
        CompletableFuture<Void> release = new CompletableFuture<>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors() + 3; i++) {
            Thread.startVirtualThread(() -> manager.context.fabric().compute(release::join));
        }
        await().until(() -> manager.context.fabric().workerBacklog() > 0);
        try {
            for (var response : List.of(
                    send(OFFICE, "POST", "/v1/join", Map.of(), join),
                    send(
                            OFFICE,
                            "POST",
                            "/v1/devices/join",
                            Map.of(),
                            Map.of("token", "forged", "device", Map.of("name", "phone"))),
                    send(OFFICE, "POST", "/v1/sign-in", Map.of(), Map.of("code", "guessed")),
                    redeem(OFFICE, "guessed"))) {
                assertEquals(4, response.get().status() / 100);
            }
        } finally {
            release.complete(null);
        }
    }
}
