package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import org.junit.jupiter.api.Test;

/** Tests the audit log and metrics pages. */
class MonitoringBrowserTest extends BrowserTestBase {
    @Test
    void auditFiltersSearchBeyondTheLoadedPageAndSurviveReload() throws Exception {
        NodeId node = join("web-1");
        for (int number = 1; number <= 60; number++) {
            fabric.tag(node, "build-" + number);
        }
        navigate(page, "Audit log");
        assertThat(row(page, "join-node")).hasCount(0);

        page.getByLabel("Action").selectOption("tag-node");
        assertTexts("caption", "60 entries, newest first");
        button(page, "Older").click();
        assertThat(page.locator("tbody tr")).hasCount(10);
        assertThat(button(page, "Older")).isDisabled();

        page.getByLabel("Action").selectOption("join-node");
        page.getByLabel("Subject").fill("web-1");
        page.reload();
        assertTexts("tbody th", "join-node");

        page.getByLabel("Until (UTC)").fill("2020-01-01T00:00");
        assertTexts(".empty", "No entries match these filters.");
        button(page, "Clear filters").click();
        assertThat(page.locator("tbody tr")).hasCount(50);
    }

    @Test
    void chartsShowWhatHappenedBeforeThePageWasOpened() throws Exception {
        fabric.rotateKeys(join("web-1"));
        fabric.submit(new RemoveNode(join("web-2"), "retired"));

        navigate(page, "Metrics");

        Locator churn = page.getByLabel("Joins and departures: 2 joins, 1 departure");
        assertThat(churn.locator("rect.suspect")).isVisible();
        assertThat(page.getByLabel("mean of 1 rotation").locator("rect.accent")).isVisible();
        page.getByLabel("Node availability: 2 of 2 online").press("ArrowLeft");
        assertThat(page.locator(".legend").first()).containsText("Online: 2");
        assertTrue(page.waitForResponse(
                        "**/history?minutes=1440",
                        () -> page.getByLabel("Time range").selectOption("Last 24 hours"))
                .ok());
    }
}
