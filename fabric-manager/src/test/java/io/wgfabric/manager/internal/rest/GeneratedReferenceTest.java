package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.manager.internal.rest.openapi.OpenApiGenerator;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;
import tools.jackson.databind.JsonNode;

/**
 * Fails if the OpenAPI document differs from the code or lacks a description. With {@code -Ddocs.update}, it rewrites the
 * document. It shares its name with the test of the other reference pages, so that one command updates them all.
 */
class GeneratedReferenceTest {
    private static final Path FILE = Path.of("../docs/reference/openapi.json");
    private static final JsonNode DOCUMENT = generate();

    private static JsonNode generate() {
        try (TestManager manager = TestManager.start()) {
            return OpenApiGenerator.document(manager.service.apiRoutes(), BuildVersion.text());
        }
    }

    @Test
    void openApiDocumentIsCurrent() throws IOException {
        DefaultIndenter indenter = new DefaultIndenter("  ", "\n");
        DefaultPrettyPrinter printer = new DefaultPrettyPrinter(
                        Separators.createDefaultInstance().withObjectNameValueSpacing(Separators.Spacing.AFTER))
                .withObjectIndenter(indenter)
                .withArrayIndenter(indenter);
        String expected = Json.mapper().writer().with(printer).writeValueAsString(DOCUMENT) + "\n";
        if (Boolean.getBoolean("docs.update")) {
            Files.writeString(FILE, expected);
        }
        assertTrue(expected.equals(Files.readString(FILE)), FILE + " is out of date; run this test with -Ddocs.update");
    }

    @Test
    void everyElementIsDescribed() {
        Map<String, JsonNode> elements = new TreeMap<>();
        DOCUMENT.path("tags").forEach(tag -> elements.put("tag " + tag.path("name"), tag));
        for (JsonNode operation : DOCUMENT.findParents("operationId")) {
            String id = operation.path("operationId").asString();
            elements.put(id, operation);
            operation
                    .findParents("in")
                    .forEach(parameter -> elements.put(id + " " + parameter.path("name"), parameter));
        }
        DOCUMENT.at("/components/schemas").forEachEntry((name, schema) -> {
            elements.put(name, schema);
            schema.path("properties").forEachEntry((field, property) -> elements.put(name + "." + field, property));
        });
        assertTrue(elements.keySet().containsAll(List.of("getNode", "getNode \"id\"", "Node", "Node.status")));

        Pattern threeWords = Pattern.compile("\\S+ \\S+ \\S");
        elements.values()
                .removeIf(element -> threeWords
                        .matcher(element.path("description").asString(""))
                        .lookingAt());
        assertEquals(
                List.of(),
                List.copyOf(elements.keySet()),
                "describe these in RestRouteTable or in Javadoc, with one @param for each record component");
    }

    @Test
    void descriptionsDoNotMentionJava() {
        Pattern java = Pattern.compile("Exception|constructor|Immutable|Thread-safe|\\w\\(\\)|MAX_|\\{@");
        assertEquals(
                List.of(),
                DOCUMENT.findValues("description").stream()
                        // A schema can have a property of that name, which has a description of its own.
                        .map(value -> (value.isObject() ? value.path("description") : value).asString())
                        .filter(java.asPredicate())
                        .toList(),
                "move remarks for Java callers to a second paragraph");
    }

    @Test
    void linkedLimitsBecomeValues() {
        assertEquals(
                "At most " + ClusterLimits.MAX_TAGS + " tags that each joining node gets.",
                DOCUMENT.at("/components/schemas/CreateTokenRequest/properties/tags/description")
                        .asString());
    }
}
