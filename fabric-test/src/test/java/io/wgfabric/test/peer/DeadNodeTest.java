package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests that connections end when their remote node is dead, and only then. */
final class DeadNodeTest extends ClusterTestBase {
    private static final int PROMPT_MILLIS = 15_000;

    private Path executable;

    /** Starts the peer {@code web} with a link to the helper of {@link #db}. */
    private FabricPeer addWeb() throws IOException {
        Path running = Path.of(ProcessHandle.current()
                .children()
                .flatMap(helper -> helper.info().command().stream())
                .findAny()
                .orElseThrow());
        executable = Files.createSymbolicLink(data.resolveSibling("helper"), running);
        return fabric.addPeer(web(token -> token.tags("web")).helper(executable));
    }

    /** Kills the helper of {@code web} for good, because a new one would reset the connections. */
    private void silenceWeb() throws IOException {
        Files.delete(executable);
        ProcessResources.helper(data).destroyForcibly();
    }

    private static void assertReset(Connection connection, int withinMillis) throws IOException {
        connection.client().setSoTimeout(withinMillis);
        assertThrows(SocketException.class, connection.client().getInputStream()::read);
    }

    private FabricPeer startReplica() throws IOException {
        fabric.addService("shop", "web");
        FabricPeer web = addWeb();
        web.announce("shop");
        return web;
    }

    private Connection connect(String host, ServerSocket listener) throws IOException {
        return new Connection(db.connect(host, listener.getLocalPort()), listener.accept());
    }

    @Test
    void removalOfANodeResetsTheConnectionsToIt() throws Exception {
        Connection connection = Connection.between(db, addWeb());
        silenceWeb();
        fabric.manager().nodes().remove("web", "test", /* keepToken= */ true);
        assertReset(connection, PROMPT_MILLIS);
    }

    @Test
    void connectionsToASilentNodeTimeOutAndThoseToItsServiceFirst() throws Exception {
        ServerSocket listener = startReplica().listen(80);
        Connection sending = connect("shop", listener);
        Connection waiting = connect("shop", listener);
        Connection sendingToNode = connect("web", listener);
        Connection waitingForNode = connect("web", listener);

        silenceWeb();
        sending.client().getOutputStream().write(1);
        sendingToNode.client().getOutputStream().write(1);
        assertReset(sending, PROMPT_MILLIS);
        assertReset(waiting, PROMPT_MILLIS);

        sendingToNode.client().setSoTimeout(PROMPT_MILLIS);
        assertThrows(SocketTimeoutException.class, sendingToNode.client().getInputStream()::read);
        assertReset(sendingToNode, 4 * PROMPT_MILLIS);
        assertReset(waitingForNode, PROMPT_MILLIS);
    }

    @Test
    void withdrawnReplicaKeepsItsIdleAndStalledConnections() throws Exception {
        FabricPeer web = startReplica();
        ServerSocket listener = web.listen(80);
        Connection idle = connect("shop", listener);
        Connection stalled = connect("shop", listener);
        Connection unread = connect("shop", listener);
        Connection halfClosed = connect("shop", listener);
        halfClosed.client().shutdownOutput();
        byte[] upload = new byte[32 << 20];
        Background download =
                Background.run(() -> unread.server().getOutputStream().write(upload));
        Background write =
                Background.run(() -> stalled.client().getOutputStream().write(upload));

        web.withdraw("shop");
        idle.client().setSoTimeout(2 * PROMPT_MILLIS);
        assertThrows(SocketTimeoutException.class, idle.client().getInputStream()::read);

        idle.assertWorks();
        stalled.server().getInputStream().skipNBytes(upload.length);
        write.join();
        unread.client().getInputStream().skipNBytes(upload.length);
        download.join();
        halfClosed.server().getOutputStream().write(1);
        assertEquals(1, halfClosed.client().getInputStream().read());
    }
}
