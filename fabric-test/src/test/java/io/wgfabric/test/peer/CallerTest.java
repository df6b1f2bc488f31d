package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.RemoteNode;
import io.wgfabric.test.TestPeer;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class CallerTest extends ClusterTestBase {
    private static Optional<RemoteNode> caller(FabricPeer peer, boolean nameApproved, String... tags) {
        return Optional.of(new RemoteNode(peer.id(), peer.name(), nameApproved, Set.of(tags)));
    }

    @Test
    void identifiesTcpTlsAndUdpCallersOnItsOwnSocketsOnly() throws Exception {
        FabricPeer web = fabric.addPeer("web", "eu", "web");
        Optional<RemoteNode> expected = caller(web, true, "eu", "web");
        ServerSocket listener = db.listen(80);
        DatagramSocket udp = db.datagramSocket(80);
        for (InetAddress address : db.addresses()) {
            var connection = new Connection(web.connect(address.getHostAddress(), 80), listener.accept());
            assertEquals(expected, db.caller(connection.server()));
            assertEquals(expected, db.caller(connection.withTls().server()));
            assertEquals(Optional.empty(), web.caller(connection.server()));
            assertEquals(Optional.empty(), web.caller(connection.client()));

            var packet = new DatagramPacket(new byte[1], 1, address, 80);
            web.datagramSocket(0).send(packet);
            udp.receive(packet);
            assertEquals(expected, db.caller(udp, packet));
            try (var hostUdp = new DatagramSocket(null);
                    Socket hostTcp = withAddressesOf(connection.server())) {
                assertEquals(Optional.empty(), db.caller(hostUdp, packet));
                assertEquals(Optional.empty(), db.caller(hostTcp));
            }
        }
    }

    @Test
    void identifiesTheDestinationOfItsOwnConnectionsOnly() throws Exception {
        FabricPeer web = fabric.addPeer("web", "web");
        fabric.setPolicy("rules: [{from: ['tag:web'], to: ['tag:db']}]");
        Connection connection = Connection.between(web, db);

        assertEquals(caller(db, true, "db"), web.destination(connection.client()));
        assertEquals(
                caller(db, true, "db"), web.destination(connection.withTls().client()));
        assertEquals(Optional.empty(), db.destination(connection.client()));
        assertEquals(Optional.empty(), db.destination(connection.server()));
    }

    private static Socket withAddressesOf(Socket original) {
        return new Socket() {
            @Override
            public InetAddress getInetAddress() {
                return original.getInetAddress();
            }

            @Override
            public InetAddress getLocalAddress() {
                return original.getLocalAddress();
            }
        };
    }

    @Test
    void policyTagsChangeAtOnceAndSurviveAnOutage() throws IOException {
        FabricPeer web = fabric.addPeer(web(token -> token.tags("admin", "web")));
        fabric.setPolicy("rules: [{from: ['tag:web', 'tag:admin'], to: ['tag:db']}]");
        Socket socket = Connection.between(web, db).server();
        assertEquals(caller(web, false, "admin", "web"), db.caller(socket));

        fabric.apply(manager -> manager.nodes().approve(web.id().text()));
        fabric.apply(manager -> manager.nodes().setTags(web.id().text(), new TreeSet<>(Set.of("eu", "web"))));
        assertEquals(caller(web, true, "eu", "web"), db.caller(socket));

        fabric.setPolicy("rules: [{from: ['tag:web'], to: ['tag:db']}]");
        fabric.stopManager();
        assertEquals(caller(web, false, "web"), db.caller(socket));
    }

    @Test
    void connectionInTheBacklogDoesNotBelongToTheNextOwnerOfItsAddress() throws IOException {
        FabricPeer guest = fabric.addPeer("guest");
        Address address = Address.of(guest.addresses().get(0));
        ServerSocket listener = db.listen(80);
        guest.connect("db", 80).getOutputStream().write(1);
        Socket accepted = Connection.between(guest, db).server();
        fabric.apply(manager -> manager.nodes().remove(guest.id().text(), "test", true));
        fabric.apply(manager -> manager.ipam().release(address.toString()));
        FabricPeer admin = fabric.addPeer(web(token -> token.tags("admin").address(address.toString())));

        Socket late = listener.accept();
        assertTrue(admin.addresses().contains(late.getInetAddress()));
        assertEquals(Optional.empty(), db.caller(late));
        assertEquals(Optional.empty(), db.caller(accepted));
        assertEquals(
                caller(admin, false, "admin"),
                db.caller(Connection.between(admin, db).server()));
    }

    /** The other nodes have no tunnels, so the test makes up their packets. */
    @Test
    void peerIdentifiesOnlyNodesOfItsTenant() throws IOException {
        FabricPeer peer = fabric.addPeer(FabricPeer.builder(data).name("peer").token(tenantToken("acme")));
        NodeInfo own = new TestPeer("own").join(fabric.manager(), tenantToken("acme"));
        NodeInfo foreign = new TestPeer("foreign").join(fabric.manager(), tenantToken("other"));
        fabric.awaitApplied();

        DatagramSocket socket = peer.datagramSocket(0);
        assertEquals(Optional.empty(), peer.caller(socket, packetFrom(foreign)));
        assertEquals(
                Optional.of(new RemoteNode(own.id(), own.name(), false, Set.of())),
                peer.caller(socket, packetFrom(own)));
    }

    private String tenantToken(String tenant) {
        fabric.manager().policy().update(policy -> policy);
        fabric.manager().tenants().create(tenant);
        return fabric.manager().tokens().issue(token -> token.tenant(tenant)).token();
    }

    private static DatagramPacket packetFrom(NodeInfo node) {
        return new DatagramPacket(new byte[0], 0, node.addresses().get(0).toInetAddress(), 80);
    }

    @Test
    void ownerAndGroupsAreNotTags() throws IOException {
        FabricPeer web = fabric.addPeer(web(token -> token.owner("alice").groups("eu", "staff")));
        assertEquals(
                Optional.of(new RemoteNode(
                        web.id(), web.name(), false, Set.of(), Optional.of("alice"), Set.of("eu", "staff"))),
                db.caller(Connection.between(web, db).server()));
    }
}
