package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.Set;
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
    void nameFollowsAnnouncements() throws IOException {
        fabric.addService("web", "web");
        FabricPeer.Builder settings = web(CreateTokenRequest.builder().tags("web"));
        FabricPeer first = fabric.addPeer(settings);
        FabricPeer second = fabric.addPeer("other", "web");
        assertTrue(assertThrows(IOException.class, () -> db.announce("web"))
                .toString()
                .contains("lacks its tag"));
        assertThrows(UnknownHostException.class, () -> db.resolve("web"));

        first.announce("web");
        second.announce("web");
        assertReplicas(first, second);
        try (ServerSocket server = second.listen(80)) {
            for (int i = 0; i < 10; i++) {
                db.connect("web", server.getLocalPort()).close();
            }
        }
        first.close();
        assertReplicas(second);

        FabricPeer restarted = fabric.addPeer(settings);
        second.withdraw("web");
        assertThrows(UnknownHostException.class, () -> db.resolve("web"));
        restarted.announce("web");
        fabric.stopManager();
        assertThrows(IOException.class, () -> restarted.withdraw("web"));
        assertReplicas(restarted);
    }
}
