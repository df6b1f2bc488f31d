package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.SignedJWT;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.storage.OperatorCredentialFile;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests OIDC sign-in against a real Keycloak, from a browser and from the CLI. Requires {@code -Pkeycloak}. */
@Tag("identity")
class KeycloakSignInTest extends AbstractProviderSignInTest<KeycloakTestServer> {
    KeycloakSignInTest() {
        super(new KeycloakTestServer());
    }

    /**
     * Sends a request with an OIDC ID token to the second manager. That manager learned the sign-in settings only
     * through Raft.
     */
    private String callSecondManager(String idToken, String method, String path) throws IOException {
        OperatorCredentialFile admin = OperatorCredentialFile.read(fabric.adminFile());
        List<String> second =
                List.of("127.0.0.1:" + fabric.managers.get(1).settings().port());
        return ManagerApiClientFactory.forOperator(
                        new OperatorCredentialFile(admin.cluster(), second, admin.caCertificate(), idToken))
                .call(method, path, null, String.class);
    }

    private void assertRejected(String expectedMessage, String idToken) {
        ControlPlaneException rejection =
                assertThrows(ControlPlaneException.class, () -> callSecondManager(idToken, "GET", "/v1/nodes"));
        assertEquals(401, rejection.status());
        assertTrue(String.valueOf(rejection.getMessage()).contains(expectedMessage), rejection.getMessage());
    }

    @Test
    void rejectsForgedForeignAndExpiredTokens() throws Exception {
        apply(provider.issuer(), PUBLIC);
        assertContains("m2 can use", doctor());
        String genuine = provider.idToken(pki, "staff", KeycloakTestServer.PUBLIC_CLIENT, "bob");
        assertTrue(callSecondManager(genuine, "GET", "/v1/session").contains("\"role\":\"viewer\""));
        Executable delete = () -> callSecondManager(genuine, "DELETE", "/v1/identity-provider");
        assertEquals(403, assertThrows(ControlPlaneException.class, delete).status());

        SignedJWT parsed = SignedJWT.parse(genuine);
        SignedJWT forged = new SignedJWT(parsed.getHeader(), parsed.getJWTClaimsSet());
        forged.sign(new RSASSASigner(new RSAKeyGenerator(2048).generate()));
        assertRejected("is not signed", forged.serialize());
        assertRejected("is not signed", provider.idToken(pki, "others", KeycloakTestServer.PUBLIC_CLIENT, "bob"));
        assertRejected("audience", provider.idToken(pki, "staff", KeycloakTestServer.CONFIDENTIAL_CLIENT, "bob"));

        Instant expiry = parsed.getJWTClaimsSet().getExpirationTime().toInstant();
        await().until(() -> Instant.now().isAfter(expiry));
        assertRejected("has expired", genuine);
    }
}
