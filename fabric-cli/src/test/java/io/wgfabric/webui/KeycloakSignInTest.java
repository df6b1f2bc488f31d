package io.wgfabric.webui;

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
import io.wgfabric.agent.client.ControlPlaneException;
import io.wgfabric.cli.RootCommand;
import io.wgfabric.manager.server.ManagerApiClientFactory;
import io.wgfabric.manager.storage.OperatorCredentialFile;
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
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests OIDC sign-in against a real Keycloak, from a browser and from the CLI. Requires {@code -Pkeycloak}. */
@Timeout(600)
@Tag("keycloak")
class KeycloakSignInTest {
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(10);

    /** The time allowed for the web UI to notice an ended session. The UI polls every three seconds. */
    private static final Duration UI_POLL_MARGIN = Duration.ofSeconds(6);

    @TempDir
    private static Path root;

    private static BrowserTestCluster fabric;

    private static KeycloakTestServer keycloak;

    @BeforeAll
    static void start() throws IOException {
        PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
        System.setProperty("fabric.home", root.resolve("contexts").toString());
        fabric = new BrowserTestCluster(root, 2);
        keycloak = new KeycloakTestServer(root, fabric.port());
        Path file = Files.writeString(
                root.resolve("fabric.yaml"),
                "signIn: {issuer: '%s', client: %s, roles: {network: admin, developers: viewer}, recheckSeconds: %d}"
                        .formatted(keycloak.issuer("staff"), KeycloakTestServer.CLIENT, RECHECK_INTERVAL.toSeconds()));
        assertEquals(
                "+ sign-in\n1 change applied.\n",
                run("apply", file.toString(), "--context", fabric.adminFile().toString()));
    }

    @AfterAll
    static void stop() {
        fabric.close();
        keycloak.close();
    }

    private static String run(String... arguments) {
        return run(new StringWriter(), arguments);
    }

    private static String run(StringWriter output, String... arguments) {
        PrintWriter out = new PrintWriter(output, true);
        RootCommand.commandLine().setOut(out).setErr(out).execute(arguments);
        return output.toString();
    }

    private static void enterPassword(Page page, String user) {
        page.locator("#username").fill(user);
        page.locator("#password").fill(user);
        page.locator("#kc-login").click();
    }

    private static Page signIn(HeadlessBrowser browser, String user) {
        Page page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
        BrowserTestActions.button(page, "Sign in with 127.0.0.1").click();
        enterPassword(page, user);
        return page;
    }

    /** Runs the login command shown on the sign-in page and approves it in a browser. */
    private static String signInTerminal(HeadlessBrowser browser, String user) {
        Page page = BrowserTestActions.open(browser, HeadlessBrowser.DisplayProfile.LIGHT, fabric.port());
        String[] loginArguments = page.locator(".joinline")
                .textContent()
                .replaceFirst("^fabric ", "")
                .split(" ", -1);
        StringWriter output = new StringWriter();
        CompletableFuture<String> login =
                CompletableFuture.supplyAsync(() -> run(output, loginArguments), task -> new Thread(task).start());
        await().until(() -> output.toString().endsWith("\n"));
        assertTrue(output.toString().startsWith("Open "), output.toString());
        page.navigate(output.toString().split(" ", -1)[1]);
        enterPassword(page, user);
        page.locator("button[name=accept], input[name=accept]").click();
        return login.join();
    }

    @Test
    void groupsMapToRolesAndDisablingUserEndsSessions() throws Exception {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            assertThat(signIn(browser, "carol").locator("form [role=alert]"))
                    .containsText("carol is in no group that has a role");
            Page page = signIn(browser, "alice");
            assertThat(page.locator("#who")).containsText("alice (admin)");
            String output = signInTerminal(browser, "alice");
            System.out.print(output);
            assertTrue(output.endsWith("Signed in as alice with role admin.\n"), output);

            // Both sessions outlive their initial tokens.
            await().during(RECHECK_INTERVAL.plus(UI_POLL_MARGIN))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> run("status").startsWith("Cluster"));
            BrowserTestActions.button(page, "Add node").click();
            BrowserTestActions.button(page, "Generate command").click();
            BrowserTestActions.button(page, "Done").click();
            BrowserTestActions.navigate(page, "Audit log");
            assertThat(BrowserTestActions.row(page, "admin:alice")).containsText("create-token");

            keycloak.disableUser("alice");
            long disabledAt = System.nanoTime();
            await().until(() -> run("status").contains("sign in again with 'fabric operator login'"));
            Duration cliDelay = Duration.ofNanos(System.nanoTime() - disabledAt);
            assertThat(BrowserTestActions.heading(page, "Sign in")).isVisible();
            Duration uiDelay = Duration.ofNanos(System.nanoTime() - disabledAt);
            System.out.println("Sessions ended after disabling the user: CLI in " + cliDelay + ", web UI in " + uiDelay
                    + "; " + run("status"));
            assertTrue(uiDelay.compareTo(RECHECK_INTERVAL.plus(UI_POLL_MARGIN)) <= 0, uiDelay.toString());
        }
    }

    /**
     * Sends a request with an OIDC ID token to the second manager. That manager learned the sign-in settings only
     * through Raft.
     */
    private static String callSecondManager(String idToken, String method, String path) throws IOException {
        OperatorCredentialFile admin = OperatorCredentialFile.read(fabric.adminFile());
        List<String> second =
                List.of("127.0.0.1:" + fabric.managers.get(1).settings().port());
        return ManagerApiClientFactory.forOperator(
                        new OperatorCredentialFile(admin.cluster(), second, admin.authority(), idToken))
                .call(method, path, null, String.class);
    }

    private static void assertRejected(String expectedMessage, String idToken) {
        ControlPlaneException rejection =
                assertThrows(ControlPlaneException.class, () -> callSecondManager(idToken, "GET", "/v1/nodes"));
        assertEquals(401, rejection.status());
        assertTrue(String.valueOf(rejection.getMessage()).contains(expectedMessage), rejection.getMessage());
    }

    @Test
    void rejectsForgedForeignAndExpiredTokens() throws Exception {
        String genuine = keycloak.idToken("staff", KeycloakTestServer.CLIENT, "bob");
        assertTrue(callSecondManager(genuine, "GET", "/v1/session").contains("\"access\":\"viewer\""));
        Executable delete = () -> callSecondManager(genuine, "DELETE", "/v1/identity-provider");
        assertEquals(403, assertThrows(ControlPlaneException.class, delete).status());

        SignedJWT parsed = SignedJWT.parse(genuine);
        SignedJWT forged = new SignedJWT(parsed.getHeader(), parsed.getJWTClaimsSet());
        forged.sign(new RSASSASigner(new RSAKeyGenerator(2048).generate()));
        assertRejected("is not signed", forged.serialize());
        assertRejected("is not signed", keycloak.idToken("others", KeycloakTestServer.CLIENT, "bob"));
        assertRejected("issued for another client", keycloak.idToken("staff", KeycloakTestServer.OTHER_CLIENT, "bob"));

        Instant expiry = parsed.getJWTClaimsSet().getIssueTime().toInstant().plus(RECHECK_INTERVAL);
        await().until(() -> Instant.now().isAfter(expiry));
        assertRejected("has expired", genuine);
    }
}
