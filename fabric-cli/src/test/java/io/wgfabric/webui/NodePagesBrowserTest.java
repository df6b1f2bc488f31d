package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the node list, the page of a node and the list of node pairs. */
class NodePagesBrowserTest extends BrowserTestBase {
    @Test
    void nodePageFollowsNodeUntilAfterItsRemoval() throws Exception {
        NodeId id = join("gw-1");
        Node node = fabric.view().node(id).orElseThrow();
        fabric.submit(new AdvertiseRoutes(id, List.of(Prefix.parse("192.168.7.0/24"))));
        fabric.submit(new UpdateNode(id, new NodeEndpoints(List.of(Address.parse("2001:db8::7")), 4000, 4001), null));
        page.evaluate("() => location.assign('#nodes/gw-1')");

        for (Object value :
                List.of(node.addresses().get(1), node.keys().main(), "[2001:db8::7]:4000", "gw-1.fabric.internal")) {
            button(page, "Copy " + value).click();
            page.waitForCondition(() -> value.toString().equals(page.evaluate("() => navigator.clipboard.readText()")));
        }
        assertThat(row(page, "direct")).containsText("m1");
        button(page, "Approve").click();
        confirm("Approve");
        assertThat(page.locator(".status.approved")).isVisible();

        button(page, "Edit").click();
        page.locator("#node-name").fill("gw-2");
        page.locator("#node-tags").fill("berlin");
        confirm("Save");
        assertTexts("h1, .tags", "gw-2", "berlin");

        fabric.nodes.stopHeartbeats("gw-1");
        button(page, "Remove").click();
        confirm("Remove");
        assertTexts(".title .status", "removed");
        assertThat(page.locator(".title button")).hasCount(0);
        assertThat(page.locator(".audit tbody th")).containsText(new String[] {
            "remove-node", "tag-node", "rename-node", "approve-routes", "update-node", "advertise-routes", "join-node"
        });

        page.evaluate("() => location.assign('#nodes/unknown')");
        assertTexts(".empty", "There is no node “unknown”.");
        browser.discardErrorsWithStatus(404);
    }

    @Test
    void bulkActionsApplyOnlyToSelectedNodesThatMatchTheFilters() throws Exception {
        NodeId failing = joinAs("alice", "alice-laptop");
        joinAs("alice", "desktop");
        joinAs("bob", "bob-laptop");
        navigate(page, "Nodes");
        page.locator("#select-all").check();
        button(page, "Tag 3 nodes").click();
        page.locator("#added").fill("office");
        confirm("Tag");
        assertTexts("tbody .tags span", "office", "office", "office");

        page.locator("#os").selectOption("macOS");
        page.reload();
        assertTexts("tbody th a", "alice-laptop", "bob-laptop");
        page.locator("#select-all").check();
        page.locator("#os").selectOption("");
        page.getByLabel("Select desktop").check();
        assertAccessible("selected nodes");
        page.locator("#owner").selectOption("alice");
        page.route(
                "**/v1/nodes/" + failing,
                route ->
                        route.fulfill(new Route.FulfillOptions().setStatus(503).setBody("{\"detail\":\"no quorum\"}")));
        button(page, "Remove 2 nodes").click();
        confirm("Remove");
        assertTexts("#dialog tbody tr > *", "alice-laptop", "no quorum");
        confirm("Close");
        page.locator("#owner").selectOption("");
        assertTexts("main tbody th a", "alice-laptop", "bob-laptop", "m1");
        assertTexts("tbody th:has(:checked) a", "alice-laptop");
        browser.discardErrorsWithStatus(503);
    }

    @Test
    void accessFollowsTemporaryTag() throws Exception {
        joinAs("alice", "laptop");
        fabric.tag(join("db-1"), "db");
        assertThat(page.locator("main")).containsText("Every node can reach every other node");
        fabric.setPolicy("{'rules':[{'from':['tag:oncall'],'to':['tag:db'],'ports':['tcp/5432']},"
                + "{'from':['tag:db'],'to':['user:alice']}]}");
        assertThat(row(page, "tag:oncall")).containsText("tcp/5432");
        BrowserTestActions.openNode(page, "laptop");
        assertTexts("[aria-label='Who can reach this node'] td", "tag:db", "All", "db-1");

        button(page, "Grant a tag").click();
        page.locator("#tag").fill("oncall");
        page.locator("#duration").fill("2");
        page.locator("#reason").fill("incident 7");
        confirm("Grant");
        assertTexts("[aria-label='What this node can reach'] td", "tag:db", "tcp/5432", "db-1");
        assertTexts("td:is([data-label=Expires], [data-label=Reason])", "in 2 h", "incident 7");
        assertAccessible("node access");

        button(page, "Revoke").click();
        confirm("Revoke");
        assertThat(page.locator("main")).containsText("No rule allows connections from this node.");
    }

    @Test
    void sortOrderAndFocusSurviveUpdates() throws Exception {
        join("web-10");
        join("web-2");
        navigate(page, "Nodes");

        button(page, "Addresses").click();
        assertTexts("tbody th", "m1", "web-10", "web-2");
        button(page, "Name").dblclick();
        join("web-3");

        assertTexts("tbody th", "web-10", "web-3", "web-2", "m1");
        assertTexts("[aria-sort=descending] :focus", "Name");
    }

    @Test
    void paginatesSortsAndSearchesTenThousandNodes() {
        openLargeNodeList(new AtomicInteger());
        Locator names = page.locator("tbody th");
        assertThat(names).hasCount(150);

        button(page, "Next").click();
        assertThat(names.first()).hasText("p150");
        page.locator("#filter").fill("p1");
        assertTexts(".pagination > span", "Rows 1–150 of 1111");
        page.locator("#filter").fill("");
        button(page, "Name").dblclick();
        assertThat(names.first()).hasText("p9999");
    }

    @Test
    void changeUpdatesBadgeWithoutReloadingLargeNodeList() throws Exception {
        NodeId id = join("web-1");
        AtomicInteger downloads = new AtomicInteger();
        openLargeNodeList(downloads);
        assertThat(page.locator("#state")).containsText("Updates about every");
        assertThat(page.locator("#alarm")).isEmpty();

        fabric.submit(new QuarantineNode(id, "lost"));

        assertTexts("#alarm", "1 issue needs attention");
        assertEquals(1, downloads.get());
    }

    /** Opens a list of 10,000 stub nodes, each padded to the size of a real one. */
    private void openLargeNodeList(AtomicInteger downloads) {
        String body = IntStream.range(0, 10_000)
                .mapToObj(number -> """
                        {"id":"%s","name":"p%d","status":"online","role":"peer","addresses":[],"tags":[],"padding":"%s"}
                        """.formatted(NodeId.of(number), number, "x".repeat(900)))
                .collect(Collectors.joining(",", "{\"items\":[", "]}"));
        // The overview would also request the list.
        navigate(page, "Tokens");
        page.route(url -> url.endsWith("/v1/nodes"), route -> {
            downloads.incrementAndGet();
            route.fulfill(new Route.FulfillOptions()
                    .setContentType("application/json")
                    .setBody(body));
        });
        navigate(page, "Nodes");
    }

    @Test
    void meshOmitsPairsThatThePolicyHides() throws Exception {
        join("web-1");
        join("web-2");
        navigate(page, "Mesh");
        assertThat(row(page, "web-1 – web-2")).isVisible();

        fabric.setPolicy("{'rules':[]}");

        assertThat(row(page, "web-1 – web-2")).hasCount(0);
        assertThat(row(page, "m1 – web-1")).isVisible();
    }

    @Test
    void sortsAddressesAndSizesNumericallyOnPhone() {
        for (String pool : List.of("fd00:10::/64", "10.10.0.0/24", "fd00:a::/120", "10.9.0.0/16")) {
            fabric.submit(new AddPool(Prefix.parse(pool)));
        }
        page.setViewportSize(390, 844);
        navigate(page, "Addresses");
        assertThat(page.locator("nav")).isHidden();
        Locator pools = page.getByLabel("Address pools").locator("tbody th");

        button(page, "Pool").click();
        assertThat(pools).containsText(new String[] {"10.9.0.0", "10.10.0.0", "fd00:a::", "fd00:10::"});
        button(page, "Size").click();
        assertThat(pools).containsText(new String[] {"fd00:a::", "10.9.0.0", "fd00:10::"});
    }

    @Test
    void nodeJoinsATenantAndKeepsItWhenRenamed() throws Exception {
        fabric.setPolicy("{'rules':[]}");
        fabric.submit(new CreateTenant("acme"));
        navigate(page, "Tokens");
        page.getByLabel("Tenant (optional)").fill("acme");
        button(page, "Create token").click();
        String command = page.locator(".joinline").innerText();
        assertThat(row(page, "peer of tenant acme")).isVisible();
        fabric.nodes.join("box", command.substring(command.lastIndexOf(' ') + 1));
        page.evaluate("() => location.assign('#nodes/box.acme')");

        button(page, "Edit").click();
        assertThat(page.locator("#node-name")).hasValue("box");
        page.locator("#node-name").fill("camera");
        confirm("Save");

        assertTexts("h1", "camera.acme");
        page.locator("main a[href*='tenant=acme']").click();
        assertTexts("main tbody th a", "camera.acme");
        assertTexts("main tbody .tags", "tenant:acme");
    }
}
