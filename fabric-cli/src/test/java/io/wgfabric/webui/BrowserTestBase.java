package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Gives each test a manager and a page on which an admin is signed in. A console error fails the test. */
@Timeout(300)
@Tag("ui")
abstract class BrowserTestBase {
    final HeadlessBrowser browser = new HeadlessBrowser();
    BrowserTestCluster fabric;
    Page page;

    @BeforeEach
    void signIn(@TempDir Path root) throws IOException {
        PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
        fabric = new BrowserTestCluster(root, 1);
        page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
    }

    @AfterEach
    void stop() {
        List<String> errors = browser.consoleErrors();
        browser.close();
        fabric.close();
        assertEquals(List.of(), errors, "unexpected errors in the browser console");
    }

    NodeId join(String name) throws IOException {
        return fabric.nodes.join(name, fabric.createToken(1));
    }

    /** Sends a request as the admin. */
    JsonNode call(String method, String path, @Nullable Object body) throws IOException {
        return ManagerApiClientFactory.forOperator(fabric.adminFile()).call(method, path, body, JsonNode.class);
    }

    /** Joins a node that belongs to a local user in the group {@code staff}. */
    NodeId joinAs(String owner, String name) throws IOException {
        var request = CreateTokenRequest.builder().owner(owner).groups("staff").build();
        return fabric.nodes.join(
                name, call("POST", "/v1/tokens", request).path("token").asString());
    }

    /** Checks the page with axe-core, and saves a screenshot under this name. */
    void assertAccessible(String name) {
        var viewport = requireNonNull(page.viewportSize());
        var display = new HeadlessBrowser.DisplayProfile(viewport.width, viewport.height, false);
        assertEquals(List.of(), AccessibilityTest.inspect(page, display, name));
    }

    void confirm(String action) {
        BrowserTestActions.button(page.locator("#dialog"), action).click();
    }

    /** Waits until the elements that match a selector have exactly these texts, in this order. */
    void assertTexts(String selector, String... texts) {
        assertThat(page.locator(selector)).hasText(texts);
    }
}
