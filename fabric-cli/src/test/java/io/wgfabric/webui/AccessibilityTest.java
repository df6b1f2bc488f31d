package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the web UI's accessibility with axe-core and with keyboard-only navigation. Saves a screenshot of each checked page in {@code target/screenshots}, for review. */
@Timeout(300)
@Tag("ui")
class AccessibilityTest {
    private static final double TIMEOUT_MILLIS = 60_000;
    private static final int MAX_TAB_PRESSES = 60;

    @TempDir
    private static Path root;

    private static BrowserTestCluster fabric;

    @BeforeAll
    static void start() throws Exception {
        PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
        fabric = new BrowserTestCluster(
                root,
                1,
                (name, other, id) -> TunnelStatus.direct(id, other.equals("p3") || name.equals("p3") ? null : 90L));
        for (int number = 1; number <= 4; number++) {
            fabric.nodes.join("p" + number, fabric.createToken(1));
        }
        fabric.submit(new QuarantineNode(fabric.nodeId("p4"), "lost", null));
        NodeId router = fabric.nodeId("p1");
        fabric.rotateKeys(router);
        fabric.tag(router, "router", "berlin");
        fabric.submit(new AdvertiseRoutes(router, List.of(Prefix.parse("192.168.7.0/24"))));
        ManagerApiClientFactory.forOperator(fabric.adminFile())
                .call("POST", "/v1/devices", Map.of("name", "phone"), String.class);
        fabric.setPolicy("{'rules':[{'from':['*'],'to':['*']}]}");
        ManagerApiClientFactory.forOperator(fabric.adminFile())
                .call("PUT", "/v1/mesh", Map.of("topology", "mesh", "flowLogs", true), String.class);
        fabric.flows.report("p2", "p1", 443, true);
        fabric.flows.report("p1", "203.0.113.7", 22, false);
        fabric.flows.reportOverflow("p2", 900);
        fabric.setPolicy("{'groups':{'staff':['node:m1']},'rules':[{'from':['staff'],'to':['*'],'ports':['tcp/22']}],"
                + "'tests':[{'from':'staff','to':'node:p2','allow':['tcp/22']}]}");
    }

    @AfterAll
    static void stop() {
        fabric.close();
    }

    /** Saves a screenshot and returns the page's violations. */
    static List<String> inspect(Page page, HeadlessBrowser.DisplayProfile display, String name) {
        String file = name.toLowerCase(Locale.ROOT).replace(' ', '-') + "-" + display.width()
                + (display.dark() ? "-dark" : "") + ".png";
        page.screenshot(new Page.ScreenshotOptions()
                .setFullPage(page.locator("#dialog").isHidden())
                .setPath(Path.of("target", "screenshots", file)));
        return HeadlessBrowser.accessibilityViolations(page).stream()
                .map(violation -> name + ": " + violation)
                .toList();
    }

    private static void assertAccessible(HeadlessBrowser.DisplayProfile display) {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            List<String> violations = new ArrayList<>();
            Page page = BrowserTestActions.open(browser, display, fabric.port());
            violations.addAll(inspect(page, display, "sign-in"));
            BrowserTestActions.signIn(page, fabric.adminFile());
            for (String view : BrowserTestActions.VIEWS) {
                BrowserTestActions.navigate(page, view);
                violations.addAll(inspect(page, display, view));
            }
            for (String node : List.of("phone", "p1")) {
                BrowserTestActions.openNode(page, node);
                violations.addAll(inspect(page, display, "node " + node));
            }
            BrowserTestActions.button(page, "Edit").click();
            violations.addAll(inspect(page, display, "edit dialog"));
            page.keyboard().press("Escape");

            BrowserTestActions.navigate(page, "Access policy");
            if (display.equals(HeadlessBrowser.DisplayProfile.PHONE)) {
                BrowserTestActions.button(page, "Menu").click();
                violations.addAll(inspect(page, display, "menu"));
            }
            BrowserTestActions.button(page, "Open in editor").click();
            BrowserTestActions.button(page, "Apply").click();
            assertThat(page.locator("#dialog .diff")).isVisible();
            violations.addAll(inspect(page, display, "apply dialog"));

            assertEquals(List.of(), violations);
            assertEquals(List.of(), browser.consoleErrors());
        }
    }

    @Test
    void lightThemeHasNoSeriousViolations() {
        assertAccessible(HeadlessBrowser.DisplayProfile.LIGHT);
    }

    @Test
    void darkThemeHasNoSeriousViolations() {
        assertAccessible(HeadlessBrowser.DisplayProfile.DARK);
    }

    @Test
    void phoneLayoutHasNoSeriousViolations() {
        assertAccessible(HeadlessBrowser.DisplayProfile.PHONE);
    }

    @Test
    void detectsInjectedViolations() {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            Page page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
            page.evaluate("() => document.querySelector('main').append(document.createElement('img'))");
            List<String> violations = HeadlessBrowser.accessibilityViolations(page);
            assertEquals(1, violations.size(), violations.toString());
            assertTrue(violations.get(0).startsWith("image-alt (critical)"), violations.toString());

            page.evaluate("""
                    () => { const script = document.createElement("script"); script.textContent = "1"; document.body.append(script); }
                    """);
            page.waitForCondition(() -> !browser.consoleErrors().isEmpty());
            assertTrue(
                    browser.consoleErrors().get(0).contains("Content Security Policy"),
                    browser.consoleErrors().get(0));
        }
    }

    /** Presses Tab until the given element has focus. */
    private static void tabTo(Page page, String selector) {
        for (int i = 0; i < MAX_TAB_PRESSES; i++) {
            page.keyboard().press("Tab");
            if (page.locator(selector).and(page.locator(":focus")).count() == 1) {
                return;
            }
        }
        throw new AssertionError("cannot reach " + selector + " with the Tab key");
    }

    @Test
    void supportsKeyboardOnlyNavigation() throws Exception {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            Page page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
            assertThat(page.getByLabel("Or paste a credential")).isFocused();
            JsonNode adminFile = Json.mapper().readTree(Files.readString(fabric.adminFile()));
            page.keyboard().insertText(adminFile.path("credential").asString(""));
            page.keyboard().press("Enter");
            assertThat(BrowserTestActions.heading(page, "Overview")).isVisible();

            tabTo(page, "nav a[href='#tokens']");
            page.keyboard().press("Enter");
            assertThat(BrowserTestActions.heading(page, "Tokens")).isVisible();
            tabTo(page, "#tags");
            page.keyboard().type("by-keyboard");
            page.keyboard().press("Enter");
            assertThat(page.locator(".joinline")).hasText(Pattern.compile("fabric peer join --token \\S{100,}"));
            assertThat(BrowserTestActions.button(page, "Copy")).isFocused();
            page.keyboard().press("Tab");
            page.keyboard().press("Enter");
            assertThat(page.locator(".joinline")).hasCount(0);

            page.keyboard().press("Shift+Tab");
            tabTo(page, "nav a[href='#mesh']");
            page.keyboard().press("Enter");
            assertThat(page.locator("svg.mesh")).isVisible();
            tabTo(page, "svg.mesh [role=button]");
            page.keyboard().press("ArrowRight");
            page.keyboard().press("Enter");
            assertThat(page.locator("svg.mesh [aria-pressed=true]")).isFocused();
            page.keyboard().press("Escape");
            assertThat(page.locator("svg.mesh [aria-pressed=true]")).hasCount(0);
            assertTrue(page.locator("svg.mesh [role=button]").count() >= 4);
            assertEquals(List.of(), browser.consoleErrors());
        }
    }
}
