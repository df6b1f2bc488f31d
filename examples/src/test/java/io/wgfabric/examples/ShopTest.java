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

/** Both shops run as processes on loopback addresses; {@link EdgeBoxesTest} gives them real boxes. */
@Tag("host")
class ShopTest {
    private static FabricCluster start(Class<?> application, int members) {
        return Shops.start(
                FabricCluster.of(members, 0).withEngine(FabricCluster.Engine.PROCESS),
                application,
                self -> List.of("SHOP_SELF=" + self, "SHOP_WITHOUT_HUB=1"));
    }

    private static void assertSellsABox(FabricNode member, Path folder) throws IOException {
        Box.join(folder, "box-1", Shops.sell(member, "acme", "4711", 1));
        assertEquals("box-1", Shops.boxes(member, "acme").at("/0/name").asString());
        assertTrue(Shops.boxes(member, "acme").at("/0/addresses/0").asString().startsWith("10.120.0."));
        assertEquals(0, Shops.boxes(member, "globex").size());
        assertTrue(Shops.ask(member, "a guess", "GET", "acme/boxes").reason().contains("403"));
    }

    @Test
    void anOrderOutlivesTheProcessThatTookIt(@TempDir Path folder) throws IOException {
        try (FabricCluster shop = start(ShopOnJdk.class, 3)) {
            String token = Shops.sell(shop.node("m1"), "acme", "4711", 1);
            shop.node("m1").kill();
            assertEquals(token, Shops.sell(shop.node("m2"), "acme", "4711", 1));
            assertSellsABox(shop.node("m3"), folder);
        }
    }

    @Test
    void springSellsABoxAndWritesItsAddressAsText(@TempDir Path folder) throws IOException {
        try (FabricCluster shop = start(ShopOnSpring.class, 1)) {
            assertSellsABox(shop.node("m1"), folder);
        }
    }
}
