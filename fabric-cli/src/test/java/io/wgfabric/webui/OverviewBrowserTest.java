package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that the web UI shows what needs attention, and offers only actions that the manager accepts. */
class OverviewBrowserTest extends BrowserTestBase {
    @Test
    void showsFailingPolicyTestAndTheChangeThatCausedIt() throws Exception {
        NodeId laptop = joinAs("alice", "laptop");
        fabric.tag(join("db-1"), "db");
        fabric.tag(join("web-1"), "web");
        fabric.setPolicy(
                "{'rules':[{'from':['tag:web'],'to':['tag:db']}],'tests':[{'from':'user:alice','to':'tag:db','deny':['tcp/5432']}]}");
        assertThat(page.locator(".changes li").first()).containsText("set-policy");
        assertThat(page.getByText("Nothing needs attention")).isVisible();

        fabric.tag(laptop, "web");

        String failure =
                call("GET", "/v1/status", null).at("/policy/failedTests/0").asString();
        assertThat(page.locator(".issues li.grave")).containsText(failure);
        assertTexts("#alarm, .issues h2", "1 issue needs attention", "1 issue needs attention");
        assertThat(page.locator(".changes li").first()).containsText("tag-node laptop");
        assertAccessible("overview with a failing test");
    }

    @Test
    void routeIsApprovedOnTheOverview() throws Exception {
        fabric.submit(new AdvertiseRoutes(join("gw-1"), List.of(Prefix.parse("192.168.7.0/24"))));

        button(page.getByLabel("1 route awaiting approval"), "Approve").click();
        confirm("Approve");

        assertThat(page.getByText("awaiting approval")).hasCount(0);
    }

    @Test
    void routeThatATagApprovesCannotBeWithdrawn() throws Exception {
        NodeId router = join("gw-1");
        fabric.tag(router, "office");
        call("POST", "/v1/tag-routes", Map.of("tag", "office", "routes", List.of("192.168.7.0/24")));
        fabric.submit(new AdvertiseRoutes(router, List.of(Prefix.parse("192.168.7.0/24"))));

        page.locator("nav a[href*='routes']").click();

        assertThat(page.getByLabel("Subnet routes")).containsText("by tag:office");
        assertThat(button(page, "Withdraw")).hasCount(0);
        assertThat(page.getByLabel("Routes that are approved in advance")).containsText("192.168.7.0/24");
    }

    @Test
    void servicesAppearWithTheirNodes() throws Exception {
        fabric.tag(join("orders-1"), "orders");
        call("PUT", "/v1/services/orders", Map.of("tag", "orders"));
        assertThat(row(page, "orders")).containsText("none");
        BrowserTestActions.openNode(page, "orders-1");
        assertThat(page.locator("main")).containsText("orders (not a healthy replica)");

        fabric.nodes.announce("orders-1", "orders");

        assertThat(page.locator("main")).not().containsText("not a healthy replica");
        page.locator("main a[href*='service=orders']").click();
        assertTexts("tbody th a", "orders-1");
        assertTexts("tbody .tags span", "orders", "service:orders");
    }

    @Test
    void offersNoActionThatTheManagerWouldRefuse() throws Exception {
        call("POST", "/v1/devices", Map.of("name", "phone"));
        call("POST", "/v1/ipam/reservations", Map.of("name", "db-2", "address", "100.64.0.50"));
        fabric.nodes.join(
                "waiting",
                call("POST", "/v1/tokens", Map.of("role", "peer", "needsApproval", true))
                        .path("token")
                        .asString());

        navigate(page, "Nodes");
        assertEquals(List.of("Edit", "Rotate"), actionsOf("m1"));
        assertEquals(List.of("Approve", "Remove"), actionsOf("waiting"));
        navigate(page, "Addresses");
        assertThat(row(page, "The gateways")).isVisible();
        assertTexts("main td[data-label=Actions] button", "Remove reservation");
        navigate(page, "Devices");
        assertThat(page.getByLabel("Route all traffic")).isHidden();
        for (String view : List.of("Routes", "Operators")) {
            navigate(page, view);
            assertThat(page.locator("main td[data-label=Actions] button")).hasCount(0);
        }
    }

    private List<String> actionsOf(String node) {
        return page.getByLabel("Actions for " + node).locator("button").all().stream()
                .map(button -> button.getAttribute("title"))
                .toList();
    }
}
