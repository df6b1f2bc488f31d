package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputFormat;
import io.vertx.json.schema.OutputUnit;
import io.vertx.json.schema.SchemaRepository;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Validates the OpenAPI document against the official meta-schemas and other rules of the specification. */
class OpenApiSchemaTest {
    private static final String OPEN_API = "https://spec.openapis.org/oas/3.1/schema/2022-10-07";
    private static final String JSON_SCHEMA = "https://json-schema.org/draft/2020-12/schema";
    private static final List<String> VOCABULARIES =
            List.of("core", "applicator", "unevaluated", "validation", "meta-data", "format-annotation", "content");
    private static final Pattern PARAMETER = Pattern.compile("\\{([^}]+)}");

    private static final SchemaRepository SCHEMAS = SchemaRepository.create(new JsonSchemaOptions()
            .setBaseUri("https://example.org")
            .setDraft(Draft.DRAFT202012)
            .setOutputFormat(OutputFormat.Basic));

    @SuppressWarnings("NullAway.Init")
    private static OpenApiValidator openApi;

    @BeforeAll
    static void loadSchemas() throws Exception {
        for (String vocabulary : VOCABULARIES) {
            SCHEMAS.dereference(schema("https://json-schema.org/draft/2020-12/meta/" + vocabulary));
        }
        SCHEMAS.dereference(schema(JSON_SCHEMA));
        SCHEMAS.dereference(schema(OPEN_API));
        try (TestManager manager = TestManager.start()) {
            openApi = OpenApiValidator.of(manager);
        }
    }

    private static JsonSchema schema(String uri) throws IOException {
        String resource = uri.substring("https://".length());
        try (InputStream in = OpenApiSchemaTest.class.getClassLoader().getResourceAsStream(resource)) {
            return JsonSchema.of(new JsonObject(
                    new String(Objects.requireNonNull(in, resource).readAllBytes(), StandardCharsets.UTF_8)));
        }
    }

    private static List<String> validate(String schema, JsonNode value) {
        OutputUnit result = SCHEMAS.validator(schema).validate(new JsonObject(value.toString()));
        List<String> errors = new ArrayList<>();
        if (!Boolean.TRUE.equals(result.getValid())) {
            result.getErrors().forEach(error -> errors.add(error.getInstanceLocation() + ": " + error.getError()));
        }
        return errors;
    }

    @Test
    void documentIsValidOpenApi31() throws Exception {
        assertEquals(List.of(), validate(OPEN_API, openApi.document()));
    }

    @Test
    void everyComponentIsValidJsonSchema() throws Exception {
        for (Map.Entry<String, JsonNode> schema :
                openApi.document().at("/components/schemas").properties()) {
            assertEquals(List.of(), validate(JSON_SCHEMA, schema.getValue()), schema.getKey());
        }
    }

    @Test
    void validatorDetectsInvalidDocuments() throws Exception {
        JsonNode invalid = Json.mapper()
                .readTree("{\"openapi\": \"3.1.1\", \"info\": {\"title\": \"no version\"}, \"paths\": {}}");
        assertFalse(validate(OPEN_API, invalid).isEmpty());
        JsonNode unknownType = Json.mapper().readTree("{\"type\": \"text\"}");
        assertFalse(validate(JSON_SCHEMA, unknownType).isEmpty());
    }

    /** The placeholders in a URL path must match the declared path parameters. See OpenAPI 3.1.1 section 4.8.8.2. */
    @Test
    void pathTemplatesMatchDeclaredParameters() {
        for (String route : openApi.routes()) {
            TreeSet<String> templated = new TreeSet<>();
            PARAMETER.matcher(route).results().forEach(result -> templated.add(result.group(1)));
            TreeSet<String> declared = new TreeSet<>();
            for (JsonNode parameter : openApi.operation(route).path("parameters")) {
                if (parameter.path("in").asString("").equals("path")) {
                    declared.add(parameter.path("name").asString());
                }
            }
            assertEquals(templated, declared, route);
        }
    }
}
