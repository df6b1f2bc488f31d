package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.devices.QrDecoder;
import io.wgfabric.manager.internal.oidc.SignInMessages.SignInLink;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the web UI in a real browser against real managers. */
@Timeout(300)
@Tag("ui")
class WebUiBrowserTest {
    private static final double TIMEOUT_MILLIS = 60_000;

    @TempDir
    private static Path root;

    private static BrowserTestCluster fabric;

    private HeadlessBrowser browser;

    @BeforeAll
    static void start() throws Exception {
        PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
        fabric = new BrowserTestCluster(root, 1);
        fabric.nodes.join("web-1", fabric.createToken(1));
        fabric.nodes.join("web-2", fabric.createToken(1));
    }

    @AfterAll
    static void stop() {
        fabric.close();
    }

    @BeforeEach
    void openBrowser() {
        browser = new HeadlessBrowser();
    }

    @AfterEach
    void closeBrowser() {
        List<String> errors = browser.consoleErrors();
        browser.close();
        assertEquals(List.of(), errors, "unexpected errors in the browser console");
    }

    private Page signInAsAdmin() {
        return BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric);
    }

    @Test
    void sessionSurvivesReloadUntilSignOut() {
        Page page = signInAsAdmin();
        assertThat(page.locator("#who")).containsText("(admin)");

        page.reload();
        assertThat(BrowserTestActions.heading(page, "Overview")).isVisible();
        BrowserTestActions.button(page, "Sign out").click();

        assertThat(BrowserTestActions.heading(page, "Sign in")).isVisible();
        assertThat(page.locator("#views")).isHidden();
        page.reload();
        assertThat(BrowserTestActions.heading(page, "Sign in")).isVisible();
        assertEquals(List.of(), page.context().cookies());
        // A poll that is in flight during the sign-out gets a 401.
        browser.discardErrorsWithStatus(401);
    }

    @Test
    void rejectsInvalidFileAndUnknownCredential() throws Exception {
        Page page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
        for (String invalid : List.of("", "[]", "{\"credential\":7}", "no JSON")) {
            page.getByLabel("operator.json").setInputFiles(Files.writeString(root.resolve("wrong.json"), invalid));
            BrowserTestActions.button(page, "Sign in").click();
            assertThat(page.locator("form [role=alert]")).hasText("not a valid operator credential file");
        }
        page.getByLabel("Or paste a credential").fill("wgfop.o-0000000000007." + "A".repeat(43));
        BrowserTestActions.button(page, "Sign in").click();

        assertThat(page.locator("form [role=alert]")).containsText("credential");
        assertThat(page.getByLabel("Or paste a credential")).hasValue("");
        browser.discardErrorsWithStatus(401);
        assertThat(BrowserTestActions.heading(page, "Sign in")).isVisible();
    }

    @Test
    void showsCopyableJoinCommandOnlyOnce() throws Exception {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Tokens");
        page.getByLabel("Maximum uses (0 = unlimited)").fill("1");
        page.getByLabel("Tags (comma-separated)").fill("blue, eu-1");
        BrowserTestActions.button(page, "Create token").click();
        Locator commandElement = page.locator(".joinline");
        assertThat(commandElement).hasText(Pattern.compile("fabric peer join --token \\S{100,}"));
        String joinCommand = commandElement.innerText();
        String secret = joinCommand.substring(joinCommand.lastIndexOf('.') + 1);

        BrowserTestActions.button(page, "Copy").click();
        assertThat(page.locator("#messages")).hasText("Copied to clipboard");
        assertEquals(joinCommand, page.evaluate("() => navigator.clipboard.readText()"));
        assertThat(BrowserTestActions.row(page, "blue, eu-1")).containsText("0 of 1");

        BrowserTestActions.navigate(page, "Nodes");
        BrowserTestActions.navigate(page, "Tokens");
        assertThat(BrowserTestActions.row(page, "blue, eu-1")).isVisible();
        assertFalse(page.content().contains(secret), "the page must no longer contain the token's secret");
        assertEquals(0, page.locator(".joinline").count());

        fabric.nodes.join("by-line-1", joinCommand.substring(joinCommand.lastIndexOf(' ') + 1));
        assertThat(BrowserTestActions.row(page, "blue, eu-1")).containsText("1 of 1");
    }

    @Test
    void revokedTokenShowsStateAndNoActions() {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Tokens");
        page.getByLabel("Tags (comma-separated)").fill("short-lived");
        BrowserTestActions.button(page, "Create token").click();
        assertThat(page.locator(".joinline")).isVisible();
        Locator row = BrowserTestActions.row(page, "short-lived");
        row.getByText("Revoke", new Locator.GetByTextOptions().setExact(true)).click();
        BrowserTestActions.button(page, "Cancel").click();
        assertThat(row).containsText("valid");

        row.getByText("Revoke", new Locator.GetByTextOptions().setExact(true)).click();
        page.locator("#dialog").getByRole(AriaRole.BUTTON).last().click();

        assertThat(row).containsText("revoked");
        assertThat(row.getByText("Revoke", new Locator.GetByTextOptions().setExact(true)))
                .hasCount(0);
    }

    @Test
    void quarantinesAndReleasesNode() {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Nodes");
        Locator row = BrowserTestActions.row(page, "web-1");
        assertThat(row).containsText("online");

        BrowserTestActions.button(row, "Quarantine").click();
        BrowserTestActions.button(page.locator("#dialog"), "Quarantine").click();
        assertThat(page.locator("#dialog")).isVisible();
        page.getByLabel("Reason").fill("lost <b>laptop</b>");
        BrowserTestActions.button(page.locator("#dialog"), "Quarantine").click();

        assertThat(row).containsText("quarantined");
        assertThat(row).containsText("lost <b>laptop</b>");
        assertEquals(0, page.locator("td b").count());
        BrowserTestActions.button(row, "Release").click();
        BrowserTestActions.button(page.locator("#dialog"), "Release").click();
        assertThat(row).containsText("online");
    }

    @Test
    void showsNodeChangesWithoutReload() throws Exception {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Nodes");
        assertThat(BrowserTestActions.row(page, "web-1")).isVisible();
        page.evaluate("() => { window.notReloaded = true; }");
        assertThat(BrowserTestActions.row(page, "live-1")).hasCount(0);

        fabric.nodes.join("live-1", fabric.createToken(1));

        assertThat(BrowserTestActions.row(page, "live-1")).containsText("online");
        fabric.nodes.stopHeartbeats("live-1");
        assertThat(BrowserTestActions.row(page, "live-1")).containsText("offline");
        assertEquals(true, page.evaluate("() => window.notReloaded"));
    }

    @Test
    void signInLinkWorksOnPhone() throws Exception {
        String link = ManagerApiClientFactory.forOperator(fabric.adminFile())
                .call("POST", "/v1/sign-in/links", null, SignInLink.class)
                .link();
        Page phone = browser.newPage(HeadlessBrowser.DisplayProfile.PHONE);

        phone.navigate(link);

        assertThat(phone.locator("#who")).containsText("admin (admin)");
        assertFalse(phone.url().contains("code"), phone.url());
    }

    @Test
    void showsManagerFailureWithoutReload() throws Exception {
        try (BrowserTestCluster threeManagers =
                new BrowserTestCluster(Files.createDirectory(root.resolve("three")), 3)) {
            Page page = BrowserTestActions.signInAsAdmin(browser, HeadlessBrowser.DisplayProfile.LIGHT, threeManagers);
            assertThat(BrowserTestActions.row(page, "m3").first()).containsText("follower");

            threeManagers.managers.get(2).close();

            assertThat(BrowserTestActions.row(page, "m3").first()).containsText("unreachable");
            assertThat(page.locator(".issues li.grave"))
                    .containsText("m3 is a manager that is not participating in Raft");
            assertThat(page.locator("#alarm")).hasText("1 issue needs attention");
        }
    }

    @Test
    void viewerSeesAllViewsButNoWriteActions() throws Exception {
        fabric.setPolicy("{'rules':[{'from':['*'],'to':['*']}]}");
        Page page = BrowserTestActions.signIn(
                browser,
                HeadlessBrowser.DisplayProfile.LIGHT,
                fabric.port(),
                fabric.createOperator(OperatorRole.VIEWER));
        assertThat(page.locator("#who")).containsText("(viewer)");
        for (String view : BrowserTestActions.VIEWS) {
            BrowserTestActions.navigate(page, view);
            assertReadOnly(page);
        }
        BrowserTestActions.openNode(page, "web-1");
        assertReadOnly(page);
    }

    private static void assertReadOnly(Page page) {
        List<String> buttons =
                page.locator("main button:visible:not(thead *, .copyable *)").allInnerTexts();
        assertTrue(
                List.of("Older", "Newer", "Clear filters", "Search", "Check access", "Test", "Copy")
                        .containsAll(buttons),
                page.url() + " shows buttons that a viewer may not use: " + buttons);
    }

    @Test
    void accessViewExplainsAndTestsPolicies() throws Exception {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Nodes");
        for (String name : List.of("web-1", "web-2")) {
            BrowserTestActions.button(BrowserTestActions.row(page, name), "Edit")
                    .click();
            page.locator("#node-approve").check();
            assertTrue(page.waitForResponse(
                            "**/approve",
                            () -> BrowserTestActions.button(page, "Save").click())
                    .ok());
        }
        fabric.setPolicy("{'rules':[{'from':['node:web-1'],'to':['node:web-2'],'ports':['tcp/5432']}],"
                + "'tests':[{'from':'node:web-1','to':'node:web-2','deny':['tcp/22']}]}");
        BrowserTestActions.navigate(page, "Access policy");

        page.getByLabel("From").fill("web-1");
        page.getByLabel("To", new Page.GetByLabelOptions().setExact(true)).fill("web-2");
        page.getByLabel("Port").fill("tcp/5432");
        BrowserTestActions.button(page, "Check access").click();
        Locator results = page.locator("main [role=status]");
        assertThat(results.nth(1)).containsText("Yes: rule 1 allows it");
        page.getByLabel("Port").fill("tcp/22");
        BrowserTestActions.button(page, "Check access").click();
        assertThat(results.nth(1)).containsText("No: no rule allows tcp/22 from web-1 to web-2");

        Locator draft = page.getByLabel("Policy (YAML)");
        String activePolicy = draft.inputValue();
        draft.fill(activePolicy.replace("tcp/5432", "tcp/22"));
        BrowserTestActions.button(page, "Test").click();
        assertThat(results.first()).containsText("Rejected: ");
        draft.fill("{\"rules\":[]}");
        BrowserTestActions.button(page, "Test").click();
        assertThat(results.first()).containsText("It would remove access for 1 of ");
    }

    @Test
    void meshViewShowsPathOfEachPair() throws Exception {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Mesh");
        Locator dot = page.locator("svg.mesh [role=button]").filter(new Locator.FilterOptions().setHasText("web-2"));
        dot.focus();
        dot.press("Enter");

        assertThat(page.getByRole(AriaRole.HEADING, new Page.GetByRoleOptions().setName("Pairs for web-2")))
                .isVisible();
        assertThat(page.getByLabel("Show pairs for").locator("option:checked")).hasText("web-2");
        Locator pair = BrowserTestActions.row(page, "web-2 – web-1");
        assertThat(pair).containsText("direct");
        assertThat(pair).containsText(Pattern.compile("\\d+ s ago"));
        assertThat(page.locator("svg.mesh [role=button]").filter(new Locator.FilterOptions().setHasText("web-2")))
                .isFocused();
        assertTrue(fabric.view().node(new NodeName("web-2")).isPresent());
    }

    /** Tests that the web UI fetches only the selected node's tunnels in a large mesh. Uses 1,000 stub nodes. */
    @Test
    void largeMeshFetchesOnlySelectedNodesPairs() {
        Page page = signInAsAdmin();
        List<String> requestedPaths = new CopyOnWriteArrayList<>();
        page.onRequest(request -> requestedPaths.add(URI.create(request.url()).getPath()));
        page.route(
                url -> url.endsWith("/v1/nodes"),
                route -> route.fulfill(listResponse(IntStream.range(0, 1_000)
                        .mapToObj(number ->
                                "{\"id\":\"%s\",\"name\":\"p%d\",\"status\":\"online\",\"role\":\"peer\",\"peers\":999}"
                                        .formatted(NodeId.of(number), number)))));
        page.route(
                url -> url.endsWith("/v1/nodes/" + NodeId.of(7) + "/tunnels"),
                route -> route.fulfill(listResponse(IntStream.range(0, 1_000)
                        .filter(number -> number != 7)
                        .mapToObj(number ->
                                "{\"node\":\"%s\",\"name\":\"p%d\",\"path\":\"%s\",\"via\":\"p1\",\"handshakeSeconds\":%d}"
                                        .formatted(
                                                NodeId.of(number),
                                                number,
                                                number == 8 ? "relayed" : number == 999 ? "unreachable" : "direct",
                                                30)))));

        BrowserTestActions.navigate(page, "Mesh");
        assertThat(page.locator(".picture")).containsText("Too many nodes to display (1000)");
        page.getByLabel("Show pairs for").selectOption("p7");

        Locator rows = page.getByRole(AriaRole.REGION).first().locator("tbody tr");
        assertThat(rows).hasCount(150);
        assertThat(rows.first()).containsText("p7 – p999unreachable");
        assertThat(rows.nth(1)).containsText("p7 – p8relayed via p1 (UDP)");
        assertThat(page.locator("caption").first()).containsText("999 pairs. Idle pairs are not listed.");
        assertFalse(requestedPaths.contains("/v1/mesh/tunnels"), requestedPaths.toString());
    }

    private static Route.FulfillOptions listResponse(Stream<String> items) {
        return new Route.FulfillOptions()
                .setContentType("application/json")
                .setBody("{\"items\":[" + items.collect(Collectors.joining(",")) + "],\"revision\":1}");
    }

    @Test
    void deviceTokenLinkEnrollsPhone() throws Exception {
        Page page = signInAsAdmin();
        BrowserTestActions.navigate(page, "Tokens");
        page.getByLabel("Role").selectOption("device");
        BrowserTestActions.button(page, "Create token").click();
        String link = scanQrCode(page);
        assertEquals(page.locator(".joinline").innerText(), link);

        Page phone = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
        phone.navigate("about:blank");
        phone.navigate(link);
        BrowserTestActions.button(phone, "Android").click();
        phone.getByLabel("Name").fill("Phone #1");
        BrowserTestActions.button(phone, "Add device").click();
        String file = scanQrCode(phone);
        Download download = phone.waitForDownload(BrowserTestActions.button(phone, "Download")::click);
        assertTrue(file.startsWith("[Interface]\nPrivateKey = "));
        assertEquals(file, Files.readString(download.path()));
        assertTrue(download.suggestedFilename().matches("phone-1-[0-9a-f]{3}\\.conf"));

        phone.navigate("about:blank");
        phone.navigate(link);
        assertThat(phone.locator("main")).containsText("was already used; ask your administrator for a new one.");
        assertThat(phone.locator("main button:visible")).hasCount(0);
        browser.discardErrorsWithStatus(403);

        BrowserTestActions.navigate(page, "Devices");
        page.getByLabel("Name").fill("laptop-1");
        page.getByLabel("IPv4 only").check();
        BrowserTestActions.button(page, "Add device").click();
        assertTrue(file.contains("::"));
        assertFalse(scanQrCode(page).contains("::"));
        assertThat(BrowserTestActions.row(page, "laptop-1")).containsText("m1");
        assertThat(BrowserTestActions.row(page, "phone-1")).containsText("offline");
        assertEquals(List.of(), HeadlessBrowser.accessibilityViolations(page));
        for (String device : List.of("phone-1", "laptop-1")) {
            fabric.submit(new RemoveNode(fabric.nodeId(device), "done"));
        }
    }

    private static String scanQrCode(Page page) throws Exception {
        return QrDecoder.decode(
                ImageIO.read(new ByteArrayInputStream(page.locator("img.qr").screenshot())));
    }
}
