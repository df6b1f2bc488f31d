package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.RemoteNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests tenants with real tunnels. The peer {@code db} has no tenant. */
final class TenantTest extends ClusterTestBase {
    private FabricPeer addPeer(String tenant, String name) throws IOException {
        fabric.manager().tenants().create(tenant);
        String token = fabric.manager()
                .tokens()
                .issue(options -> options.tenant(tenant).tags("db").ephemeral())
                .token();
        return fabric.addPeer(FabricPeer.builder().name(name).token(token));
    }

    private static RemoteNode connect(FabricPeer client, String host, FabricPeer server, int port) throws IOException {
        try (ServerSocket listener = server.listen(port);
                Socket outgoing = client.connect(host, port);
                Socket incoming = listener.accept()) {
            assertTrue(outgoing.isConnected());
            return server.caller(incoming).orElseThrow();
        }
    }

    private static void assertDenied(FabricPeer client, FabricPeer server, int port) {
        for (InetAddress address : server.addresses()) {
            assertThrows(NoRouteToHostException.class, () -> client.connect(address.getHostAddress(), port));
        }
    }

    @Test
    void tenantsWithTheSameNodeNamesReachOnlyTheirOwnNodesAndTheSharedPort() throws IOException {
        fabric.setPolicy("""
                rules:
                  - {from: ['*', 0.0.0.0/0, 'tag:db'], to: ['*', 0.0.0.0/0, 'tag:db']}
                  - {from: ['tenant:*'], to: ['tag:db'], ports: [tcp/5432]}
                """);
        FabricPeer acme = addPeer("acme", "raspberrypi");
        FabricPeer globex = addPeer("globex", "raspberrypi");
        FabricPeer camera = addPeer("acme", "camera");

        assertEquals(camera.id(), connect(camera, "raspberrypi", acme, 22).id());
        assertEquals(
                camera.id(),
                connect(camera, "raspberrypi.acme.fabric.internal", acme, 23).id());
        assertThrows(UnknownHostException.class, () -> camera.connect("raspberrypi.globex.fabric.internal", 22));
        assertThrows(UnknownHostException.class, () -> globex.connect("camera", 22));
        assertDenied(acme, globex, 22);
        assertDenied(globex, acme, 5432);
        RemoteNode customer = connect(globex, "db", db, 5432);
        assertEquals(Set.of("tenant:globex/tag:db"), customer.tags());
        assertEquals(Set.of("tenant:globex", "tenant:globex/tag:db"), customer.selectors());
        assertDenied(globex, db, 22);
        assertDenied(db, globex, 22);

        fabric.apply(api -> api.tenants().setPolicy("acme", AccessPolicy.EMPTY.allow("*", "*", "tcp/443")));
        FabricPeer late = addPeer("acme", "late");

        assertEquals(late.id(), connect(late, "raspberrypi", acme, 443).id());
        assertDenied(late, acme, 22);
        assertDenied(camera, acme, 22);
    }
}
