package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.javalin.Javalin;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.javalin.http.FabricPlugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the tunnels between agents and nodes that run only wg-quick, with a file from their signed configuration. */
@Tag("nat")
final class PlainWireGuardNodeTest extends NamespaceTestBase {
    private static final String KEY_FILE = "/run/node.key";
    private static final String READY = "The application is ready.";

    private final NodeDriver manager = cluster.manager();
    private final NodeDriver server = addPeer("server");
    private final NodeDriver laptop = cluster.addPeer(addHostBehindNat("laptop", NatRouter.Mapping.INDEPENDENT));

    PlainWireGuardNodeTest() {
        super(
                ClusterDriver.of(1, 0)
                        .withRoutedNetwork()
                        .withEmbeddedApp(
                                READY,
                                Application.class,
                                addresses -> Map.of("ADDRESS", addresses.get(0).toString()))
                        .start(),
                "from",
                "to",
                "first reply");
        await(
                "the laptop to publish its public endpoint",
                () -> cluster.restClient().get("/v1/nodes/laptop").toString().contains("reflexive"));
    }

    @Order(1)
    @Test
    void publicNodeReachesAgentBehindNat() {
        NamespaceTestHost plain = addHost("public");
        Address address = joinAndStart(plain, plain.address() + ":51820");

        table.addRow(plain, laptop, plain.awaitPing(laptop.v4()));
        table.addRow(server, plain, server.host().awaitPing(address));
        assertTrue(server.host().sh("wg show wgf0 endpoints").contains(plain.address() + ":51820"));
    }

    @Order(2)
    @Test
    void nodeBehindNatStaysReachableWhileManagerAndAgentRestart() {
        NamespaceTestHost plain = addHostBehindNat("hidden", NatRouter.Mapping.INDEPENDENT);
        Address address = joinAndStart(plain, "");
        table.addRow(server, plain, server.host().awaitPing(address));

        PingStats stats = server.startPing(address, Duration.ofMillis(20)).measureDuring(() -> {
            manager.kill();
            server.kill();
            manager.restart();
            server.restart();
            change("dns", "add", "restarted", "CNAME", "m1");
        });
        assertEquals(0, stats.lost());
    }

    /** Joins a host through the application, brings up its file, and returns its overlay address. */
    private Address joinAndStart(NamespaceTestHost host, String endpoint) {
        String file = host.sh("""
                umask 077; wg genkey | tee $1 | wg pubkey | tr -d '\\n' |
                  curl -fksS --noproxy '*' --data-urlencode key@- -d name=$2 -d token=$3 -d endpoint=$4 https://$5/plain
                """, KEY_FILE, host.name(), cluster.peerToken().text(), endpoint, manager.apiAddress());
        wgQuickUp(host, TestFileUtils.write(host.disk().resolve("plain.conf"), file));
        return addressOf(host);
    }

    /** Embeds a manager, and answers a public key with a wg-quick file. */
    public static final class Application {
        private Application() {}

        public static void main(String[] arguments) {
            EmbeddedManager manager = EmbeddedManager.builder(Path.of(System.getenv("FABRIC_DATA")))
                    .members(List.of(System.getenv("ADDRESS")), "test".repeat(8))
                    .withoutListener()
                    .name(System.getenv("FABRIC_NAME"))
                    .tunnel()
                    .start();
            Javalin.create(config -> {
                        config.registerPlugin(new FabricPlugin(manager));
                        config.routes.post(
                                "/plain",
                                request -> request.result(join(
                                        manager.as("application"),
                                        field -> Objects.requireNonNull(request.formParam(field)))));
                    })
                    .start();
            manager.awaitReady(Duration.ofMinutes(2));
            System.out.println(READY);
        }

        private static String join(Fabric fabric, UnaryOperator<String> form) {
            String name = form.apply("name");
            String endpoint = form.apply("endpoint").isEmpty() ? null : form.apply("endpoint");
            NodeInfo node = fabric.withIdempotencyKey(name)
                    .nodes()
                    .joinPlain(form.apply("token"), name, form.apply("key"), endpoint);
            return fabric.configs().get(node.id().text()).toWgQuick(KEY_FILE);
        }
    }
}
