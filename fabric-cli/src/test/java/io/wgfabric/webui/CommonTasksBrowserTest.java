package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.identity.SignInApi.SessionInfo;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Counts the clicks that common operator tasks take in the web UI. Each task starts from the overview page. */
@Timeout(300)
@Tag("ui")
class CommonTasksBrowserTest {
    private static final String CLICK_COUNTER_SCRIPT =
            "() => { window.clicks = 0; addEventListener('click', (event) => window.clicks += event.isTrusted, true); }";

    /** A script that lists the page elements that overflow horizontally. It checks the page itself and its tables. */
    private static final String OVERFLOW_SCRIPT = """
            () => [document.documentElement, ...document.querySelectorAll(".scroll")]
              .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.ariaLabel ?? "the page").join()""";

    @TempDir
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private BrowserTestCluster fabric;

    @SuppressWarnings("NullAway.Init")
    private Page page;

    private final Map<String, Object> clicks = new LinkedHashMap<>();

    private void runTask(String name, Executable steps) throws Throwable {
        BrowserTestActions.navigate(page, "Overview");
        page.evaluate("() => { window.clicks = 0; }");
        steps.execute();
        clicks.put(name, page.evaluate("() => window.clicks"));
    }

    private void confirm(String action) {
        BrowserTestActions.button(page.locator("#dialog"), action).click();
    }

    @Test
    void tasksTakeAtMostThreeClicksAndViewsFitAllWidths() throws Throwable {
        PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
        try (HeadlessBrowser browser = new HeadlessBrowser();
                BrowserTestCluster started = new BrowserTestCluster(root, 1)) {
            fabric = started;
            page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
            page.evaluate(CLICK_COUNTER_SCRIPT);

            runNodeTasks();
            runNetworkTasks();
            runClusterTasks();

            System.out.println("clicks: " + clicks);
            assertEquals(
                    List.of(),
                    clicks.values().stream().filter(count -> (int) count > 3).toList(),
                    clicks.toString());
            assertEquals(List.of(), overflowingViews());
            assertEquals(List.of(), browser.consoleErrors());
        }
    }

    private void runNodeTasks() throws Throwable {
        runTask("add a node", () -> {
            BrowserTestActions.button(page, "Add node").click();
            confirm("Generate command");
            String joinCommand = page.locator(".joinline").innerText();
            fabric.nodes.join("web-1", joinCommand.substring(joinCommand.lastIndexOf(' ') + 1));
            confirm("Done");
            assertThat(page.locator(".joinline")).hasCount(0);
        });
        runTask("add a device", () -> {
            BrowserTestActions.button(page, "Add device").click();
            page.getByLabel("Name", new Page.GetByLabelOptions().setExact(true)).fill("phone-1");
            BrowserTestActions.button(page, "Add device").click();
            assertThat(page.locator("img.qr")).isVisible();
        });
        runTask("approve a node", () -> {
            CreateTokenRequest request =
                    CreateTokenRequest.builder().needsApproval().build();
            var manager = fabric.managers.get(0);
            var issued = manager.tokens()
                    .issue(manager.fabric().call(Actor.system("test"), new RequestId("waits")), request);
            fabric.nodes.join("gw-1", issued.text());
            BrowserTestActions.button(page.locator(".issues"), "Approve").click();
            confirm("Approve");
            assertThat(page.locator("main")).containsText("Nothing needs attention");
        });
        runTask("rename and tag", () -> {
            BrowserTestActions.navigate(page, "Nodes");
            BrowserTestActions.button(BrowserTestActions.row(page, "web-1"), "Edit")
                    .click();
            page.locator("#node-name").fill("a-web-server-with-a-rather-long-name-1");
            page.locator("#node-tags").fill("web, eu-central");
            confirm("Save");
            assertThat(BrowserTestActions.row(page, "a-web-server")).containsText("eu-central");
        });
        runTask("quarantine a node", () -> {
            BrowserTestActions.navigate(page, "Nodes");
            BrowserTestActions.button(BrowserTestActions.row(page, "phone-1"), "Quarantine")
                    .click();
            page.getByLabel("Reason").fill("lost");
            confirm("Quarantine");
            assertThat(BrowserTestActions.row(page, "phone-1")).containsText("quarantined");
        });
        runTask("remove a node", () -> {
            BrowserTestActions.button(page.locator(".issues"), "Remove").click();
            confirm("Remove");
            page.waitForCondition(
                    () -> fabric.view().node(new NodeName("phone-1")).isEmpty());
        });
    }

    private void runNetworkTasks() throws Throwable {
        runTask("approve a route", () -> {
            NodeId router = fabric.nodeId("gw-1");
            fabric.submit(new AdvertiseRoutes(router, List.of(Prefix.parse("192.168.7.0/24"))));
            BrowserTestActions.navigate(page, "Routes");
            Locator route = BrowserTestActions.row(page, "192.168.7.0/24");
            BrowserTestActions.button(route, "Approve").click();
            confirm("Approve");
            assertThat(route).containsText("approved");
        });
        runTask("add a DNS record", () -> {
            BrowserTestActions.navigate(page, "DNS");
            page.locator("#name").fill("printer");
            page.locator("#target").fill("192.168.7.9");
            BrowserTestActions.button(page, "Add record").click();
            assertThat(BrowserTestActions.row(page, "printer")).containsText("192.168.7.9");
        });
        runTask("add a wildcard TXT record", () -> {
            BrowserTestActions.navigate(page, "DNS");
            page.locator("#name").fill("*.apps");
            page.locator("#type").selectOption("TXT");
            page.locator("#target").fill("staging");
            BrowserTestActions.button(page, "Add record").click();
            assertThat(BrowserTestActions.row(page, "*.apps")).containsText("\"staging\"");
        });
        runTask("set the policy", () -> {
            BrowserTestActions.navigate(page, "Access policy");
            page.getByLabel("Policy (YAML)").fill("rules: [{from: [tag:web], to: ['*']}]");
            BrowserTestActions.button(page, "Apply").click();
            confirm("Apply");
            assertThat(BrowserTestActions.row(page, "Version 1")).isVisible();
        });
    }

    private void runClusterTasks() throws Throwable {
        runTask("change the topology", () -> {
            BrowserTestActions.navigate(page, "Settings");
            BrowserTestActions.button(page, "Edit mesh settings").click();
            page.getByLabel("Topology").selectOption("hub");
            confirm("Save");
            page.waitForCondition(
                    () -> fabric.view().cluster().orElseThrow().meshSettings().topology() == Topology.HUB);
        });
        runTask("add an operator", () -> {
            BrowserTestActions.navigate(page, "Operators");
            page.locator("#name").fill("alice");
            Download file = page.waitForDownload(BrowserTestActions.button(page, "Add operator")::click);
            assertEquals(
                    "alice",
                    ManagerApiClientFactory.forOperator(file.path())
                            .call("GET", "/v1/session", null, SessionInfo.class)
                            .name());
        });
        runTask("back up", () -> {
            BrowserTestActions.navigate(page, "Settings");
            Download file = page.waitForDownload(BrowserTestActions.button(page, "Download backup")::click);
            assertTrue(Files.size(file.path()) > 1_000);
        });
    }

    private List<String> overflowingViews() {
        List<String> overflows = new ArrayList<>();
        for (String view : BrowserTestActions.VIEWS) {
            BrowserTestActions.navigate(page, view);
            overflows.addAll(overflows());
        }
        BrowserTestActions.openNode(page, "gw-1");
        overflows.addAll(overflows());
        return overflows;
    }

    private List<String> overflows() {
        List<String> overflows = new ArrayList<>();
        for (int width : new int[] {2560, 1360, 1240, 1100, 900, 768, 360}) {
            page.setViewportSize(width, 900);
            Object overflowing = page.evaluate(OVERFLOW_SCRIPT);
            if (!"".equals(overflowing)) {
                overflows.add(page.url() + " at " + width + ": " + overflowing);
            }
        }
        return overflows;
    }
}
