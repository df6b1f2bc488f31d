package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the example applications on loopback. {@link ExampleEndToEndTest} tests them with real agents. */
@Tag("embedding")
class ExampleApplicationTest {
    private static ClusterDriver start(ExampleApplicationDriver driver, int members) {
        return driver.start(
                ClusterDriver.of(members, 0).withEngine(FabricCluster.Engine.PROCESS), /* tunnels= */ false);
    }

    private static void assertSellsBox(ExampleApplicationDriver driver, NodeDriver member, Path directory)
            throws IOException {
        FakeJoiningPeer.join(directory, "box-1", driver.sell(member, "acme", "4711", 1));
        assertEquals("box-1.acme", driver.boxes(member, "acme").at("/0/name").asString());
        String address = driver.boxes(member, "acme").at("/0/addresses/0").asString();
        assertTrue(address.startsWith("10.120.0."));
        driver.sell(member, "globex", "4712", 1);
        assertEquals(0, driver.boxes(member, "globex").size());
        assertTrue(driver.request(member, "wrong key", "GET", "acme/boxes")
                .reason()
                .contains("403"));
    }

    @Test
    void orderSurvivesCrashOfReceivingProcess(@TempDir Path directory) throws IOException {
        var driver = new ExampleApplicationDriver(JavalinExample.class);
        try (ClusterDriver shop = start(driver, 3)) {
            String token = driver.sell(shop.node("m1"), "acme", "4711", 1);
            shop.node("m1").kill();
            assertEquals(token, driver.sell(shop.node("m2"), "acme", "4711", 1));
            assertSellsBox(driver, shop.node("m3"), directory);
        }
    }

    @Test
    void springShopSellsBoxAndSerializesAddressAsText(@TempDir Path directory) throws IOException {
        var driver = new ExampleApplicationDriver(SpringBootExample.class);
        try (ClusterDriver shop = start(driver, 1)) {
            assertSellsBox(driver, shop.node("m1"), directory);
        }
    }
}
