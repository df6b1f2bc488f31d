package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the example applications on loopback. {@link ExampleEndToEndTest} tests them with real agents. */
@Tag("host")
class ExampleApplicationTest {
    private static ClusterDriver start(Class<?> application, int members) {
        return ExampleApplicationDriver.start(
                ClusterDriver.of(members, 0).withEngine(FabricCluster.Engine.PROCESS),
                application,
                self -> List.of("SHOP_SELF=" + self, "SHOP_WITHOUT_HUB=1"));
    }

    private static void assertSellsBox(NodeDriver member, Path directory) throws IOException {
        FakeJoiningPeer.join(directory, "box-1", ExampleApplicationDriver.sell(member, "acme", "4711", 1));
        assertEquals(
                "box-1",
                ExampleApplicationDriver.boxes(member, "acme").at("/0/name").asString());
        String address = ExampleApplicationDriver.boxes(member, "acme")
                .at("/0/addresses/0")
                .asString();
        assertTrue(address.startsWith("10.120.0."));
        assertEquals(0, ExampleApplicationDriver.boxes(member, "globex").size());
        assertTrue(ExampleApplicationDriver.request(member, "wrong key", "GET", "acme/boxes")
                .reason()
                .contains("403"));
    }

    @Test
    void orderSurvivesCrashOfReceivingProcess(@TempDir Path directory) throws IOException {
        try (ClusterDriver shop = start(JavalinExample.class, 3)) {
            String token = ExampleApplicationDriver.sell(shop.node("m1"), "acme", "4711", 1);
            shop.node("m1").kill();
            assertEquals(token, ExampleApplicationDriver.sell(shop.node("m2"), "acme", "4711", 1));
            assertSellsBox(shop.node("m3"), directory);
        }
    }

    @Test
    void springShopSellsBoxAndSerializesAddressAsText(@TempDir Path directory) throws IOException {
        try (ClusterDriver shop = start(SpringBootExample.class, 1)) {
            assertSellsBox(shop.node("m1"), directory);
        }
    }
}
