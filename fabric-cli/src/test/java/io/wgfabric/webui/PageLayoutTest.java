package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.heading;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Opens every page of a realistic cluster at the widths of a laptop and a phone, checks its layout, and saves a
 * screenshot in {@code target/screenshots/pages}.
 */
@Timeout(900)
class PageLayoutTest extends BrowserTestBase {
    private static final Path SCREENSHOTS = Path.of("target", "screenshots", "pages");
    private static final int AUDIT_ENTRIES = 25;

    /** The most pixels that {@link #AUDIT_ENTRIES} may take, by the width of the window. */
    private static final Map<Integer, Integer> MAX_AUDIT_HEIGHTS = Map.of(1280, 1000, 390, 2200);

    /** What users must not read: a setting, an operator's command, or an internal state. */
    private static final Pattern OPERATOR_TERMS = Pattern.compile(
            "signIn\\.|fabric (?!peer (join|login))[a-z]|suspect|quarantine|heartbeat|gateway|cluster|token");

    /** Lists what overflows, and the words that span two lines. A line may end after a hyphen, and inside a key or URL. */
    private static final String LAYOUT_SCRIPT = """
        () => {
          const faults = [document.documentElement, ...document.querySelectorAll("main :is(.scroll, .card, .wide td)")]
            .filter((each) => each.scrollWidth > each.clientWidth + 1).map((each) => `overflow in ${each.innerText.slice(0, 40)}`);
          const walker = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
          while (walker.nextNode()) {
            for (const { 0: word, index } of walker.currentNode.data.matchAll(/[^\\s-]+/g)) {
              const range = new Range();
              range.setStart(walker.currentNode, index);
              range.setEnd(walker.currentNode, index + word.length);
              if (word.length < 32 && new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) {
                faults.push(`broken word ${word}`);
              }
            }
          }
          return faults;
        }""";

    private final List<String> faults = new ArrayList<>();

    private void inspect(String name) {
        for (int width : List.of(390, 1280)) {
            page.setViewportSize(width, 800);
            // A chart is redrawn in the frame after a resize.
            page.evaluate(
                    "() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))");
            String file = name.toLowerCase(Locale.ROOT).replace(' ', '-') + "-" + width + ".png";
            page.screenshot(new Page.ScreenshotOptions().setFullPage(true).setPath(SCREENSHOTS.resolve(file)));
            ((List<?>) requireNonNull(page.evaluate(LAYOUT_SCRIPT))).forEach(fault -> faults.add(file + ": " + fault));
        }
    }

    private void inspectAsUser(String name) {
        inspect("user " + name);
        OPERATOR_TERMS
                .matcher(page.locator("body").innerText())
                .results()
                .forEach(term -> faults.add(name + " says " + term.group()));
    }

    private void addDevice(String platform, String name) {
        button(page, platform).click();
        page.locator("#name").fill(name);
        inspectAsUser("add " + platform);
        button(page, "Add device").click();
        assertThat(button(page, "Download")).isVisible();
        inspectAsUser("added " + platform);
        button(page, "Done").click();
    }

    @Test
    void everyPageFitsALaptopAndAPhone() throws Exception {
        Page admin = page;
        try (var provider = new BrowserIdentityProvider(fabric, 5)) {
            page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
            provider.serve(page);
            provider.user = "alice.lindqvist@example.com";
            inspect("sign-in");
            inspectUserPages(provider);

            page = admin;
            addServers();
            addPolicyAndTraffic();
            page.reload();
            for (String view : BrowserTestActions.VIEWS) {
                navigate(page, view);
                inspect(view);
            }
            for (String node : List.of("orders-api-1", "alice-thinkpad", "alices-iphone")) {
                BrowserTestActions.openNode(page, node);
                inspect("node " + node);
            }
            navigate(page, "Users");
            row(page, provider.user).getByText(provider.user).click();
            assertThat(page.getByText("Owned and created")).isVisible();
            inspect("user");
            measureAuditLog();
        }
        assertEquals(List.of(), faults);
    }

    private void inspectUserPages(BrowserIdentityProvider provider) throws IOException {
        JsonNode signIn = call("POST", "/v1/join/sign-in", Map.of("name", "alice-thinkpad", "os", "Ubuntu 24.04"));
        page.navigate(signIn.path("link").asString());
        assertThat(heading(page, "Approve a device")).isVisible();
        inspectAsUser("sign-in");

        provider.group = "guests";
        button(page, "Sign in").click();
        assertThat(page.locator("main [role=alert]")).containsText("not allowed");
        browser.discardErrorsWithStatus(403);
        inspectAsUser("refused");

        provider.group = "staff";
        button(page, "Sign in").click();
        assertThat(button(page, "Approve")).isVisible();
        inspectAsUser("approval");
        button(page, "Approve").click();
        assertThat(heading(page, "My devices")).isVisible();
        JsonNode result = call("POST", "/v1/join/sign-in/result", Map.of("secret", signIn.path("secret")));
        fabric.nodes.join("alice-thinkpad", result.path("token").asString());
        addDevice("iPhone or iPad", "Alice’s iPhone");
        addDevice("Windows", "Alice’s Surface Pro");
        assertThat(page.locator("tbody tr")).hasCount(3);
        button(page, "Linux").click();
        inspectAsUser("my devices");

        page.navigate("about:blank");
        page.navigate("https://127.0.0.1:" + fabric.port() + "/ui/#join="
                + call("POST", "/v1/tokens", Map.of("role", "device"))
                        .path("token")
                        .asString());
        button(page, "macOS").click();
        inspectAsUser("invitation");
    }

    private void addServers() throws IOException {
        for (String name : List.of("orders-api-1", "orders-api-2")) {
            fabric.tag(join(name), "orders", "eu-central");
            fabric.nodes.announce(name, "orders");
        }
        fabric.tag(join("postgres-primary"), "db");
        NodeId router = join("berlin-office-router");
        fabric.submit(new AdvertiseRoutes(router, List.of(Prefix.parse("192.168.178.0/24"))));
        fabric.submit(new QuarantineNode(joinAs("bob", "bob-laptop"), "reported stolen, ticket 4711"));
        fabric.nodes.join(
                "ci-runner-17",
                call(
                                "POST",
                                "/v1/tokens",
                                Map.of("role", "peer", "needsApproval", true, "description", "CI runners in Frankfurt"))
                        .path("token")
                        .asString());
        call("PUT", "/v1/services/orders", Map.of("tag", "orders"));
        call("POST", "/v1/dns/records", Map.of("name", "printer", "target", "192.168.178.20"));
        call("POST", "/v1/ipam/reservations", Map.of("name", "postgres-standby", "address", "100.64.0.50"));
        fabric.submit(new RemoveNode(join("legacy-wiki"), "retired"));
    }

    private void addPolicyAndTraffic() throws IOException {
        fabric.setPolicy("{'rules':[{'name':'orders-to-db','from':['tag:orders'],'to':['tag:db'],'ports':['tcp/5432']},"
                + "{'name':'staff-to-orders','from':['group:staff'],'to':['tag:orders'],'ports':['tcp/443','tcp/8443']}],"
                + "'tests':[{'from':'group:staff','to':'tag:db','deny':['tcp/5432']}]}");
        fabric.submit(new CreateTenant("acme"));
        fabric.nodes.join(
                "warehouse-scanner",
                call("POST", "/v1/tokens", Map.of("role", "peer", "tenant", "acme"))
                        .path("token")
                        .asString());
        call("PUT", "/v1/mesh", Map.of("topology", "mesh", "flowLogs", true));
        fabric.flows.report("orders-api-1", "postgres-primary", 5432, true);
        fabric.flows.report("orders-api-2", "postgres-primary", 5432, true);
        fabric.flows.report("alice-thinkpad", "orders-api-1", 8443, true);
        fabric.flows.report("alice-thinkpad", "postgres-primary", 5432, false);
        fabric.tag(fabric.nodeId("alice-thinkpad"), "orders");
    }

    private void measureAuditLog() {
        navigate(page, "Audit log");
        MAX_AUDIT_HEIGHTS.forEach((width, limit) -> {
            page.setViewportSize(width, 800);
            Locator rows = page.locator("tbody tr");
            double height = requireNonNull(rows.nth(AUDIT_ENTRIES).boundingBox()).y
                    - requireNonNull(rows.first().boundingBox()).y;
            String measured =
                    AUDIT_ENTRIES + " audit entries take " + Math.round(height) + " pixels at a width of " + width;
            System.out.println(measured);
            if (height > limit) {
                faults.add(measured);
            }
        });
    }
}
