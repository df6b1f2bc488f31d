package io.wgfabric.manager.internal.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that anonymous requests hold nothing that users need. One side is blocked while the other is served. */
class AnonymousIsolationTest extends SingleSignOnTestBase {
    private final List<CompletableFuture<RestResponse>> stalled = new ArrayList<>();

    private String forgedToken() throws Exception {
        return FakeIdentityProvider.sign(provider.claims("2", "mallory"), FakeIdentityProvider.newKey());
    }

    private void stallSignIns(int sources) {
        for (int i = 0; i < 80 * sources; i++) {
            stalled.add(redeem("198.51.100." + i % sources, FakeIdentityProvider.STALLED_CODE));
        }
        await().until(() -> provider.stalledRequests.get() > 0);
    }

    /** Asserts that an ID token and a session work, including the session's refresh. */
    private void assertUserIsServed(Map<String, String> session) throws Exception {
        provider.nextIdToken = provider.sign(provider.claims("1", "alice"));
        assertEquals(200, status(bearer(provider.nextIdToken)));
        assertEquals(200, status(session));
        manager.clock.advance(TOKEN_LIFETIME);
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
    void forgedTokensShareOneKeyRequestAndDoNotBlockUsers() throws Exception {
        Map<String, String> session = signIn("1");
        provider.stallKeys = true;
        Map<String, String> forged = bearer(forgedToken());
        for (int i = 0; i < ANONYMOUS_BURST; i++) {
            stalled.add(getSession(forged));
        }
        await().until(() -> provider.stalledRequests.get() > 0);

        // The user has the same source address as the forger.
        assertEquals(429, status(forged));
        assertUserIsServed(session);
        assertEquals(2, provider.keyRequests.get());
    }

    @Test
    @Tag("slow")
    void forgedTokensDoNotKeepOutANewSigningKey() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertEquals(401, status(bearer(forgedToken())));
        }
        provider.key = FakeIdentityProvider.newKey();

        assertEquals(200, status(bearer(provider.sign(provider.claims("1", "alice")))));
    }

    @Test
    void anonymousRequestsDoNotUseTheWorkerPool() throws Exception {
        JoinRequest join = ManagerTestBase.peerJoinRequest("forged", null);
        CompletableFuture<Void> release = new CompletableFuture<>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors() + 2; i++) {
            manager.context.fabric().workers().execute(release::join);
        }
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
