package io.wgfabric.manager.rest;

import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.rest.openapi.OpenApiGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Validates responses against the OpenAPI document that a manager serves. */
final class OpenApiValidator {
    private final JsonNode document;

    OpenApiValidator(JsonNode document) {
        this.document = document;
    }

    static OpenApiValidator of(TestManager manager) throws Exception {
        TestResponse response = manager.anonymousClient().send("GET", OpenApiGenerator.PATH);
        return new OpenApiValidator(Json.mapper().readTree(response.body()));
    }

    JsonNode document() {
        return document;
    }

    /** Returns the routes of the OpenAPI document in order, each as {@code METHOD PATH}. */
    List<String> routes() {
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
    boolean isForOperators(String route) {
        return operation(route)
                .path(OpenApiGenerator.ALLOWED_CALLERS_FIELD)
                .valueStream()
                .anyMatch(caller -> caller.asString().matches("viewer|operator|admin"));
    }

    List<String> queryParameters(String route) {
        return operation(route)
                .path("parameters")
                .valueStream()
                .filter(parameter -> parameter.path("in").asString("").equals("query"))
                .map(parameter -> parameter.path("name").asString(""))
                .toList();
    }

    /** Lists the ways in which a response violates the OpenAPI document. */
    List<String> validate(String route, TestResponse response) {
        List<String> violations = new ArrayList<>();
        JsonNode responseSpec = operation(route).path("responses").path(String.valueOf(response.status()));
        if (responseSpec.isMissingNode()) {
            violations.add("status " + response.status() + " is not documented: " + response.body());
            return violations;
        }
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
        if (!schema.isMissingNode()) {
            validateValue("body", schema, Json.mapper().readTree(response.body()), violations);
        }
        return violations;
    }

    private void validateValue(String location, JsonNode schemaOrRef, JsonNode value, List<String> violations) {
        JsonNode schema = schemaOrRef.has("$ref")
                ? document.at(schemaOrRef.path("$ref").asString().substring(1))
                : schemaOrRef;
        boolean typeMatches = switch (schema.path("type").asString("")) {
            case "string" -> value.isString();
            case "integer" -> value.isIntegralNumber();
            case "boolean" -> value.isBoolean();
            case "array" -> value.isArray();
            case "object" -> value.isObject();
            default -> false;
        };
        if (!typeMatches) {
            violations.add(location + " has type " + value.getNodeType() + ", expected " + schema);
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
