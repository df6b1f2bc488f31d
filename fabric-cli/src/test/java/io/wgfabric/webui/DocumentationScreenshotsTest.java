package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import java.awt.image.BufferedImage;
import java.awt.image.DataBuffer;
import java.awt.image.IndexColorModel;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.imageio.IIOImage;
import javax.imageio.ImageIO;
import javax.imageio.ImageWriteParam;
import javax.imageio.ImageWriter;
import javax.imageio.stream.ImageOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Captures the screenshots for {@code docs/ui} in the directory set by {@code -Dui.screenshots=DIR}. */
@Timeout(600)
@Tag("ui")
class DocumentationScreenshotsTest {
    private static final Path OUTPUT_DIR = Path.of(System.getProperty("ui.screenshots", "target/screenshots"));
    private static final long MAX_BYTES = 150 * 1024;
    private static final double TIMEOUT_MILLIS = 90_000;
    private static final int PALETTE_SIZE = 256;

    @TempDir
    private Path root;

    @BeforeAll
    static void setUp() throws IOException {
        PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
        Files.createDirectories(OUTPUT_DIR);
    }

    private static void capture(Page page, String name) throws IOException {
        assertThat(page.locator("main[aria-busy]")).hasCount(0);
        assertThat(page.locator("#messages")).isEmpty();
        Path file = OUTPUT_DIR.resolve(name + ".png");
        writePng(ImageIO.read(new ByteArrayInputStream(page.screenshot())), file);
        long bytes = Files.size(file);
        assertTrue(bytes <= MAX_BYTES, () -> file + " is too large: " + bytes + " bytes");
    }

    /** Writes an indexed-color PNG with maximum compression. The browser's encoder favors speed over size. */
    private static void writePng(BufferedImage image, Path file) throws IOException {
        BufferedImage indexed =
                new BufferedImage(image.getWidth(), image.getHeight(), BufferedImage.TYPE_BYTE_INDEXED, palette(image));
        for (int y = 0; y < image.getHeight(); y++) {
            for (int x = 0; x < image.getWidth(); x++) {
                indexed.setRGB(x, y, image.getRGB(x, y));
            }
        }
        ImageWriter writer = ImageIO.getImageWritersByFormatName("png").next();
        ImageWriteParam parameters = writer.getDefaultWriteParam();
        parameters.setCompressionMode(ImageWriteParam.MODE_EXPLICIT);
        parameters.setCompressionQuality(0);
        try (ImageOutputStream out = ImageIO.createImageOutputStream(Files.newOutputStream(file))) {
            writer.setOutput(out);
            writer.write(null, new IIOImage(indexed, null, null), parameters);
        } finally {
            writer.dispose();
        }
    }

    private static IndexColorModel palette(BufferedImage image) {
        Map<Integer, Integer> counts = new TreeMap<>();
        for (int rgb : image.getRGB(0, 0, image.getWidth(), image.getHeight(), null, 0, image.getWidth())) {
            counts.merge(rgb & 0xffffff, 1, Integer::sum);
        }
        int[] colors = counts.entrySet().stream()
                .sorted(Map.Entry.<Integer, Integer>comparingByValue().reversed())
                .limit(PALETTE_SIZE)
                .mapToInt(Map.Entry::getKey)
                .toArray();
        return new IndexColorModel(8, colors.length, colors, 0, false, -1, DataBuffer.TYPE_BYTE);
    }

    private static @Nullable TunnelStatus pairReport(String name, String other, NodeId otherId, NodeId relay) {
        boolean involvesManager = name.startsWith("m") || other.startsWith("m");
        boolean differentSites = name.startsWith("berlin") != other.startsWith("berlin");
        long hash = hash(name.compareTo(other) < 0 ? name + other : other + name);
        boolean involvesServer = Stream.of(name, other).anyMatch(node -> node.endsWith("1") && !node.startsWith("m"));
        if (!involvesServer && Math.floorMod(hash >>> 16, 12) != 0) {
            return null;
        }
        if (!involvesManager && differentSites && Math.floorMod(hash, 5) != 0) {
            return TunnelStatus.relayed(otherId, relay, RelayTransport.UDP);
        }
        return TunnelStatus.direct(otherId, Math.floorMod(hash >>> 8, 125L));
    }

    private static long hash(String text) {
        long hash = text.hashCode() * 0x9E3779B97F4A7C15L;
        return ((hash ^ (hash >>> 29)) * 0xBF58476D1CE4E5B9L) >>> 4;
    }

    private static NodeId relay(BrowserTestCluster fabric) {
        return fabric.managers.get(0).self().id();
    }

    private BrowserTestCluster startCluster(String name, int managers) throws IOException {
        BrowserTestCluster[] holder = new BrowserTestCluster[1];
        holder[0] = new BrowserTestCluster(
                Files.createDirectory(root.resolve(name)),
                managers,
                (self, other, otherId) -> holder[0] == null
                        ? TunnelStatus.direct(otherId, 1L)
                        : pairReport(self, other, otherId, relay(holder[0])));
        return holder[0];
    }

    @Test
    void capturesSmallCluster() throws Exception {
        try (HeadlessBrowser browser = new HeadlessBrowser();
                BrowserTestCluster fabric = startCluster("few", 3)) {
            Page page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
            assertThat(page.locator("main")).containsText("Nothing needs attention");
            for (String name : List.of("berlin-1", "berlin-2", "paris-1")) {
                fabric.nodes.join(name, fabric.createToken(1));
            }
            BrowserTestActions.navigate(page, "Mesh");
            assertThat(page.locator(".dot.online")).hasCount(6);
            assertThat(page.locator("line.pair")).hasCount(15);
            for (String state : List.of("idle", "direct", "relayed")) {
                assertThat(page.locator("line.pair." + state)).not().hasCount(0);
            }
            NodeId router = fabric.nodeId("berlin-1");
            fabric.tag(router, "berlin", "router");
            fabric.submit(new AdvertiseRoutes(router, List.of(Prefix.parse("192.168.7.0/24"))));
            BrowserTestActions.openNode(page, "berlin-1");
            assertThat(page.locator("td .status:is(.direct, .relayed)")).hasCount(5);
            page.setViewportSize(1280, 1220);
            capture(page, "node");
            assertEquals(List.of(), browser.consoleErrors());
        }
    }

    /** Captures a screenshot of a 100-node cluster. This is slow, because one thread sends all heartbeats. */
    @Test
    void capturesHundredNodeCluster() throws Exception {
        try (HeadlessBrowser browser = new HeadlessBrowser();
                BrowserTestCluster fabric = startCluster("many", 3)) {
            String token = fabric.createToken(97);
            for (int number = 1; number <= 97; number++) {
                fabric.nodes.join((number <= 60 ? "berlin-" : "paris-") + number, token);
            }
            fabric.nodes.stopHeartbeats("berlin-7");
            Page page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
            assertThat(page.locator("main")).containsText("berlin-7 went offline");
            BrowserTestActions.navigate(page, "Mesh");
            page.waitForCondition(
                    () -> page.locator(".cell.unreachable").count() == 1
                            && page.locator(".cell.relayed").count() == 1,
                    new Page.WaitForConditionOptions().setTimeout(TIMEOUT_MILLIS));
            page.setViewportSize(1280, 1060);
            capture(page, "mesh-100");
            assertThat(page.locator("main")).not().containsText("null");
            assertEquals(List.of(), browser.consoleErrors());
        }
    }
}
