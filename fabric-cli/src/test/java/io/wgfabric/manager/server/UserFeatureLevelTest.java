package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.state.FeatureLevels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a user's commands stay readable for older managers until the feature level is raised. */
@Timeout(180)
class UserFeatureLevelTest extends ClusterTestBase {
    private static final IdentityProvider PROVIDER = new IdentityProvider(
            "https://id.example.net",
            "fabric",
            List.of("openid"),
            "groups",
            Map.of("admins", AccessLevel.ADMIN),
            Duration.ofMinutes(5));
    private static final Actor ALICE =
            Actor.user(new Actor.User(PROVIDER.issuer(), "1", "alice", AccessLevel.ADMIN), "");

    /** Submits a command as a user, and returns the audit log. */
    private String submit(ManagerServer server) throws IOException {
        server.fabric()
                .submit(ALICE, TestCluster.newRequestId(), new Command.SetIdentityProvider(PROVIDER))
                .toCompletableFuture()
                .join()
                .orThrow();
        assertEquals(
                0,
                CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "audit", "--verify")
                        .exitCode());
        return CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "audit").out();
    }

    @Test
    void recordsTheSubjectOnceAllManagersSupportIt() throws IOException {
        try (ManagerServer old =
                cluster.init("m1", TestCluster.environment().withFeatureLevel(FeatureLevels.STRICT_GRANTS - 1))) {
            TestCluster.submit(old, new Command.SetIdentityProvider(PROVIDER));
            String audit = submit(old);
            assertTrue(audit.contains("admin:" + ALICE.id() + ":alice"), audit);
        }
        ManagerServer upgraded = cluster.run("m1");
        await().until(() -> featureLevel(upgraded) == FeatureLevels.LATEST);
        String audit = submit(upgraded);
        assertTrue(audit.contains("admin:alice (1)"), audit);
    }

    @Test
    void newProviderSettingsWaitForAllManagers() throws IOException {
        cluster.init("m1", TestCluster.environment().withFeatureLevel(FeatureLevels.ON_DEMAND));
        for (String setting : List.of("clientSecret: s", "authorizationParameters: {prompt: login}")) {
            assertTrue(apply(setting).contains("feature level"), setting);
        }
        String audit = CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "audit")
                .out();
        assertFalse(audit.contains("set-identity-provider"), "the command must not reach the log: " + audit);
        assertEquals("+ sign-in\n1 change applied.\n", apply("recheckSeconds: 60"));
    }

    private String apply(String setting) throws IOException {
        Path data = cluster.dataDirectory("m1");
        Path file = Files.writeString(
                data.resolveSibling("sso.yaml"),
                "signIn: {issuer: 'https://127.0.0.1:1', client: fabric, roles: {network: admin}, " + setting + "}");
        CapturedCliResult result = CapturedCliResult.executeIn(data, "apply", file.toString());
        return result.out() + result.err();
    }
}
