package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code If-Match} on the documents that are replaced as a whole. */
class ConditionalUpdateTest extends ManagerTestBase {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /v1/policy    | /v1/policy           | {"rules": []}                        | {"rules": [{"from": ["*"], "to": ["*"]}]}
            /v1/mesh      | /v1/mesh             | {"topology": "mesh", "relayMbps": 0} | {"topology": "mesh"}
            /v1/nodes/web | /v1/nodes/web/tags   | {"tags": ["web"]}                    | {"tags": ["admin"]}
            /v1/nodes/web | /v1/nodes/web/routes | {"routes": ["10.7.0.0/24"]}          | {"routes": []}
            """)
    @Tag("slow")
    void onlyFirstOfTwoEditorsSucceeds(String document, String path, String first, String second) throws Exception {
        TestManager.JoinedNode web = manager.join("web");
        manager.clientFor(web).send("PUT", "/v1/nodes/web/advertised-routes", Map.of("routes", List.of("10.7.0.0/24")));
        String original = etag(document);

        assertEquals(200, put(path, first, original, "first"));
        String edited = etag(document);
        assertEquals(412, put(path, second, original, "second"));
        assertEquals(200, put(path, first, original, "first"), "a retry gets the original outcome");
        assertEquals(400, put(path, second, "", "empty"));
        assertEquals(edited, etag(document));
        assertEquals(200, put(path, second, edited, "third"));
    }

    private String etag(String document) throws Exception {
        return get(document).required("etag").asString();
    }

    private int put(String path, String body, String etag, String requestId) {
        try (var client = new ControlPlaneClient(
                TlsContexts.context(manager.trust()),
                List.of("127.0.0.1:" + manager.port()),
                manager.operator.reveal())) {
            client.withHeaders(Map.of("If-Match", '"' + etag + '"'))
                    .call("PUT", path, Json.mapper().readTree(body), String.class, requestId);
            return 200;
        } catch (ControlPlaneException e) {
            return e.status();
        }
    }
}
