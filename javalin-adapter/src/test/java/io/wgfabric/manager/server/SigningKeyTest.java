package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.Role;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotates signing keys at running managers: earlier tokens and peers still work. */
@Tag("integration")
class SigningKeyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private static void rotate(ControlClient admin, SigningKeyType key) {
        var unused = admin.call("POST", "/v1/signing-keys/" + key.text() + "/rotate", null, String.class);
    }

    private static void retire(ControlClient admin, SigningKeyType key) {
        var unused =
                admin.call("POST", "/v1/signing-keys/" + key.text() + "/retire", Map.of("generation", 1), String.class);
    }

    private static void awaitUsed(List<FabricServer> servers, SigningKeyType key, int generation) {
        await().atMost(PATIENCE)
                .until(() -> servers.stream()
                        .allMatch(server -> server.fabric()
                                        .view()
                                        .signingKeyGenerations(key)
                                        .used()
                                == generation));
    }

    @Test
    void tokensOfBeforeAdmitUntilTheirKeyIsRetired() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer first = cluster.init("m1");
            FabricServer second = cluster.join("m2", TestCluster.token(first, Role.MGMT, 1));
            ControlClient admin = Access.operator(DataFolder.operatorFile(root.resolve("m1")));
            String before = TestCluster.token(first, Role.PEER, 0);
            rotate(admin, SigningKeyType.TOKEN);
            TestPeer.join(root.resolve("known"), before);
            awaitUsed(List.of(first, second), SigningKeyType.TOKEN, 2);

            String after = TestCluster.token(second, Role.PEER, 0);
            TestPeer.join(root.resolve("old"), before);
            TestPeer.join(root.resolve("new"), after);

            retire(admin, SigningKeyType.TOKEN);
            ControlException refused =
                    assertThrows(ControlException.class, () -> TestPeer.join(root.resolve("late"), before));
            // Any manager may be asked: one that still believes the key knows that the token has ended with it.
            assertTrue(List.of("token-malformed", "token-revoked").contains(refused.slug()), refused.slug());
            TestPeer.join(root.resolve("last"), after);
        }
    }

    @Test
    void peersFollowTheKeyOfConfigurationsThoughTheyWereAway() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer first = cluster.init("m1");
            TestPeer there = TestPeer.join(root.resolve("there"), TestCluster.token(first, Role.PEER, 1));
            TestPeer away = TestPeer.join(root.resolve("away"), TestCluster.token(first, Role.PEER, 1));
            String signedBefore = there.offered();
            Netmap known = there.admit(signedBefore);
            ControlClient admin = Access.operator(DataFolder.operatorFile(root.resolve("m1")));

            rotate(admin, SigningKeyType.CONFIG);
            awaitUsed(List.of(first), SigningKeyType.CONFIG, 2);
            there.admit(there.offered());
            retire(admin, SigningKeyType.CONFIG);

            assertEquals(2, there.admit(there.offered()).minSignerGeneration());
            assertThrows(CryptoException.class, () -> there.admit(signedBefore));
            assertEquals(2, away.admit(away.offered()).minSignerGeneration());
            assertEquals(known.members(), away.admit(away.offered()).members());
        }
    }

    @Test
    void restartedManagerSignsWithTheNewKeys() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer first = cluster.init("m1");
            ControlClient admin = Access.operator(DataFolder.operatorFile(root.resolve("m1")));
            rotate(admin, SigningKeyType.TOKEN);
            rotate(admin, SigningKeyType.CONFIG);
            awaitUsed(List.of(first), SigningKeyType.TOKEN, 2);
            awaitUsed(List.of(first), SigningKeyType.CONFIG, 2);
            first.close();

            FabricServer again = cluster.run("m1");
            TestPeer peer = TestPeer.join(root.resolve("p1"), TestCluster.token(again, Role.PEER, 1));
            assertEquals(2, peer.admit(peer.offered()).members().size());
        }
    }
}
