package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.crypto.TlsContexts;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests creating, using and revoking operator credentials through the REST API. */
class OperatorCredentialApiTest {

    private static Map<String, Object> body(OperatorCredential credential, String name, AccessLevel access) {
        return Map.of("id", credential.id(), "name", name, "access", access.text(), "secretHash", credential.hash());
    }

    private static TestRestClient client(TestManager manager, OperatorCredential credential) {
        return new TestRestClient(manager.port(), TlsContexts.context(manager.trust()), credential.reveal());
    }

    @Test
    void credentialIsValidFromCreationUntilRevocation() throws Exception {
        try (TestManager manager = TestManager.start()) {
            OperatorCredential credential = OperatorCredential.generate();
            TestRestClient second = client(manager, credential);
            assertEquals(401, second.send("GET", "/v1/tokens").status());

            TestResponse created = manager.operatorClient()
                    .send("POST", "/v1/operators", body(credential, "second", AccessLevel.VIEWER));
            assertEquals(201, created.status(), created.body());
            assertEquals(200, second.send("GET", "/v1/tokens").status());
            assertEquals(
                    403,
                    second.send("POST", "/v1/tokens", Map.of("role", "peer")).status());

            assertEquals(
                    204,
                    manager.operatorClient()
                            .send("DELETE", "/v1/operators/second")
                            .status());
            assertEquals(401, second.send("GET", "/v1/tokens").status());
        }
    }

    @Test
    void rejectsWrongSecretForKnownId() throws Exception {
        try (TestManager manager = TestManager.start()) {
            String valid = manager.operator.reveal();
            String other = OperatorCredential.generate().reveal();
            String forged = valid.substring(0, valid.lastIndexOf('.')) + other.substring(other.lastIndexOf('.'));

            TestRestClient forger = new TestRestClient(manager.port(), TlsContexts.context(manager.trust()), forged);
            assertEquals(401, forger.send("GET", "/v1/tokens").status());
        }
    }

    @Test
    void retryWithSameKeyCreatesOneOperator() throws Exception {
        try (TestManager manager = TestManager.start()) {
            OperatorCredential credential = OperatorCredential.generate();
            String key = UUID.randomUUID().toString();
            for (int i = 0; i < 2; i++) {
                TestResponse response = manager.operatorClient()
                        .send("POST", "/v1/operators", body(credential, "second", AccessLevel.OPERATOR), key);
                assertEquals(201, response.status(), response.body());
            }
            assertEquals(2, manager.context.fabric().view().operators().size());
        }
    }

    @Test
    void listOmitsSecretHashes() throws Exception {
        try (TestManager manager = TestManager.start()) {
            String list = manager.operatorClient().send("GET", "/v1/operators").body();

            assertTrue(list.contains(manager.operator.id().text()), list);
            assertFalse(list.toLowerCase(Locale.ROOT).contains("hash"), list);
        }
    }

    @Test
    void rejectsRevocationOfLastAdmin() throws Exception {
        try (TestManager manager = TestManager.start()) {
            TestResponse response = manager.operatorClient().send("DELETE", "/v1/operators/" + manager.operator.id());

            assertEquals(409, response.status(), response.body());
            assertTrue(response.body().contains("last-admin"), response.body());
        }
    }
}
