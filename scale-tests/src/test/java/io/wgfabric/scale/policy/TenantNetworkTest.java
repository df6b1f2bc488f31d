package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies with real agents that two tenants with the same node name stay apart, even if their nodes filter nothing. */
@Tag("policy")
final class TenantNetworkTest extends NamespaceTestBase {
    TenantNetworkTest() {
        super(1);
    }

    @Test
    void tenantsStayApartInBothTopologies() {
        setPolicy("{from: ['*', 0.0.0.0/0, '::/0'], to: ['*', 0.0.0.0/0, '::/0']}");
        NodeDriver acme = addPeer("acme", "raspberrypi");
        NodeDriver camera = addPeer("acme", "camera");
        NodeDriver globex = addPeer("globex", "raspberrypi");

        for (String topology : List.of("mesh", "hub")) {
            cluster.runCliJson("mesh", "set", "--topology", topology);
            await("the nodes to apply the topology", this::isRolloutComplete);
            awaitOpen(camera, acme, 22);
            assertEquals(acme.v4().toString(), resolve(camera, camera, "raspberrypi.acme.fabric.internal"));
            assertFalse(camera.host().isConnectionRefused(cluster.manager().v4(), 22));
            assertApart(globex, acme, "acme");
            assertApart(acme, globex, "globex");
        }

        // Now only the hub enforces anything.
        List.of(acme, camera, globex).forEach(NamespaceTestBase::ignorePolicy);
        awaitOpen(camera, acme, 22);
        globex.host().awaitPing(cluster.manager().v4());
        assertApart(globex, acme, "acme");
        assertEquals("", resolve(globex, cluster.manager(), "raspberrypi.acme.fabric.internal"));

        Path rules = TestFileUtils.write(
                network.directory().resolve("acme.yaml"), "rules: [{from: ['*'], to: ['*'], ports: [tcp/443]}]");
        cluster.runCliJson("tenant", "set-policy", "acme", "-f", rules.toString());
        await("the hub to apply the tenant's policy", this::isRolloutComplete);
        awaitOpen(camera, acme, 443);
        assertFalse(camera.host().isConnectionRefused(acme.v4(), 22));

        cluster.runCliJson("tenant", "remove", "globex", "--yes");
        globex.machine().awaitExit();
        assertTrue(camera.reaches(acme.v4()));
    }

    private NodeDriver addPeer(String tenant, String name) {
        cluster.runCliJson("tenant", "create", tenant);
        return cluster.addPeer(
                addHost(tenant.charAt(0) + name.substring(0, 3)),
                cluster.createToken(NodeRole.PEER, 1, "--tenant", tenant, "--name", name));
    }

    /** Nothing listens on the ports, so a refusal shows that every filter has let the packet pass. */
    private static void awaitOpen(NodeDriver client, NodeDriver server, int port) {
        await(client + " to reach port " + port, () -> client.host().isConnectionRefused(server.v4(), port));
    }

    private static void assertApart(NodeDriver observer, NodeDriver hidden, String hiddenTenant) {
        for (Address address : List.of(hidden.v4(), hidden.v6())) {
            assertFalse(observer.reaches(address));
            assertFalse(observer.host().isConnectionRefused(address, 22));
            assertEquals("", resolve(observer, observer, "-x " + address));
        }
        assertEquals("", resolve(observer, observer, "raspberrypi." + hiddenTenant + ".fabric.internal"));
        String stored = TestFileUtils.read(observer.host().dataDirectory().resolve("netmap.jws"), 0);
        String knowledge = new String(Base64.getUrlDecoder().decode(stored.split("\\.", -1)[1]), StandardCharsets.UTF_8)
                + observer.host().sh("cat /etc/hosts; wg show")
                + observer.runCli("peer", "status");
        for (String detail : List.of("." + hiddenTenant, ":" + hiddenTenant, hidden.publicKey())) {
            assertFalse(knowledge.contains(detail), () -> detail + " in " + knowledge);
        }
    }

    private static String resolve(NodeDriver client, NodeDriver server, String query) {
        return client.host().sh("dig +short -p$1 @$2 $3", ClusterServices.DNS_PORT, server.v4(), query);
    }
}
