package io.wgfabric.manager.internal.identity;

import static io.wgfabric.manager.internal.rest.FakeIdentityProvider.REFRESH_GRANT;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.identity.IdentityCommands.SetNodeExpiry;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestIdentities;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.manager.internal.server.CapturedLog;
import io.wgfabric.manager.internal.server.SecretScanner;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The provider accepts only its latest refresh token, so each recheck also proves that the previous one was stored. */
@Tag("slow")
class UserRecheckControllerTest extends ManagerTestBase {
    @AutoClose
    private final CapturedLog log = CapturedLog.start();

    private final TestIdentities identities = manager.identities();
    private final FakeIdentityProvider provider = identities.provider;
    private final SecretScanner scanner = new SecretScanner();
    private NodeId laptop;

    @BeforeEach
    void joinLaptop() throws Exception {
        provider.refreshTokenPrefix = "canary-of-the-provider-";
        scanner.register("refresh token", provider.refreshTokenPrefix);
        provider.restoreReply(REFRESH_GRANT);
        TestRestClient alice = identities.signIn("alice").client();
        laptop = identities.join("laptop").id();
        assertEquals(Set.of(), scanner.scan(alice.send("GET", "/v1/account").body()));
    }

    @AfterEach
    void refreshTokenReachesOnlyTheProvider() throws Exception {
        assertEquals(Set.of("refresh token"), scanner.scan(String.valueOf(provider.requests.get("/token"))));
        for (String path :
                List.of("users", "users/alice", "nodes", "tokens", "audit", "status", "identity-provider/health")) {
            assertEquals(Set.of(), scanner.scan(get("/v1/" + path).toString()), path);
        }
        byte[] snapshot = StateCodec.encode(manager.context.fabric().confirmedState());
        assertEquals(Set.of(), scanner.scan(snapshot), "snapshot, including both audit logs");
        assertEquals(Set.of(), scanner.scan(log.text()), "log");
    }

    private Node laptop() {
        return manager.view().node(laptop).orElseThrow();
    }

    private void recheckUntil(Callable<Boolean> condition) {
        manager.clock.advance(provider.settings().recheck());
        await().atMost(Duration.ofSeconds(30)).until(condition);
    }

    /** Makes refreshes fail with a description that repeats the token. */
    private void failRefreshes(int status, String error) {
        provider.reply(
                REFRESH_GRANT,
                status,
                Map.of("error", error, "error_description", provider.refreshTokenPrefix + provider.issued));
    }

    @Test
    void accessFollowsTheProviderAcrossARotationOfTheSealingKey() throws Exception {
        identities.confirm("alice", "guests");
        recheckUntil(() -> laptop().isExpired());
        assertEquals(Set.of("group:guests"), laptop().labels());
        assertStatus(200, manager.operatorClient().send("POST", "/v1/sealing-key/rotate"));

        failRefreshes(400, "invalid_grant");
        recheckUntil(() -> laptop().status().cause().contains("no longer confirms user alice"));
        assertEquals("inactive", get("/v1/users/alice").at("/user/status").asString());

        identities.confirm("alice", "staff", "dba");
        provider.restoreReply(REFRESH_GRANT);
        recheckUntil(() -> laptop().isActive());
        assertEquals(Set.of("group:staff", "group:dba"), laptop().labels());
    }

    @Test
    void outageOrRejectedClientEndsAccessOnlyAfterTheLimit() throws Exception {
        Node before = laptop();
        Map.of(503, "temporarily_unavailable", 401, "invalid_client").forEach((status, error) -> {
            int logged = log.text().length;
            failRefreshes(status, error);
            recheckUntil(() ->
                    new String(log.text(), StandardCharsets.ISO_8859_1).indexOf("keep their access", logged) >= 0);
            assertEquals(before, laptop(), error);
        });
        assertEquals("unconfirmed", get("/v1/users/alice").at("/user/status").asString());
        assertTrue(manager.operatorClient().send("GET", "/metrics").body().contains("fabric_users_unconfirmed 1"));

        // The node's own sign-in must outlast the limit.
        manager.clock.advance(provider.settings().maxUnconfirmed().dividedBy(2));
        manager.submit(new SetNodeExpiry(laptop, TestIdentities.EXPIRY));
        manager.clock.advance(provider.settings().maxUnconfirmed().dividedBy(2));
        recheckUntil(() -> laptop().status().cause().contains("signIn.maxUnconfirmed"));
    }
}
