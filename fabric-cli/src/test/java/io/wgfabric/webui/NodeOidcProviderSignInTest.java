package io.wgfabric.webui;

import com.microsoft.playwright.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Tests OIDC sign-in against npm's {@code oidc-provider}, which the stage {@code identity} installs. */
@Tag("identity")
class NodeOidcProviderSignInTest extends AbstractProviderSignInTest<IdentityProviderProcess> {
    NodeOidcProviderSignInTest() {
        super(new NodeOidcProvider());
    }

    private static final class NodeOidcProvider extends IdentityProviderProcess {
        @Override
        ProcessBuilder prepare(TestPki pki, List<String> redirectUris) throws IOException {
            Path script = Files.copy(
                    Path.of("src/test/js/oidc-provider.mjs"),
                    Path.of("target/oidc-provider/server.mjs"),
                    StandardCopyOption.REPLACE_EXISTING);
            ProcessBuilder builder = new ProcessBuilder(
                    "node",
                    script.toAbsolutePath().toString(),
                    issuer(),
                    String.valueOf(backendPort),
                    String.join(",", redirectUris),
                    String.valueOf(TOKEN_LIFETIME.toSeconds()));
            builder.environment().put("CLIENT_SECRET", SECRET);
            return builder.directory(pki.directory().toFile());
        }

        @Override
        String issuer() {
            return "https://localhost:" + port;
        }

        @Override
        List<String> scopes() {
            return List.of("openid", "profile", "groups", "offline_access");
        }

        @Override
        void signIn(Page page, String user) {
            page.locator("[name=login]").fill(user);
            page.locator("[name=password]").fill(user);
            BrowserTestActions.button(page, "Sign-in").click();
            BrowserTestActions.button(page, "Continue").click();
        }

        @Override
        void confirmDevice(Page page, String user) {
            BrowserTestActions.button(page, "Continue").click();
            signIn(page, user);
        }

        @Override
        void signInAgain(Page page, String user) {
            BrowserTestActions.button(page, "Continue").click();
        }

        @Override
        void setEnabled(TestPki pki, String user, boolean enabled) throws IOException {
            setMarker(pki, user + ".disabled", !enabled);
        }

        @Override
        void setMember(TestPki pki, String user, String group, boolean member) throws IOException {
            setMarker(pki, user + ".left." + group, !member);
        }

        @Override
        void delayNextTokenResponse(TestPki pki) throws IOException {
            setMarker(pki, "slow", true);
        }

        /** Creates or deletes a file that the script looks for. */
        private static void setMarker(TestPki pki, String name, boolean present) throws IOException {
            if (present) {
                Files.createFile(pki.directory().resolve(name));
            } else {
                Files.delete(pki.directory().resolve(name));
            }
        }
    }
}
