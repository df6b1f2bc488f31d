package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests both example shops as processes on loopback. {@link ShopEndToEndTest} tests them with real agents. */
@Tag("host")
class ShopApplicationTest {
    private static FabricCluster start(Class<?> application, int members) {
        return ShopTestDriver.start(
                FabricCluster.of(members, 0).withEngine(FabricCluster.Engine.PROCESS),
                application,
                self -> List.of("SHOP_SELF=" + self, "SHOP_WITHOUT_HUB=1"));
    }

    private static void assertSellsBox(FabricNode member, Path directory) throws IOException {
        FakeEdgeBox.join(directory, "box-1", ShopTestDriver.sell(member, "acme", "4711", 1));
        assertEquals("box-1", ShopTestDriver.boxes(member, "acme").at("/0/name").asString());
        String address =
                ShopTestDriver.boxes(member, "acme").at("/0/addresses/0").asString();
        assertTrue(address.startsWith("10.120.0."));
        assertEquals(0, ShopTestDriver.boxes(member, "globex").size());
        assertTrue(ShopTestDriver.request(member, "wrong key", "GET", "acme/boxes")
                .reason()
                .contains("403"));
    }

    @Test
    void orderSurvivesCrashOfReceivingProcess(@TempDir Path directory) throws IOException {
        try (FabricCluster shop = start(HttpsServerShopApplication.class, 3)) {
            String token = ShopTestDriver.sell(shop.node("m1"), "acme", "4711", 1);
            shop.node("m1").kill();
            assertEquals(token, ShopTestDriver.sell(shop.node("m2"), "acme", "4711", 1));
            assertSellsBox(shop.node("m3"), directory);
        }
    }

    @Test
    void springShopSellsBoxAndSerializesAddressAsText(@TempDir Path directory) throws IOException {
        try (FabricCluster shop = start(SpringShopApplication.class, 1)) {
            assertSellsBox(shop.node("m1"), directory);
        }
    }
}
