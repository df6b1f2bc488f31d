package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.peer.ExposedPort;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.protocol.internal.storage.DirectoryLock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a peer survives the loss of its node or directory, and fails if it must not or cannot. */
final class PeerRecoveryTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static void reusable(TokenApi.Options token) {
        token.ephemeral(Duration.ofHours(1)).tags("web").uses(10);
    }

    private FabricPeer addReplica() throws IOException {
        fabric.addService("web", "web");
        String token =
                fabric.manager().tokens().issue(PeerRecoveryTest::reusable).token();
        FabricPeer replica = fabric.addPeer(FabricPeer.builder().name("web").token(token));
        replica.announce("web");
        return replica;
    }

    private void expire(FabricPeer peer) {
        submit(new RemoveNode(peer.id(), MessageCode.EPHEMERAL_NODE_OFFLINE.with(15)));
    }

    private void assertServes(FabricPeer peer, ServerSocket listener) throws IOException {
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() ->
                        peer.trafficProblem().isEmpty() && db.resolve("web").equals(peer.addresses()));
        try (var connection = new Connection(db.connect("web", listener.getLocalPort()), listener.accept())) {
            connection.assertWorks();
        }
        assertFalse(peer.failure().toCompletableFuture().isDone());
    }

    private static void assertFails(FabricPeer peer, String expected) throws Exception {
        String reason = peer.failure().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertTrue(reason.contains(expected), reason);
        assertTrue(peer.isClosed());
    }

    @Test
    void expiredReplicaRejoinsAndServesAtItsNewAddress() throws IOException {
        FabricPeer web = addReplica();
        ServerSocket listener = web.listen(80);
        List<InetAddress> before = web.addresses();

        expire(web);
        fabric.awaitApplied();

        assertNotEquals(before, web.addresses());
        assertServes(web, listener);
    }

    @Test
    void peerThatAnOperatorRemovedStaysOutWhateverTheReasonSays() throws Exception {
        FabricPeer web = fabric.addPeer(web(PeerRecoveryTest::reusable));
        String reason = MessageCode.EPHEMERAL_NODE_OFFLINE.with(15).toString();

        fabric.manager().nodes().remove(web.id().text(), reason, /* keepToken= */ true);

        assertFails(web, "removed from the cluster");
        assertEquals(Optional.empty(), node("web"));
    }

    @Test
    void expiredPeerFailsIfItsTokenIsUsedUp() throws Exception {
        FabricPeer web = fabric.addPeer(web(token -> token.ephemeral(Duration.ofHours(1))));
        expire(web);
        assertFails(web, "cannot recover");
    }

    @Test
    void replicaKeepsItsNodeIfItsTemporaryDirectoryIsDeleted() throws IOException {
        FabricPeer web = addReplica();
        ServerSocket listener = web.listen(80);
        NodeId id = web.id();
        Path directory = ProcessResources.temporaryDirectory();

        ProcessResources.deleteAtOnce(directory);

        await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
            Connection.assertConnects(web, db);
            return Files.isDirectory(directory);
        });
        assertServes(web, listener);
        assertEquals(id, web.id());
    }

    @Test
    void peerFailsInsteadOfRestoringItsFilesWhereOtherUsersCanReplaceThem() throws Exception {
        FabricPeer web = addReplica();
        Path directory = ProcessResources.temporaryDirectory();

        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.delete(directory.resolve(DirectoryLock.FILE_NAME));

        assertFails(web, "other users can write");
    }

    @Test
    void peerFailsIfAServerCannotReplaceItsDeletedSocket() throws Exception {
        FabricPeer web = addReplica();
        web.expose(80);
        ProcessResources.deleteAtOnce(ProcessResources.temporaryDirectory());
        assertFails(web, "of port 80 was deleted");
    }

    @Test
    void serverListensAgainIfOnlyItsSocketFileIsDeleted() throws Exception {
        ExposedPort port = addReplica().expose(80);
        var address = (UnixDomainSocketAddress) port.serverAddress();
        try (var first = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
                var second = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            first.bind(address);
            port.onSocketDeleted(() -> second.bind(address));

            Files.delete(address.getPath());

            await().atMost(TIMEOUT).until(() -> second.getLocalAddress() != null);
            try (var client = db.connect("web", 80);
                    var server = second.accept()) {
                assertTrue(client.isConnected() && server.isConnected());
            }
        }
    }

    @Test
    void ephemeralPeerRejoinsIfItsKeysAreDeleted() throws IOException {
        FabricPeer web = fabric.addPeer(web(PeerRecoveryTest::reusable));
        ServerSocket listener = web.listen(80);
        NodeId first = web.id();

        ProcessResources.deleteAtOnce(data);

        await().atMost(TIMEOUT).until(() -> !web.id().equals(first));
        fabric.awaitApplied();
        assertServes(web, listener);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ephemeralPeerWaitsForAManagerIfItsKeysAreDeletedInAnOutage(boolean timesOut) throws IOException {
        FabricPeer web = fabric.addPeer(web(PeerRecoveryTest::reusable));
        ServerSocket listener = web.listen(80);
        NodeId first = web.id();
        fabric.stopManager();

        ProcessResources.deleteAtOnce(data);
        assertThrows(
                TimeoutException.class,
                () -> web.failure().toCompletableFuture().get(5, TimeUnit.SECONDS));
        fabric.startManager();
        if (timesOut) {
            // Not checked, because the peer may have been faster to leave.
            var unused = manager()
                    .fabric()
                    .submit(
                            Actor.system("test"),
                            new RequestId("expire"),
                            new RemoveNode(first, MessageCode.EPHEMERAL_NODE_OFFLINE.with(15)));
        }

        await().atMost(TIMEOUT).until(() -> !web.id().equals(first) || web.isClosed());
        assertEquals("", web.failure().toCompletableFuture().getNow(""));
        fabric.awaitApplied();
        assertServes(web, listener);
    }

    @Test
    void expiredNodeOfATenantRejoinsThatTenant() throws IOException {
        fabric.setPolicy("rules: []");
        fabric.manager().tenants().create("acme");
        FabricPeer web = fabric.addPeer(web(token -> reusable(token.tenant("acme"))));
        NodeId first = web.id();

        expire(web);

        await().atMost(TIMEOUT).until(() -> !web.id().equals(first));
        fabric.awaitApplied();
        assertEquals("acme", web.name().tenant());
        assertEquals("web", web.name().label());
    }

    @Test
    void deletingItsKeysDoesNotEndTheQuarantineOfAPeer() throws Exception {
        FabricPeer web = fabric.addPeer(web(PeerRecoveryTest::reusable));
        fabric.apply(manager -> manager.nodes().quarantine("web", "test"));

        ProcessResources.deleteAtOnce(data);

        assertFails(web, "cannot recover");
        assertTrue(node("web").orElseThrow().isQuarantined());
    }

    @Test
    void permanentPeerFailsAndStaysAMemberIfItsKeysAreDeleted() throws Exception {
        FabricPeer web = fabric.addPeer(web(token -> token.uses(10)));
        ProcessResources.deleteAtOnce(data);
        assertFails(web, "were deleted");
        assertEquals(web.id(), node("web").orElseThrow().id());
    }
}
