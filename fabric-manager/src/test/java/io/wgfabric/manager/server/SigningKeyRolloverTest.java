package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.manager.storage.DataDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that existing tokens and peers keep working when signing keys are rotated on running managers. */
@Tag("integration")
class SigningKeyRolloverTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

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

    private static void awaitActive(List<ManagerServer> servers, SigningKeyType key, int generation) {
        await().atMost(TIMEOUT)
                .until(() -> servers.stream()
                        .allMatch(server -> server.fabric()
                                        .view()
                                        .signingKeyGenerations(key)
                                        .used()
                                == generation));
    }

    @Test
    void oldTokensStayValidUntilKeyIsRetired() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer first = cluster.init("m1");
            ManagerServer second = cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1));
            ControlClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));
            String oldToken = TestCluster.issueToken(first, Role.PEER, 0);
            rotate(admin, SigningKeyType.TOKEN);
            TestPeer.join(root.resolve("known"), oldToken);
            awaitActive(List.of(first, second), SigningKeyType.TOKEN, 2);

            String newToken = TestCluster.issueToken(second, Role.PEER, 0);
            TestPeer.join(root.resolve("old"), oldToken);
            TestPeer.join(root.resolve("new"), newToken);

            retire(admin, SigningKeyType.TOKEN);
            ControlException error =
                    assertThrows(ControlException.class, () -> TestPeer.join(root.resolve("late"), oldToken));
            // Either manager may respond. One that still trusts the key reports the token as revoked.
            assertTrue(List.of("token-malformed", "token-revoked").contains(error.slug()), error.slug());
            TestPeer.join(root.resolve("last"), newToken);
        }
    }

    @Test
    void offlinePeerFollowsNetmapKeyRotation() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer first = cluster.init("m1");
            TestPeer onlinePeer = TestPeer.join(root.resolve("there"), TestCluster.issueToken(first, Role.PEER, 1));
            TestPeer offlinePeer = TestPeer.join(root.resolve("away"), TestCluster.issueToken(first, Role.PEER, 1));
            String oldSignedNetmap = onlinePeer.awaitNetmap();
            Netmap oldNetmap = onlinePeer.acceptNetmap(oldSignedNetmap);
            ControlClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));

            rotate(admin, SigningKeyType.CONFIG);
            awaitActive(List.of(first), SigningKeyType.CONFIG, 2);
            onlinePeer.acceptNetmap(onlinePeer.awaitNetmap());
            retire(admin, SigningKeyType.CONFIG);

            assertEquals(2, onlinePeer.acceptNetmap(onlinePeer.awaitNetmap()).minSignerGeneration());
            assertThrows(CryptoException.class, () -> onlinePeer.acceptNetmap(oldSignedNetmap));
            assertEquals(2, offlinePeer.acceptNetmap(offlinePeer.awaitNetmap()).minSignerGeneration());
            assertEquals(
                    oldNetmap.members(),
                    offlinePeer.acceptNetmap(offlinePeer.awaitNetmap()).members());
        }
    }

    @Test
    void restartedManagerSignsWithNewKeys() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer first = cluster.init("m1");
            ControlClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));
            rotate(admin, SigningKeyType.TOKEN);
            rotate(admin, SigningKeyType.CONFIG);
            awaitActive(List.of(first), SigningKeyType.TOKEN, 2);
            awaitActive(List.of(first), SigningKeyType.CONFIG, 2);
            first.close();

            ManagerServer restarted = cluster.run("m1");
            TestPeer peer = TestPeer.join(root.resolve("p1"), TestCluster.issueToken(restarted, Role.PEER, 1));
            assertEquals(2, peer.acceptNetmap(peer.awaitNetmap()).members().size());
        }
    }
}
