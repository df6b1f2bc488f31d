package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the life of a replica inside an application. */
class ServiceTest extends ClusterTestBase {
    private void assertReplicas(FabricPeer... replicas) throws IOException {
        assertEquals(
                Stream.of(replicas)
                        .flatMap(replica -> replica.addresses().stream())
                        .collect(Collectors.toSet()),
                Set.copyOf(db.resolve("web")));
    }

    @Test
    void nameFollowsAnnouncements() throws Exception {
        fabric.addService("web", "web");
        fabric.addService("shop", "web");
        FabricPeer.Builder settings = web(token -> token.tags("web"));
        FabricPeer first = fabric.addPeer(settings);
        FabricPeer second = fabric.addPeer("other", "web");
        assertTrue(assertThrows(IOException.class, () -> db.announce("web"))
                .toString()
                .contains("lacks its tag"));
        assertThrows(UnknownHostException.class, () -> db.resolve("web"));

        first.announce("web");
        second.announce("shop", "web");
        assertReplicas(first, second);
        try (ServerSocket server = second.listen(80)) {
            for (int i = 0; i < 10; i++) {
                db.connect("web", server.getLocalPort()).close();
            }
            for (InetAddress resolved : db.resolve("web")) {
                try (Socket socket = db.socketFactory().createSocket()) {
                    socket.connect(new InetSocketAddress(resolved, server.getLocalPort()));
                }
            }
        }
        first.close();
        assertReplicas(second);

        FabricPeer restarted = fabric.addPeer(settings);
        second.withdraw("shop", "web");
        assertThrows(UnknownHostException.class, () -> db.resolve("web"));
        restarted.announce("web");
        fabric.stopManager();
        var withdrawal = new FutureTask<>(() -> {
            restarted.withdraw("web");
            return true;
        });
        new Thread(withdrawal).start();
        assertThrows(TimeoutException.class, () -> withdrawal.get(500, TimeUnit.MILLISECONDS));
        assertReplicas(restarted);
        fabric.startManager();
        assertTrue(withdrawal.get());
        fabric.awaitApplied();
        assertThrows(UnknownHostException.class, () -> db.resolve("web"));
    }
}
