package io.wgfabric.manager.internal.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.CertificateRenewer;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.identity.IdentityCommands.RevokeOperator;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests certificate renewal and credential revocation across several running managers. */
@Tag("extended")
class CredentialLifecycleTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static X509Certificate certificate(Path directory) {
        try {
            return new IdentityStore(directory).certificate();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void managersAndPeersRenewCertificates() throws Exception {
        Duration lifetime = Duration.ofSeconds(40);
        ManagerDependencies environment = TestCluster.environment().withCertificateLifetime(lifetime);
        ManagerServer first = cluster.init("m1", environment);
        ManagerServer second = cluster.join("m2", TestCluster.issueToken(first, NodeRole.MGMT, 1), environment);
        Path directory = root.resolve("p1");
        TestPeer.join(directory, TestCluster.issueToken(first, NodeRole.PEER, 1));
        List<Path> directories = List.of(
                directory,
                DataDirectory.nodeDirectory(root.resolve("m1")),
                DataDirectory.nodeDirectory(root.resolve("m2")));
        List<X509Certificate> original =
                directories.stream().map(CredentialLifecycleTest::certificate).toList();
        LocalNodeStore store = new LocalNodeStore(directory);
        ControlPlaneClient client = NodeClientFactory.of(store);
        CertificateRenewer renewal = new CertificateRenewer(store, client, InstantSource.system());

        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(() -> {
            renewal.renewIfDue();
            return original.stream().allMatch(old -> isExpired(old, InstantSource.system()));
        });

        for (int i = 0; i < directories.size(); i++) {
            assertNotEquals(original.get(i), certificate(directories.get(i)));
            assertEquals(
                    original.get(i).getPublicKey(),
                    certificate(directories.get(i)).getPublicKey());
        }
        assertFalse(client.call("GET", "/v1/netmap", null, String.class).isEmpty());
        // A new connection to each manager shows that the managers' certificates were renewed too.
        for (ManagerServer server : List.of(first, second)) {
            ControlPlaneClient newClient = NodeClientFactory.of(store, List.of(api(server)));
            assertFalse(newClient.call("GET", "/v1/netmap", null, String.class).isEmpty());
        }
        // Restart one manager to force new replication connections.
        second.close();
        ManagerServer restarted = cluster.run("m2", environment);
        await().atMost(TIMEOUT)
                .until(() -> view(restarted).revision().equals(view(first).revision()));
    }

    @Test
    void peerRenewsCertificateThatExpiredDuringOutage() throws Exception {
        ManagerDependencies environment = TestCluster.environment().withCertificateLifetime(Duration.ofSeconds(15));
        ManagerServer manager = cluster.init("m1", environment);
        Path directory = root.resolve("p1");
        TestPeer.join(directory, TestCluster.issueToken(manager, NodeRole.PEER, 1));
        X509Certificate original = certificate(directory);
        manager.close();
        LocalNodeStore store = new LocalNodeStore(directory);
        CertificateRenewer renewal = new CertificateRenewer(store, NodeClientFactory.of(store), InstantSource.system());
        await().atMost(TIMEOUT).until(() -> {
            assertFalse(renewal.renewIfDue(), "renewal should fail while no manager is running");
            return isExpired(original, InstantSource.system());
        });

        cluster.run("m1", environment);
        await().atMost(TIMEOUT).until(renewal::renewIfDue);

        X509Certificate renewed = certificate(directory);
        assertNotEquals(original, renewed);
        assertEquals(original.getPublicKey(), renewed.getPublicKey());
        assertFalse(NodeClientFactory.of(store)
                .call("GET", "/v1/netmap", null, String.class)
                .isEmpty());
    }

    @Test
    void clusterRestartsAfterAllManagerCertificatesExpire() throws Exception {
        InstantSource futureClock = () -> InstantSource.system()
                .instant()
                .plus(CertificateAuthority.NODE_CERT_LIFETIME)
                .plus(Duration.ofHours(1));
        ManagerDependencies defaults = TestCluster.environment();
        ManagerDependencies futureEnvironment = new ManagerDependencies(
                TestHttpServerFactory.DEFAULT,
                defaults.logFactory(),
                defaults.agentLauncher(),
                futureClock,
                defaults.progress());
        ManagerServer first = cluster.init("m1");
        cluster.joinManager("m2", first).close();
        first.close();
        Path directory = DataDirectory.nodeDirectory(root.resolve("m1"));
        Path secondDirectory = DataDirectory.nodeDirectory(root.resolve("m2"));
        assertTrue(
                isExpired(certificate(directory), futureClock) && isExpired(certificate(secondDirectory), futureClock));

        CompletableFuture<ManagerServer> secondStart =
                CompletableFuture.supplyAsync(unchecked(() -> cluster.run("m2", futureEnvironment)));
        ManagerServer restarted = cluster.run("m1", futureEnvironment);
        secondStart.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

        assertFalse(
                isExpired(certificate(directory), futureClock) || isExpired(certificate(secondDirectory), futureClock));
        assertEquals(2, restarted.fabric().log().status().voters().size());
    }

    private static boolean isExpired(X509Certificate certificate, InstantSource clock) {
        return certificate.getNotAfter().toInstant().isBefore(clock.instant());
    }

    @Test
    void otherManagerRejectsRemovedNode() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        Path directory = root.resolve("p1");
        TestPeer peer = TestPeer.join(directory, TestCluster.issueToken(first, NodeRole.PEER, 1));
        NodeId peerId = peer.id();
        await().atMost(TIMEOUT).until(() -> view(second).node(peerId).isPresent());
        ControlPlaneClient client = NodeClientFactory.of(new LocalNodeStore(directory), List.of(api(second)));
        try (InputStream stream = client.openStream("/v1/watch")) {
            TestCluster.submit(first, new RemoveNode(peer.id(), "test"));
            String received = new String(stream.readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(received.contains("removed"), "the watch stream should end with a removal notice");
        }
        ControlPlaneException error =
                assertThrows(ControlPlaneException.class, () -> client.call("GET", "/v1/netmap", null, String.class));
        assertEquals("node-removed", error.slug());
    }

    @Test
    void allManagersRejectRevokedOperator() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        OperatorCredential credential = OperatorCredential.generate();
        Operator viewer = new Operator(credential.id(), "second", OperatorRole.VIEWER, credential.hash());
        TestCluster.submit(first, new CreateOperator(viewer));
        Path file = root.resolve("second.json");
        OperatorCredentialFile adminFile = OperatorCredentialFile.read(DataDirectory.operatorFile(root.resolve("m1")));
        for (ManagerServer server : List.of(first, second)) {
            OperatorCredentialFile viewerFile = new OperatorCredentialFile(
                    adminFile.cluster(), List.of(api(server)), adminFile.caCertificate(), credential.reveal());
            AtomicFiles.write(file, Json.mapper().writeValueAsBytes(viewerFile));
            ControlPlaneClient client = ManagerApiClientFactory.forOperator(file);
            await().atMost(TIMEOUT)
                    .ignoreException(ControlPlaneException.class)
                    .until(() -> !client.call("GET", "/v1/tokens", null, String.class)
                            .isEmpty());
            if (server == second) {
                TestCluster.submit(first, new RevokeOperator(credential.id()));
                ControlPlaneException error =
                        await().atMost(TIMEOUT).until(() -> listTokensError(client), e -> e.status() == 401);
                assertTrue(String.valueOf(error.getMessage()).contains("revoked"), error.getMessage());
            }
        }
    }

    private static ControlPlaneException listTokensError(ControlPlaneClient client) {
        try {
            client.call("GET", "/v1/tokens", null, String.class);
            return new ControlPlaneException(200, "ok", "");
        } catch (ControlPlaneException e) {
            return e;
        }
    }
}
