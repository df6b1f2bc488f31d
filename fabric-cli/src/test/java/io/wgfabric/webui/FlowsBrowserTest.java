package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.openNode;
import static io.wgfabric.webui.BrowserTestActions.row;

import com.microsoft.playwright.Locator;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FlowsBrowserTest extends BrowserTestBase {
    private static final String SOURCES = "main tbody th a";

    @BeforeEach
    void recordFlows() throws IOException {
        fabric.tag(join("web-1"), "web");
        fabric.tag(join("db-1"), "db");
        joinAs("alice", "laptop");
        navigate(page, "Flows");
        assertThat(page.getByText("Flow logs are off")).isVisible();
        page.getByText("mesh settings").click();
        button(page, "Edit mesh settings").click();
        page.getByLabel("Flow logs").check();
        confirm("Save");
        assertThat(page.getByText("Changes saved")).isVisible();
        fabric.flows.report("web-1", "db-1", 5432, true);
        fabric.flows.report("laptop", "db-1", 5432, true);
        fabric.flows.report("laptop", "web-1", 22, false);
    }

    @Test
    void findsWhoReachedANode() {
        openNode(page, "db-1");
        assertThat(row(page, "tcp/5432")).hasCount(2);
        assertThat(row(page, "tcp/22")).hasCount(0);
        assertAccessible("node flows");
        page.getByText("View all flows to db-1").click();
        assertThat(page.locator("main caption")).hasText(new String[] {"2 flows"});
        assertThat(row(page, "laptop")).containsText("user:alice");

        page.locator("#from").fill("tag:web");
        button(page, "Search").click();
        assertTexts(SOURCES, "web-1");
        page.reload();
        assertTexts(SOURCES, "web-1");

        button(page, "Clear filters").click();
        assertThat(page.locator(SOURCES)).hasCount(3);
        assertAccessible("flow search");
        page.getByLabel("Verdict").selectOption("Denied");
        button(page, "Search").click();
        assertTexts("main td[data-label=Port]", "tcp/22");
        page.getByLabel("Until (UTC)").fill("2020-01-01T00:00");
        button(page, "Search").click();
        assertThat(page.getByText("No flows found")).isVisible();

        page.locator("#port").fill("ssh");
        button(page, "Search").click();
        assertThat(page.locator(".notice.grave")).containsText("invalid ports");
        navigate(page, "Overview");
        browser.discardErrorsWithStatus(400);
    }

    @Test
    void editorListsTheFlowsThatAPolicyWouldDeny() throws IOException {
        fabric.flows.reportOverflow("laptop", 900);
        navigate(page, "Access policy");
        Locator editor = page.getByLabel("Policy (YAML)");
        editor.fill("rules:\n  - {from: [tag:web, user:alice], to: [tag:db, tag:bd]}");
        button(page, "Test").click();
        assertThat(page.getByText("No node matches tag:bd.")).isVisible();
        assertThat(page.getByText("would deny none")).isVisible();

        editor.fill("rules:\n  - {from: [tag:web], to: [tag:db]}");
        assertThat(page.getByText("would deny none")).hasCount(0);
        button(page, "Test").click();
        assertTexts(SOURCES, "laptop");
        assertThat(page.getByText("lacks 900 connections")).isVisible();
        assertAccessible("policy preview");
        button(page, "Apply").click();
        assertThat(page.locator("#dialog tbody th")).containsText("laptop");
        assertAccessible("policy preview dialog");
        page.locator("#dialog tbody th a").click();
        assertThat(page.locator("#dialog")).isHidden();
    }
}
