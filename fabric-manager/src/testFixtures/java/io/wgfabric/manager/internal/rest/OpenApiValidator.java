package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.manager.internal.rest.routing.OpenApiDocument;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/** Validates responses against the OpenAPI document that a manager serves. */
public final class OpenApiValidator {
    /** Validates against the document in the repository. */
    static final OpenApiValidator PUBLISHED =
            new OpenApiValidator(Json.mapper().readTree(Path.of("../docs/reference/openapi.json")));

    private final JsonNode document;
    private final Map<String, Pattern> routePatterns = new LinkedHashMap<>();

    OpenApiValidator(JsonNode document) {
        this.document = document;
        routes().forEach(route -> routePatterns.put(route, Pattern.compile(route.replaceAll("\\{\\w+}", "[^/]+"))));
    }

    public static OpenApiValidator of(TestManager manager) throws Exception {
        TestResponse response = manager.anonymousClient().send("GET", OpenApiDocument.PATH);
        return new OpenApiValidator(Json.mapper().readTree(response.body()));
    }

    JsonNode document() {
        return document;
    }

    /** Returns the routes of the OpenAPI document in order, each as {@code METHOD PATH}. */
    public List<String> routes() {
        List<String> routes = new ArrayList<>();
        for (Map.Entry<String, JsonNode> path : document.path("paths").properties()) {
            for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
                routes.add(method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey());
            }
        }
        return routes;
    }

    JsonNode operation(String route) {
        String[] parts = route.split(" ", 2);
        return document.path("paths").path(parts[1]).path(parts[0].toLowerCase(Locale.ROOT));
    }

    /** Returns whether any operator role may use the route. */
    public boolean isForOperators(String route) {
        return admits(route, "viewer|operator|admin");
    }

    boolean isForAccounts(String route) {
        return admits(route, "account");
    }

    private boolean admits(String route, String callers) {
        return operation(route)
                .path(OpenApiDocument.ALLOWED_CALLERS_FIELD)
                .valueStream()
                .anyMatch(caller -> caller.asString().matches(callers));
    }

    List<String> queryParameters(String route) {
        return operation(route)
                .path("parameters")
                .valueStream()
                .filter(parameter -> parameter.path("in").asString("").equals("query"))
                .map(parameter -> parameter.path("name").asString(""))
                .toList();
    }

    /** Asserts that a response conforms to the document, if the request is for one of its operations. */
    void assertConforms(String method, String path, TestResponse response) {
        String request = method + " " + path;
        routePatterns.forEach((route, pattern) -> {
            if (pattern.matcher(request).matches()) {
                assertEquals(
                        List.of(),
                        validate(route, response),
                        () -> route
                                + " violates openapi.json; to update it, run GeneratedReferenceTest with -Ddocs.update");
            }
        });
    }

    /** Lists the ways in which a response violates the OpenAPI document. */
    List<String> validate(String route, TestResponse response) {
        List<String> violations = new ArrayList<>();
        JsonNode responses = operation(route).path("responses");
        String status = String.valueOf(response.status());
        JsonNode responseSpec = resolve(responses.path(responses.has(status) ? status : "default"));
        String type = response.type().replaceFirst(";.*", "");
        JsonNode content = responseSpec.path("content");
        if (content.isMissingNode()) {
            if (!response.body().isEmpty()) {
                violations.add("response has a body, but none is documented");
            }
            return violations;
        }
        if (!content.has(type)) {
            violations.add("content type '" + type + "' is not documented");
            return violations;
        }
        JsonNode schema = content.path(type).path("schema");
        if (type.matches(".*[/+]json")) {
            validateValue("body", schema, Json.mapper().readTree(response.body()), violations);
        }
        return violations;
    }

    /** Follows a reference. Returns any other node unchanged. */
    JsonNode resolve(JsonNode node) {
        return node.has("$ref") ? document.at(node.path("$ref").asString().substring(1)) : node;
    }

    private void validateValue(String location, JsonNode schemaOrRef, JsonNode value, List<String> violations) {
        JsonNode schema = resolve(schemaOrRef);
        if (schema.isObject() && schema.isEmpty()) {
            // The empty schema accepts any value.
            return;
        }
        boolean typeMatches = switch (schema.path("type").asString("")) {
            case "string" ->
                value.isString()
                        && (!schema.has("pattern")
                                || value.asString()
                                        .matches(schema.path("pattern").asString()));
            case "number" -> value.isNumber();
            case "integer" ->
                value.isInt()
                        || (value.isLong() && schema.path("format").asString().equals("int64"));
            case "boolean" -> value.isBoolean();
            case "array" -> value.isArray();
            case "object" -> value.isObject();
            default -> false;
        };
        if (!typeMatches) {
            violations.add(location + " is " + value + ", expected " + schema);
            return;
        }
        if (schema.has("enum")
                && schema.path("enum")
                        .valueStream()
                        .noneMatch(allowed -> allowed.asString().equals(value.asString()))) {
            violations.add(location + " is " + value + ", expected one of " + schema.path("enum"));
        }
        value.valueStream()
                .filter(item -> value.isArray())
                .forEach(item -> validateValue(location + "[]", schema.path("items"), item, violations));
        if (value.isObject()) {
            validateFields(location, schema, value, violations);
        }
    }

    private void validateFields(String location, JsonNode schema, JsonNode value, List<String> violations) {
        schema.path("required")
                .valueStream()
                .map(JsonNode::asString)
                .filter(name -> !value.has(name))
                .forEach(name -> violations.add(location + "." + name + " is missing"));
        JsonNode additional = schema.path("additionalProperties");
        boolean freeForm = !schema.has("properties") && !additional.isObject();
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            JsonNode fieldSchema = schema.path("properties").path(field.getKey());
            if (!fieldSchema.isMissingNode()) {
                validateValue(location + "." + field.getKey(), fieldSchema, field.getValue(), violations);
            } else if (additional.isObject()) {
                validateValue(location + "." + field.getKey(), additional, field.getValue(), violations);
            } else if (!freeForm) {
                violations.add(location + "." + field.getKey() + " is not documented");
            }
        }
    }
}
