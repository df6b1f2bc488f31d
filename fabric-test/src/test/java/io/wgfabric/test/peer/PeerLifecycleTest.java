package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class PeerLifecycleTest extends ClusterTestBase {
    @Test
    void failedStartSaysWhyAndKeepsTheToken() throws IOException {
        String token = fabric.manager().tokens().issue().token();
        Supplier<FabricPeer.Builder> builder =
                () -> FabricPeer.builder(data).name("web").token(token);
        Path helper = data.resolveSibling("helper");

        assertStartFails("fabric token create", builder.get().token(null));
        assertStartFails("cannot join", builder.get().token("nonsense"));
        assertStartFails("does not exist", builder.get().helper(helper));
        assertStartFails("chmod +x", builder.get().helper(Files.createFile(helper)));
        assertStartFails("exited without output", builder.get().helper(Path.of("/bin/false")));
        try (var taken = new DatagramSocket()) {
            assertStartFails("cannot bind UDP port", builder.get().wireGuardPort(taken.getLocalPort()));
        }
        fabric.stopManager();
        assertStartFails("cannot join", builder.get());
        fabric.startManager();

        FabricPeer web = fabric.addPeer(builder.get());
        assertStartFails("is in use", builder.get());
        assertStartFails(
                "cannot join",
                FabricPeer.builder(data.resolveSibling("other")).name("other").token(token));
        Connection.assertConnects(web, web);
    }

    @Test
    void joinDoesNotOverwriteTheApplicationsKey() throws IOException {
        Path key = Files.writeString(Files.createDirectory(data).resolve("tls.key"), "mine");
        assertStartFails("would overwrite " + key, web(token -> {}));
        assertEquals("mine", Files.readString(key));
    }

    @Test
    void leavingKeepsASymbolicLinkToTheDataDirectory() throws IOException {
        Files.createSymbolicLink(data, Files.createDirectory(data.resolveSibling("volume")));
        fabric.addPeer(web(token -> token.ephemeral(Duration.ofHours(1)))).close();
        assertTrue(Files.isSymbolicLink(data));
    }

    @Test
    void pendingPeerStartsOnceApproved() throws Exception {
        FabricPeer.Builder builder = web(token -> token.needsApproval());
        assertStartFails("fabric node approve web", builder.startTimeout(Duration.ZERO));

        Background start = Background.blockedIn(() -> {
            try (FabricPeer web = builder.startTimeout(Duration.ofMinutes(1)).start()) {
                Connection.assertConnects(web, db);
            }
        });
        fabric.apply(manager ->
                manager.nodes().approve(node("web").orElseThrow().id().text()));
        start.join();
    }

    @Test
    void ephemeralPeerDeliversItsDataAndLeavesOnClose() throws IOException {
        FabricPeer web = fabric.addPeer(web(token -> token.ephemeral(Duration.ofHours(1))));
        Connection connection = Connection.between(web, db);
        connection.client().getOutputStream().write(new byte[50_000]);
        web.close();

        assertEquals(50_000, connection.server().getInputStream().readAllBytes().length);
        assertEquals(Optional.empty(), node("web"));
        assertFalse(Files.exists(data));
        assertThrows(SocketException.class, () -> web.connect("db", 80));
        assertStartFails("no node has joined", FabricPeer.builder(data));
    }

    @Test
    void ephemeralPeerJoinsAgainIfItWasRemovedAfterACrash() throws IOException {
        Consumer<TokenApi.Options> token = options -> options.ephemeral(Duration.ofHours(1));
        FabricPeer first = fabric.addPeer(web(token));
        Path afterCrash = Files.createDirectory(data.resolveSibling("after-crash"));
        for (NodeDataFileName file : NodeDataFileName.values()) {
            if (Files.isRegularFile(file.in(data))) {
                Files.copy(file.in(data), file.in(afterCrash));
            }
        }
        first.close();

        FabricPeer second = fabric.addPeer(FabricPeer.builder(afterCrash)
                .name("web")
                .token(fabric.manager().tokens().issue(token).token()));

        assertNotEquals(first.id(), second.id());
        Connection.assertConnects(second, db);
    }

    @Test
    void restartsWhileTheManagerIsDownAndItsPortIsTaken() throws IOException {
        FabricPeer first = fabric.addPeer(web(token -> {}));
        first.close();
        try (var taken = new DatagramSocket(port("web"))) {
            fabric.stopManager();
            try (FabricPeer web = FabricPeer.builder(data).start()) {
                assertEquals(first.id(), web.id());
                assertEquals(db.addresses(), web.resolve("db"));
                Connection.assertConnects(web, web);

                fabric.startManager();
                await().atMost(Duration.ofMinutes(1)).until(() -> port("web") != taken.getLocalPort());
                Connection.assertConnects(db, web);
            }
        }
    }

    private int port(String name) {
        return node(name).orElseThrow().endpoints().mainPort();
    }

    @Test
    void removalEndsAllCallsAndFreesTheDataDirectory() throws IOException {
        FabricPeer web = fabric.addPeer(web(token -> {}));
        Background read =
                Background.blockedIn(Connection.between(web, db).client().getInputStream()::read);
        Background accept = Background.blockedIn(web.listen(80)::accept);
        fabric.apply(manager -> manager.nodes().remove(web.id().text(), "test", true));

        read.assertFails(SocketException.class);
        accept.assertFails(SocketException.class);
        assertEquals(Optional.of("This node was removed from the cluster"), web.trafficProblem());
        web.close();
        assertNotEquals(web.id(), fabric.addPeer(web(token -> {})).id());
    }
}
