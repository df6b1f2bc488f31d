package io.wgfabric.javalin.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.SignedJWT;
import io.wgfabric.agent.ControlException;
import io.wgfabric.javalin.cli.FabricCommand;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.OperatorFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Signs people in at a real Keycloak, in a real browser and in a terminal. Needs {@code -Pkeycloak}. */
@Timeout(600)
@Tag("keycloak")
class KeycloakSignInTest {
    private static final Duration RECHECK = Duration.ofSeconds(10);

    /** The time by which the page learns of a refusal later: it asks every three seconds, on a machine that is busy. */
    private static final Duration NOTICE = Duration.ofSeconds(6);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private static Path root;

    @SuppressWarnings("NullAway.Init")
    private static Fixture fabric;

    @SuppressWarnings("NullAway.Init")
    private static Keycloak keycloak;

    @BeforeAll
    static void start() throws IOException {
        PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
        System.setProperty("fabric.home", root.resolve("contexts").toString());
        fabric = new Fixture(root, 2);
        keycloak = new Keycloak(root, fabric.port());
        Path file = Files.writeString(
                root.resolve("fabric.yaml"),
                "signIn: {issuer: '%s', client: %s, roles: {network: admin, developers: viewer}, recheckSeconds: %d}"
                        .formatted(keycloak.issuer("staff"), Keycloak.CLIENT, RECHECK.toSeconds()));
        assertEquals(
                "+ sign-in\n1 change made.\n",
                run("apply", file.toString(), "--context", fabric.admin().toString()));
    }

    @AfterAll
    static void stop() {
        fabric.close();
        keycloak.close();
    }

    private static String run(String... arguments) {
        return run(new StringWriter(), arguments);
    }

    private static String run(StringWriter said, String... arguments) {
        PrintWriter out = new PrintWriter(said, true);
        FabricCommand.commandLine().setOut(out).setErr(out).execute(arguments);
        return said.toString();
    }

    private static void enterPassword(Page page, String user) {
        page.locator("#username").fill(user);
        page.locator("#password").fill(user);
        page.locator("#kc-login").click();
    }

    private static Page signIn(Browser browser, String user) {
        Page page = Pages.open(browser, Browser.Look.LIGHT, fabric.port());
        Pages.button(page, "Sign in with 127.0.0.1").click();
        enterPassword(page, user);
        return page;
    }

    /** Types the line of the sign-in page, and confirms it in a browser. */
    private static String signInTerminal(Browser browser, String user) {
        Page page = Pages.open(browser, Browser.Look.LIGHT, fabric.port());
        String[] line = page.locator(".joinline")
                .textContent()
                .replaceFirst("^fabric ", "")
                .split(" ", -1);
        StringWriter said = new StringWriter();
        CompletableFuture<String> login =
                CompletableFuture.supplyAsync(() -> run(said, line), task -> new Thread(task).start());
        await().until(() -> said.toString().endsWith("\n"));
        assertTrue(said.toString().startsWith("Open "), said.toString());
        page.navigate(said.toString().split(" ", -1)[1]);
        enterPassword(page, user);
        page.locator("button[name=accept], input[name=accept]").click();
        return login.join();
    }

    @Test
    void groupsGiveRoles_andAClosedAccountEndsItsSessions() throws Exception {
        try (Browser browser = new Browser()) {
            assertThat(signIn(browser, "carol").locator("form [role=alert]"))
                    .containsText("carol is in no group that has a role");
            Page page = signIn(browser, "alice");
            assertThat(page.locator("#who")).containsText("alice (admin)");
            String said = signInTerminal(browser, "alice");
            System.out.print(said);
            assertTrue(said.endsWith("Signed in as alice, with access admin.\n"), said);

            // Both outlive their first tokens.
            await().during(RECHECK.plus(NOTICE))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> run("status").startsWith("Cluster"));
            Pages.button(page, "Add a machine").click();
            Pages.button(page, "Get the line").click();
            Pages.button(page, "Done").click();
            Pages.go(page, "Audit");
            assertThat(Pages.row(page, "admin:alice")).containsText("create-token");

            keycloak.disable("alice");
            long closed = System.nanoTime();
            await().until(() -> run("status").contains("sign in again: fabric operator login"));
            Duration terminal = Duration.ofNanos(System.nanoTime() - closed);
            assertThat(Pages.heading(page, "Sign in")).isVisible();
            Duration both = Duration.ofNanos(System.nanoTime() - closed);
            System.out.println("after the account was closed: the terminal in " + terminal + ", the page in " + both
                    + "; " + run("status"));
            assertTrue(both.compareTo(RECHECK.plus(NOTICE)) <= 0, both.toString());
        }
    }

    /** Asks the manager at which nothing was set, with an ID token as the credential. */
    private static String ask(String idToken, String method, String path) throws IOException {
        OperatorFile admin = OperatorFile.read(fabric.admin());
        List<String> second =
                List.of("127.0.0.1:" + fabric.managers.get(1).settings().port());
        return ManagerClients.forOperator(new OperatorFile(admin.cluster(), second, admin.authority(), idToken))
                .call(method, path, null, String.class);
    }

    private static void assertRefused(String why, String idToken) {
        ControlException refusal = assertThrows(ControlException.class, () -> ask(idToken, "GET", "/v1/nodes"));
        assertEquals(401, refusal.status());
        assertTrue(String.valueOf(refusal.getMessage()).contains(why), refusal.getMessage());
    }

    @Test
    void forgedForeignAndExpiredTokensAreRefused() throws Exception {
        String genuine = keycloak.idToken("staff", Keycloak.CLIENT, "bob");
        assertTrue(ask(genuine, "GET", "/v1/session").contains("\"access\":\"viewer\""));
        assertEquals(
                403,
                assertThrows(ControlException.class, () -> ask(genuine, "DELETE", "/v1/identity-provider"))
                        .status());

        SignedJWT parsed = SignedJWT.parse(genuine);
        SignedJWT forged = new SignedJWT(parsed.getHeader(), parsed.getJWTClaimsSet());
        forged.sign(new RSASSASigner(new RSAKeyGenerator(2048).generate()));
        assertRefused("has not signed", forged.serialize());
        assertRefused("has not signed", keycloak.idToken("others", Keycloak.CLIENT, "bob"));
        assertRefused("made for something else", keycloak.idToken("staff", Keycloak.OTHER_CLIENT, "bob"));

        Instant end = parsed.getJWTClaimsSet().getIssueTime().toInstant().plus(RECHECK);
        await().until(() -> Instant.now().isAfter(end));
        assertRefused("has expired", genuine);
    }
}
