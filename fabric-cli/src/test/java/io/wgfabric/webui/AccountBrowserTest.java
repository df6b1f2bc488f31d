package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.button;
import static io.wgfabric.webui.BrowserTestActions.heading;
import static io.wgfabric.webui.BrowserTestActions.navigate;
import static io.wgfabric.webui.BrowserTestActions.row;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Route;
import com.nimbusds.oauth2.sdk.util.MultivaluedMapUtils;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the pages on which a user without a role approves and manages their own nodes, at the width of a phone. */
class AccountBrowserTest extends BrowserTestBase {
    private FakeIdentityProvider provider;
    private String group = "staff";

    @BeforeEach
    void startProvider() throws IOException {
        provider = new FakeIdentityProvider(InstantSource.system());
        var nodes =
                new IdentityProvider.UserNodes(new TreeSet<>(List.of("staff")), 2, Duration.ofDays(30), false, true);
        fabric.submit(new SetIdentityProvider(new IdentityProvider(
                provider.issuer(),
                FakeIdentityProvider.CLIENT,
                List.of("openid"),
                "groups",
                Map.of("admins", OperatorRole.ADMIN),
                Duration.ofMinutes(10),
                Duration.ofDays(1),
                null,
                null,
                null,
                nodes)));
        page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.PHONE, fabric.port());
        page.route(url -> url.startsWith(provider.issuer()), this::authorize);
    }

    @AfterEach
    void stopProvider() {
        provider.close();
    }

    /** Stands in for the provider's sign-in page, and returns at once with a code for Alice. */
    private void authorize(Route route) {
        Map<String, String> query = MultivaluedMapUtils.toSingleValuedMap(
                URLUtils.parseParameters(URI.create(route.request().url()).getRawQuery()));
        provider.nextIdToken = assertDoesNotThrow(() -> provider.sign(
                provider.claims("1", "alice").claim("groups", List.of(group)).claim("nonce", query.get("nonce"))));
        route.fulfill(new Route.FulfillOptions()
                .setStatus(302)
                .setHeaders(Map.of("Location", query.get("redirect_uri") + "?code=c&state=" + query.get("state"))));
    }

    private void signInToAccount() {
        page.getByText("My devices").click();
        assertThat(heading(page, "My devices")).isVisible();
        button(page, "Sign in").click();
    }

    private Instant expiryOf(NodeId node) {
        NodeOwner owner =
                Objects.requireNonNull(fabric.view().node(node).orElseThrow().owner());
        return Objects.requireNonNull(owner.expires());
    }

    @Test
    void approvesRenewsAndRemovesLaptop() throws Exception {
        JsonNode signIn = call("POST", "/v1/join/sign-in", Map.of("name", "laptop", "os", "<b>macOS</b>"));
        page.navigate(signIn.path("link").asString());
        assertThat(heading(page, "Approve a device")).isVisible();
        button(page, "Sign in").click();
        assertTexts(
                "dd",
                "laptop",
                "<b>macOS</b>",
                "127.0.0.1",
                "alice",
                signIn.path("confirmationCode").asString());
        assertThat(page.locator(".notice")).containsText("that you started yourself");
        assertTrue(fabric.view().tokens().isEmpty(), "signing in must not approve the node");
        assertEquals(0, page.evaluate("() => sessionStorage.length"));
        assertAccessible("approval");

        button(page, "Approve").click();
        assertThat(page.locator(".notice")).containsText("laptop is approved");
        JsonNode result = call("POST", "/v1/join/sign-in/result", Map.of("secret", signIn.path("secret")));
        NodeId laptop = fabric.nodes.join("laptop", result.path("token").asString());
        assertThat(row(page, "macOS")).containsText("in 30 d");
        assertThat(page.locator(".joinline")).containsText("--login");
        assertAccessible("my devices");

        Instant expiry = expiryOf(laptop);
        button(page, "Renew").click();
        assertTexts("#messages", "laptop renewed");
        assertTrue(expiryOf(laptop).isAfter(expiry));

        button(page, "Remove").click();
        confirm("Remove");
        assertTexts(".empty", "You have no devices yet.");
    }

    @Test
    void addsPhonesUpToTheLimitAndOperatorSeesThemExpire() {
        signInToAccount();
        button(page, "Add a phone").click();
        for (String name : List.of("phone", "tablet")) {
            page.locator("#name").fill(name);
            button(page, "Add device").click();
            assertThat(page.getByAltText("Configuration for " + name)).isVisible();
            assertThat(row(page, name)).isVisible();
        }
        assertAccessible("add a phone");
        page.locator("#name").fill("third");
        int status = page.waitForResponse("**/device-tokens", button(page, "Add device")::click)
                .status();
        assertThat(page.locator("#messages.wrong")).containsText("alice");
        browser.discardErrorsWithStatus(status);
        button(page, "Sign out").click();
        assertThat(page.locator("img.qr")).hasCount(0);

        fabric.submit(new SetIdentityProvider(null));
        page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
        assertThat(page.locator(".issues")).containsText("phone has expired");
        assertTexts("#alarm, .issues h2", "2 issues need attention", "2 issues need attention");
        BrowserTestActions.openNode(page, "phone");
        assertThat(page.locator("main")).containsText("This node is expired");
        button(page, "Remove").click();
        assertThat(page.locator("#dialog")).containsText("does not revoke its enrollment link");
    }

    @Test
    void explainsRefusalAndReturnsToSignInWhenCredentialEnds() {
        group = "guests";
        signInToAccount();
        assertThat(page.locator("main [role=alert]")).containsText("group");
        browser.discardErrorsWithStatus(403);

        group = "staff";
        button(page, "Sign in").click();
        assertTexts(".empty", "You have no devices yet.");
        fabric.submit(new SetIdentityProvider(null));
        assertThat(button(page, "Sign in")).isVisible();
        browser.discardErrorsWithStatus(401);
    }

    @Test
    void operatorSignInStillOpensTheOverview() {
        group = "admins";
        button(page, "Sign in with 127.0.0.1").click();
        assertThat(heading(page, "Overview")).isVisible();
        navigate(page, "Operators");
        assertTexts(".properties dd", "staff", "2", "30 d");
    }
}
