package io.wgfabric.webui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests OIDC sign-in against a real Keycloak, from a browser and from the CLI. Requires {@code -Pkeycloak}. */
@Tag("identity")
class KeycloakSignInTest extends AbstractProviderSignInTest<KeycloakTestServer> {
    KeycloakSignInTest() {
        super(new KeycloakTestServer());
    }

    @Test
    void idTokenOfAUserWithARoleIsNoCredential() throws Exception {
        apply(provider.issuer(), PUBLIC);
        OperatorCredentialFile file = OperatorCredentialFile.read(fabric.adminFile())
                .withCredential(provider.idToken(pki, KeycloakTestServer.PUBLIC_CLIENT, "bob"));

        ControlPlaneException rejection = assertThrows(
                ControlPlaneException.class,
                () -> ManagerApiClientFactory.forOperator(file).call("GET", "/v1/session", null, String.class));

        assertEquals(401, rejection.status());
    }
}
