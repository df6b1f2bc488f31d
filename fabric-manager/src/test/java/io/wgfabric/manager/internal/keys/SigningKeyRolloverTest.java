package io.wgfabric.manager.internal.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that existing tokens and peers keep working when signing keys are rotated on running managers. */
@Tag("slow")
class SigningKeyRolloverTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static void rotate(ControlPlaneClient admin, SigningKeyType key) {
        var unused = admin.call("POST", "/v1/signing-keys/" + key.text() + "/rotate", null, String.class);
    }

    private static void retire(ControlPlaneClient admin, SigningKeyType key) {
        var unused =
                admin.call("POST", "/v1/signing-keys/" + key.text() + "/retire", Map.of("generation", 1), String.class);
    }

    private static void awaitActive(List<ManagerServer> servers, SigningKeyType key, int generation) {
        Predicate<ManagerServer> isActive =
                server -> view(server).signingKeyGenerations(key).active() == generation;
        await().atMost(TIMEOUT).until(() -> servers.stream().allMatch(isActive));
    }

    @Test
    void oldTokensStayValidUntilKeyIsRetired() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        ControlPlaneClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));
        String oldToken = TestCluster.issueToken(first, NodeRole.PEER, 0);
        rotate(admin, SigningKeyType.TOKEN);
        TestPeer.join(root.resolve("known"), oldToken);
        awaitActive(List.of(first, second), SigningKeyType.TOKEN, 2);

        String newToken = TestCluster.issueToken(second, NodeRole.PEER, 0);
        TestPeer.join(root.resolve("old"), oldToken);
        TestPeer.join(root.resolve("new"), newToken);

        retire(admin, SigningKeyType.TOKEN);
        ControlPlaneException error =
                assertThrows(ControlPlaneException.class, () -> TestPeer.join(root.resolve("late"), oldToken));
        // Either manager may respond. One that still trusts the key reports the token as revoked.
        assertTrue(List.of("token-malformed", "token-revoked").contains(error.slug()), error.slug());
        TestPeer.join(root.resolve("last"), newToken);
    }

    @Test
    void offlinePeerFollowsNetmapKeyRotation() throws Exception {
        ManagerServer first = cluster.init("m1");
        TestPeer onlinePeer = cluster.joinPeer("there", first);
        TestPeer offlinePeer = cluster.joinPeer("away", first);
        String oldSignedNetmap = onlinePeer.awaitNetmap();
        Netmap oldNetmap = onlinePeer.acceptNetmap(oldSignedNetmap);
        ControlPlaneClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));

        rotate(admin, SigningKeyType.NETMAP);
        awaitActive(List.of(first), SigningKeyType.NETMAP, 2);
        onlinePeer.syncNetmap();
        retire(admin, SigningKeyType.NETMAP);

        assertEquals(2, onlinePeer.syncNetmap().minSignerGeneration());
        assertThrows(CryptoException.class, () -> onlinePeer.acceptNetmap(oldSignedNetmap));
        assertEquals(2, offlinePeer.syncNetmap().minSignerGeneration());
        assertEquals(oldNetmap.members(), offlinePeer.syncNetmap().members());
    }

    @Test
    void restartedManagerSignsWithNewKeys() throws Exception {
        ManagerServer first = cluster.init("m1");
        ControlPlaneClient admin = ManagerApiClientFactory.forOperator(DataDirectory.operatorFile(root.resolve("m1")));
        rotate(admin, SigningKeyType.TOKEN);
        rotate(admin, SigningKeyType.NETMAP);
        awaitActive(List.of(first), SigningKeyType.TOKEN, 2);
        awaitActive(List.of(first), SigningKeyType.NETMAP, 2);
        first.close();

        ManagerServer restarted = cluster.run("m1");
        TestPeer peer = cluster.joinPeer("p1", restarted);
        assertEquals(2, peer.syncNetmap().members().size());
    }
}
