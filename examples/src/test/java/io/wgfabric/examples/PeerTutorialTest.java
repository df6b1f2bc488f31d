package io.wgfabric.examples;

import static io.wgfabric.examples.EmbeddingGuideTest.codeBlocks;
import static io.wgfabric.examples.EmbeddingGuideTest.onlyBlock;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the Java peer tutorial with the executable jar of {@code examples/orders}. Requires root. */
@Tag("embedding")
final class PeerTutorialTest {
    private static final String PAGE = "docs/tutorials/java-peer.md";

    @Test
    void serviceAuthorizesByTagWithoutAHostPort(@TempDir Path project) throws IOException {
        try (var deployment = new OrdersDeployment(project)) {
            NodeDriver web = deployment.addPeer("web-1", "checkout");
            NodeDriver laptop = deployment.addPeer("laptop", "support");
            deployment.prepare();
            OrdersDeployment.Replica replica = deployment.startReplica();
            for (NodeDriver client : List.of(web, laptop)) {
                Await.until(
                        client + " to resolve the service",
                        () -> client.run("getent", "hosts", OrdersDeployment.SERVICE)
                                .ok());
            }
            String post = OrdersDeployment.command("curl ");
            String order = onlyBlock(PAGE, "json").strip().replaceFirst("orders-\\w+", replica.name());

            assertEquals(order, web.host().sh(post));
            assertEquals(order, laptop.host().sh("curl http://$1/orders/1", OrdersDeployment.SERVICE));
            assertEquals(
                    "403",
                    laptop.host().sh(post + " -o /dev/null -w '%{http_code}' -H \"X-Forwarded-For: $1\"", web.v4()));
            assertEquals(List.of("tea|web-1"), deployment.query("SELECT item, caller FROM orders"));
            assertEquals(Optional.of("nobody"), replica.process().info().user());
            assertEquals("", replica.host().sh("ss -Hltn"));
            assertOnlyOwnerReachesUnixSockets(deployment, replica.host());
        }
    }

    /** The jar has been through AOT processing. The training run has no token, and no network except loopback. */
    @Test
    void imageBuildNeedsNoClusterAndThenServesOnlyOnTheOverlay(@TempDir Path project) throws IOException {
        List<String> blocks = codeBlocks("docs/reference/spring-boot.md", "sh");
        try (var deployment = new OrdersDeployment(project)) {
            NodeDriver web = deployment.addPeer("web-1", "checkout");
            deployment.prepare();

            var build = ExternalCommandRunner.run(
                    Duration.ofMinutes(5),
                    Map.of("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + project),
                    ExternalCommandRunner.args(
                            List.of("unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-"),
                            deployment.as("nobody", blocks.get(0))));
            assertTrue(build.ok(), build.out() + build.err());

            // With -Xshare:on, Java refuses to start unless it can use the class cache.
            OrdersDeployment.Replica replica =
                    deployment.startReplica(blocks.get(1).replace("java ", "java -Xshare:on "));
            Await.until(
                    "web-1 to resolve the service",
                    () -> web.run("getent", "hosts", OrdersDeployment.SERVICE).ok());

            assertTrue(Files.readString(replica.host().logFile()).contains("Starting AOT-processed"));
            assertEquals(
                    onlyBlock(PAGE, "json").strip().replaceFirst("orders-\\w+", replica.name()),
                    web.host().sh(OrdersDeployment.command("curl ")));
            assertEquals("", replica.host().sh("ss -Hltn"));
        }
    }

    private static void assertOnlyOwnerReachesUnixSockets(OrdersDeployment deployment, NamespaceTestHost host) {
        List<String> sockets = host.sh("ss -Hlx | awk '{print $5}'").lines().toList();
        assertFalse(sockets.isEmpty());
        for (String socket : sockets) {
            String error = host.run(deployment.as("postgres", "socat -u /dev/null UNIX-CONNECT:" + socket))
                    .err();
            assertTrue(error.contains("Permission denied"), socket + ": " + error);
        }
    }

    @Test
    void testKitExamplePasses(@TempDir Path project) throws IOException {
        List<String> blocks = codeBlocks(PAGE, "java");
        Path source = Files.writeString(project.resolve("Example.java"), """
                import static org.junit.jupiter.api.Assertions.assertTrue;
                import io.wgfabric.test.TestFabric;
                class Example { public static void main(String[] args) throws Exception { %s } }
                """.formatted(blocks.get(blocks.size() - 1)));

        EmbeddingGuideTest.run(source.toString());
    }
}
