package io.wgfabric.scale.features;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests each network feature with real TCP connections on one shared cluster. Failure modes are covered by each
 * feature's own suite. Requires root, nft, socat and dig.
 */
@Tag("smoke")
final class NetworkFeaturesSmokeTest extends NamespaceTestBase {
    private static final int HTTP = 80;
    private static final int POSTGRES = 5432;
    private static final String SUBNET = "10.3.1.0/24";

    /** The address of a test router as seen by the hosts behind it. */
    private static final String ROUTER_ADDRESS = "169.254.2.1";

    private static final String NO_CONNECTION = "";

    private final NodeDriver web = addPeer("web");
    private final NodeDriver db = addPeer("db");
    private final NodeDriver laptop = addPeer("laptop");

    NetworkFeaturesSmokeTest() {
        super(1, "event", "takes effect after");
        listen(db.host(), HTTP);
        listen(db.host(), POSTGRES);
        cluster.awaitMesh().requireComplete();
    }

    /** Starts a TCP server that replies with the client's source address. */
    private void listen(NamespaceTestHost host, int port) {
        Path log = cluster.logDirectory().resolve(host.name() + "-socat-" + port + ".log");
        List<String> command =
                List.of("socat", "TCP4-LISTEN:" + port + ",fork,reuseaddr", "SYSTEM:echo $SOCAT_PEERADDR");
        var unused = host.spawn(Map.of(), log, command);
        await(
                "socat to listen on " + host,
                () -> !host.sh("ss -Hltn sport $1", port).isEmpty());
    }

    /** Adds a server that only the given node can reach. */
    private Address serverBehind(NodeDriver router, String name, String address) {
        NamespaceTestHost server = network.addBehind(router.host(), name, address);
        listen(server, HTTP);
        return server.address();
    }

    /** Returns the source address that the server saw, or {@link #NO_CONNECTION}. */
    private static String connect(NodeDriver client, Object server, int port) {
        return client.run("timeout", "2", "bash", "-c", "cat </dev/tcp/" + server + "/" + port)
                .out()
                .strip();
    }

    private static Duration awaitConnection(NodeDriver client, Object server, int port, Object expectedSource) {
        return await(
                "%s to connect to %s:%d from %s".formatted(client, server, port, expectedSource),
                () -> connect(client, server, port).equals(expectedSource.toString()));
    }

    private static Duration awaitNoConnection(NodeDriver client, Object server, int port) {
        return await(
                "connections from %s to %s:%d to fail".formatted(client, server, port),
                () -> connect(client, server, port).equals(NO_CONNECTION));
    }

    @Order(1)
    @Test
    void nodeNamesAndRecordsResolve() {
        awaitConnection(web, "db", POSTGRES, web.v4());

        cluster.runCliJson("node", "approve", "db");
        cluster.runCliJson("dns", "add", "orders", "CNAME", "db");

        table.addRow("DNS record added", awaitConnection(web, "orders.fabric.internal", POSTGRES, web.v4()));
        assertEquals(
                db.v4().toString(),
                web.host().sh("dig +short -p 51818 @$1 orders.fabric.internal | tail -n 1", web.v4()));
    }

    @Order(2)
    @Test
    void subnetIsReachableOnlyWhileItsRouteIsApproved() {
        Address printer = serverBehind(db, "printer", "10.3.1.2");
        db.runCli("peer", "advertise-routes", SUBNET);
        assertTrue(receivesNetmapUpdate(List.of(laptop, db)));
        assertEquals(NO_CONNECTION, connect(laptop, printer, HTTP));

        approveRoutes(db, SUBNET);
        table.addRow("route approved", awaitConnection(laptop, printer, HTTP, ROUTER_ADDRESS));

        approveRoutes(db, "none");
        table.addRow("route withdrawn", awaitNoConnection(laptop, printer, HTTP));
    }

    @Order(3)
    @Test
    void exitNodeCarriesInternetTrafficOnlyWhileSelected() {
        Address internet = serverBehind(web, "internet", "192.0.2.77");
        advertiseAndApprove(web, "0.0.0.0/0");
        assertTrue(receivesNetmapUpdate(List.of(laptop, web)));
        assertEquals(NO_CONNECTION, connect(laptop, internet, HTTP));

        laptop.runCli("peer", "exit-node", web);
        table.addRow("exit node selected", awaitConnection(laptop, internet, HTTP, ROUTER_ADDRESS));

        laptop.runCli("peer", "exit-node", "off");
        table.addRow("exit node deselected", awaitNoConnection(laptop, internet, HTTP));
    }

    @Order(4)
    @Test
    void policyAllowsOnlyListedSourcesAndPorts() {
        awaitConnection(laptop, db.v4(), POSTGRES, laptop.v4());
        cluster.runCliJson("node", "tag", "web", "+web");
        Path policy = TestFileUtils.write(network.directory().resolve("policy.yaml"), """
                rules:
                  - {from: ["tag:web"], to: ["node:db"], ports: [tcp/5432]}
                """);

        cluster.runCliJson("policy", "set", policy.toString());

        // A single connection timeout could be due to a slow host, so wait for the packet filter itself.
        Duration installTime = await("db to install its packet filter", () -> {
            String rules =
                    db.run("nft", "list", "table", "inet", "wgfabric_wgf0").out();
            return rules.contains(Integer.toString(POSTGRES));
        });
        table.addRow("policy set", installTime);
        assertAccess(true, web, POSTGRES);
        assertAccess(false, web, HTTP);
        assertAccess(false, laptop, POSTGRES);

        cluster.runCliJson("policy", "revert", "0");
        table.addRow("policy reverted", awaitConnection(laptop, db.v4(), POSTGRES, laptop.v4()));
    }

    private void assertAccess(boolean allowed, NodeDriver client, int port) {
        String explain = "/v1/policy/explain?from=%s&to=%s&port=tcp/%d".formatted(client, db.v4(), port);
        assertEquals(allowed, policyAllows(explain), explain);
        if (allowed) {
            awaitConnection(client, db.v4(), port, client.v4());
        } else {
            assertEquals(NO_CONNECTION, connect(client, db.v4(), port), explain);
        }
    }

    @Order(5)
    @Test
    void spokesConnectThroughTheHub() {
        NamespaceTestHost hub = cluster.manager().host();
        hub.nft(
                "table inet lab-hub { chain count { type filter hook forward priority -10; tcp dport 5432 counter; }; }");

        cluster.runCliJson("mesh", "set", "--topology", "hub");

        table.addRow(
                "hub topology",
                await("the spokes to drop their direct path", () -> !web.isDirect(db) && !db.isDirect(web)));
        awaitConnection(web, db.v4(), POSTGRES, web.v4());
        assertTrue(hub.countedPackets("lab-hub") > 0, "hub must have forwarded the connection");

        cluster.runCliJson("mesh", "set", "--topology", "mesh");
        table.addRow("mesh topology", awaitDirectPath(web, db));
    }

    /** Sends pings, because an idle pair has no path. */
    private static Duration awaitDirectPath(NodeDriver from, NodeDriver to) {
        return await(
                "a direct path from " + from + " to " + to,
                () -> from.reaches(to.v4()) && from.isDirect(to) && to.isDirect(from));
    }

    /**
     * Tests that a removed peer loses access even if it keeps its keys and tunnels. Its agent is stopped, as on a
     * stolen laptop.
     */
    @Order(6)
    @Test
    void removedPeerIsLockedOutWithoutItsCooperation() {
        awaitDirectPath(laptop, db);
        String key = laptop.publicKey();
        laptop.kill();
        awaitConnection(laptop, db.v4(), POSTGRES, laptop.v4());

        cluster.runCliJson("node", "remove", laptop.name(), "--keep-token");

        Predicate<NodeDriver> hasKey =
                node -> node.host().sh("wg show $1 peers", NodeDriver.INTERFACE).contains(key);
        Duration removalTime = await(
                "all nodes to remove the laptop's key",
                () -> cluster.runningNodes().stream().noneMatch(hasKey));
        table.addRow("peer removed", removalTime);
        assertEquals(NO_CONNECTION, connect(laptop, db.v4(), POSTGRES));
        assertFalse(laptop.reaches(cluster.manager().v4()));
        awaitConnection(web, db.v4(), POSTGRES, web.v4());
    }
}
