package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the pages that show who owns or has created the things that grant access. */
class UserPagesBrowserTest extends BrowserTestBase {
    @Test
    void removalFollowsThePlanThatItShows() throws Exception {
        NodeId laptop = joinAs("alice", "laptop");
        navigate(page, "Operators");
        page.locator("#name").fill("deploy");
        page.locator("#role").selectOption("operator");
        page.locator("#owner").fill("alice");
        page.locator("#days").fill("90");
        Path file = page.waitForDownload(button(page, "Add operator")::click).path();
        JsonNode token = ManagerApiClientFactory.forOperator(file)
                .call(
                        "POST",
                        "/v1/tokens",
                        Map.of("role", "peer", "uses", 5, "description", "databases"),
                        JsonNode.class);
        NodeId server = fabric.nodes.join("db-1", token.path("token").asString());
        assertThat(row(page, "deploy")).containsText("in 90 d");
        button(row(page, "deploy"), "Revoke").click();
        assertTexts("#dialog td[data-label=Type]", "Node", "Join token");
        assertAccessible("revoke operator");
        confirm("Cancel");

        navigate(page, "Users");
        row(page, "staff").getByText("alice").click();
        button(page, "Rename").click();
        page.locator("#name").fill("alice@example.com");
        confirm("Rename");
        assertTexts("h1", "alice@example.com");
        button(page, "Edit groups").click();
        page.locator("#groups").fill("sales");
        confirm("Save");
        assertTexts("dd .tags", "sales");
        assertAccessible("user");

        button(page, "Remove").click();
        assertTexts("#dialog tr:has-text('db-1') td", "Node", "Quarantined");
        page.locator("#keep").check();
        assertTexts("#dialog tr:has-text('db-1') td", "Node", "Kept");
        assertAccessible("remove user");
        confirm("Remove");
        assertTexts("main tbody th", "db-1");
        assertTrue(fabric.view().node(laptop).isEmpty());
        assertTrue(fabric.view().node(server).orElseThrow().isActive());

        button(page, "Restore").click();
        confirm("Restore");
        assertTexts(".title .status", "active");
    }

    @Test
    void tokensAndJoinRulesShowCreatorAndLastUse() throws Exception {
        var rule = new JoinRule(
                "runners",
                "https://ci.example.com",
                "fabric",
                Map.of("sub", "repo:acme/app"),
                new TreeSet<>(List.of("ci")),
                null,
                null);
        call("PUT", "/v1/join-rules", Map.of("rules", List.of(rule)));
        navigate(page, "Tokens");
        page.locator("#description").fill("web servers");
        button(page, "Create token").click();
        assertTexts("td[data-label='Last used']", "Never", "Never");
        assertThat(page.locator("td[data-label='Created by']")).containsText(new String[] {"admin", "admin"});
        assertThat(row(page, "runners")).containsText("sub = repo:acme/app");

        fabric.nodes.join("web-1", page.locator(".joinline").innerText().replaceFirst(".* ", ""));
        assertThat(row(page, "web servers").locator("[data-label='Last used'] time"))
                .isVisible();
        assertAccessible("join rules");
    }
}
