package io.wgfabric.javalin.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.wgfabric.api.Actor;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Topology;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.wire.ApiResponses;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.manager.server.ManagerClients;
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

/** Does the daily jobs of an operator at the page, each from the overview, and counts the clicks that the page gets. */
@Timeout(300)
@Tag("browser")
class DailyJobsTest {
    private static final String COUNT =
            "() => { window.clicks = 0; addEventListener('click', (event) => window.clicks += event.isTrusted, true); }";

    /** Finds the page and the tables that are wider than their room. */
    private static final String TOO_WIDE = """
            () => [document.documentElement, ...document.querySelectorAll(".scroll")]
              .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.ariaLabel ?? "the page").join()""";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private Fixture fabric;

    @SuppressWarnings("NullAway.Init")
    private Page page;

    private final Map<String, Object> clicks = new LinkedHashMap<>();

    private void job(String name, Executable steps) throws Throwable {
        Pages.go(page, "Overview");
        page.evaluate("() => { window.clicks = 0; }");
        steps.execute();
        clicks.put(name, page.evaluate("() => window.clicks"));
    }

    private void confirm(String action) {
        Pages.button(page.locator("#dialog"), action).click();
    }

    private FabricView state() {
        return fabric.managers.get(0).fabric().view();
    }

    @Test
    void eachTakesAtMostThreeClicks_andEveryViewFitsEveryScreen() throws Throwable {
        PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
        try (Browser browser = new Browser();
                Fixture started = new Fixture(root, 1)) {
            fabric = started;
            page = Pages.signIn(browser, Browser.Look.LIGHT, fabric.port(), fabric.admin());
            page.evaluate(COUNT);

            machines();
            network();
            cluster();

            System.out.println("clicks: " + clicks);
            assertEquals(
                    List.of(),
                    clicks.values().stream().filter(count -> (int) count > 3).toList(),
                    clicks.toString());
            assertEquals(List.of(), viewsThatDoNotFit());
            assertEquals(List.of(), browser.complaints());
        }
    }

    private void machines() throws Throwable {
        job("add a machine", () -> {
            Pages.button(page, "Add a machine").click();
            confirm("Get the line");
            String line = page.locator(".joinline").innerText();
            fabric.nodes.join("web-1", line.substring(line.lastIndexOf(' ') + 1));
            confirm("Done");
            assertThat(page.locator(".joinline")).hasCount(0);
        });
        job("add a device", () -> {
            Pages.button(page, "Add a device").click();
            page.getByLabel("Name", new Page.GetByLabelOptions().setExact(true)).fill("phone-1");
            Pages.button(page, "Add device").click();
            assertThat(page.locator("img.qr")).isVisible();
        });
        job("approve a node", () -> {
            CreateTokenRequest wish =
                    CreateTokenRequest.builder().needsApproval().build();
            fabric.nodes.join(
                    "gw-1",
                    fabric.managers
                            .get(0)
                            .tokens()
                            .issue(Actor.system("test"), new RequestId("waits"), wish)
                            .toCompletableFuture()
                            .join()
                            .text());
            Pages.button(page.locator(".trouble"), "Approve").click();
            confirm("Approve");
            assertThat(page.locator("main")).containsText("All managers and nodes are well");
        });
        job("rename and tag", () -> {
            Pages.go(page, "Nodes");
            Pages.button(Pages.row(page, "web-1"), "Edit").click();
            page.locator("#node-name").fill("a-web-server-with-a-rather-long-name-1");
            page.locator("#node-tags").fill("web, eu-central");
            confirm("Save");
            assertThat(Pages.row(page, "a-web-server")).containsText("eu-central");
        });
        job("quarantine a node", () -> {
            Pages.go(page, "Nodes");
            Pages.button(Pages.row(page, "phone-1"), "Quarantine").click();
            page.getByLabel("Reason").fill("lost");
            confirm("Quarantine");
            assertThat(Pages.row(page, "phone-1")).containsText("quarantined");
        });
        job("remove a node", () -> {
            Pages.button(page.locator(".trouble"), "Remove").click();
            confirm("Remove");
            page.waitForCondition(() -> state().node(new NodeName("phone-1")).isEmpty());
        });
    }

    private void network() throws Throwable {
        job("approve a route", () -> {
            NodeId router = state().node(new NodeName("gw-1")).orElseThrow().id();
            fabric.submit(new InternalCommand.OfferRoutes(router, List.of(Prefix.parse("192.168.7.0/24"))));
            Pages.go(page, "Routes");
            Locator route = Pages.row(page, "192.168.7.0/24");
            Pages.button(route, "Approve").click();
            confirm("Approve");
            assertThat(route).containsText("approved");
        });
        job("add a name", () -> {
            Pages.go(page, "Names");
            page.locator("#name").fill("printer");
            page.locator("#target").fill("192.168.7.9");
            Pages.button(page, "Add name").click();
            assertThat(Pages.row(page, "printer")).containsText("192.168.7.9");
        });
        job("set the policy", () -> {
            Pages.go(page, "Access");
            page.getByLabel("A policy in JSON").fill("{\"rules\":[{\"from\":[\"tag:web\"],\"to\":[\"*\"]}]}");
            Pages.button(page, "Set").click();
            confirm("Set");
            assertThat(Pages.row(page, "tag:web")).isVisible();
        });
    }

    private void cluster() throws Throwable {
        job("change the topology", () -> {
            Pages.go(page, "Settings");
            Pages.button(page, "Change the mesh").click();
            page.getByLabel("Topology").selectOption("hub");
            confirm("Save");
            page.waitForCondition(
                    () -> state().cluster().orElseThrow().meshSettings().topology() == Topology.HUB);
        });
        job("add an operator", () -> {
            Pages.go(page, "Operators");
            page.locator("#name").fill("alice");
            Download file = page.waitForDownload(Pages.button(page, "Add operator")::click);
            assertEquals(
                    "alice",
                    ManagerClients.forOperator(file.path())
                            .call("GET", "/v1/session", null, ApiResponses.SessionInfo.class)
                            .name());
        });
        job("back up", () -> {
            Pages.go(page, "Settings");
            Download file = page.waitForDownload(Pages.button(page, "Download a backup")::click);
            assertTrue(Files.size(file.path()) > 1_000);
        });
    }

    private List<String> viewsThatDoNotFit() {
        List<String> found = new ArrayList<>();
        for (String view : Pages.VIEWS) {
            Pages.go(page, view);
            for (int width : new int[] {2560, 1360, 1030, 768, 360}) {
                page.setViewportSize(width, 900);
                Object wide = page.evaluate(TOO_WIDE);
                if (!wide.equals("")) {
                    found.add(view + " at " + width + ": " + wide);
                }
            }
        }
        return found;
    }
}
