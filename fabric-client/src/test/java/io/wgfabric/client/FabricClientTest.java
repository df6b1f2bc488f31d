package io.wgfabric.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.internal.remedy.RemedyWording;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.client.internal.RestFabric;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.client.internal.rest.Transport;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests how the client handles its credential file, and the responses of a manager of another version. */
final class FabricClientTest {
    private final List<JsonNode> decoded = new ArrayList<>();
    private int staleReads;

    private Fabric respondingWith(UnaryOperator<String> responseByPath) {
        var transport = new Transport() {
            @Override
            public String send(Request request) {
                return responseByPath.apply(request.path());
            }

            @Override
            public InputStream download(String path) {
                return InputStream.nullInputStream();
            }

            @Override
            public void close() {}
        };
        return new RestFabric(transport, new RestClient.Presenter() {
            @Override
            public RemedyWording wording() {
                return RemedyWording.NONE;
            }

            @Override
            public void onDecoded(Object value, JsonNode json) {
                decoded.add(json);
            }

            @Override
            public void onStale() {
                staleReads++;
            }
        });
    }

    @Test
    void joinsPagesAndKeepsUnknownFieldsAndStaleness() {
        String page = """
                {"items":[{"id":"n-000000000000%1$s","name":"web-%1$s","status":"offline",
                "statusSince":"2026-03-01T00:00:00Z","placement":{"region":"eu"}}]%2$s}
                """;
        Fabric fabric = respondingWith(path -> path.endsWith("?after=1")
                ? page.formatted(2, "")
                : page.formatted(1, ",\"next\":\"1\",\"stale\":true"));

        List<NodeInfo> nodes = fabric.nodes().list();

        assertEquals(
                List.of("web-1", "web-2"),
                nodes.stream().map(node -> node.name().text()).toList());
        assertNull(nodes.get(0).heartbeat());
        assertEquals("eu", decoded.get(1).at("/placement/region").asString());
        assertEquals(1, staleReads);
    }

    @Test
    void refusesToDecodePolicyWithUnknownField() {
        Fabric fabric = respondingWith(path -> """
                {"version":1,"policy":{"rules":[{"from":["*"],"to":["*"],"until":"2030-01-01"}]}}
                """);

        FabricException failure =
                assertThrows(FabricException.class, () -> fabric.policy().get());

        assertEquals(ProblemType.INTERNAL, failure.type());
        assertTrue(String.valueOf(failure.getCause()).contains("unknown field 'until'"), failure::toString);
    }

    @Test
    void reportsMissingCredentialFileWithoutAdviceForTheCli(@TempDir Path directory) {
        Path file = directory.resolve("missing.json");

        var failure = assertThrows(UncheckedIOException.class, () -> FabricClient.open(file));

        assertEquals("operator credential file " + file + " not found; specify another", failure.getMessage());
    }
}
