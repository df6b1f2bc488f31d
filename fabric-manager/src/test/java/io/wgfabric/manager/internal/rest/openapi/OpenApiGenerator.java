package io.wgfabric.manager.internal.rest.openapi;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ACCOUNT;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.BACKUP;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;

import io.wgfabric.api.internal.RequestId;
import io.wgfabric.manager.internal.rest.routing.AccessRequirement;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.OpenApiDocument;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.SentByAgent;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Generates the OpenAPI 3.1.1 document of the REST API. */
public final class OpenApiGenerator {
    private static final String INTRODUCTION = """
            Manages the nodes, join tokens, addresses, DNS names and access policy of a WireGuard Fabric cluster. \
            Any manager can handle any request. To verify a manager's certificate, trust the CA that \
            `fabric ca export` prints.

            No field is ever null: an optional field is omitted instead. Managers reject null values and unknown \
            fields in requests, except unknown fields in those that agents send. \
            Clients must accept unknown fields and enum values in responses, because later \
            versions may add them. An empty list is not the same as an omitted one, so generate a Java client \
            with openapi-generator's option `containerDefaultToNull=true`.

            A read that no quorum has confirmed has the header `Fabric-Stale: true`, and may be out of date.""";

    private static final ApiParameter IDEMPOTENCY_KEY = new ApiParameter(
            ApiParameter.Location.HEADER,
            "Idempotency-Key",
            RequestId.class,
            false,
            "A unique key that makes the request safe to retry. A retry with the same key returns"
                    + " the original response; a different request with that key is rejected.");

    private static final Set<AccessRequirement> OPERATOR_ROLES = EnumSet.of(VIEWER, OPERATOR, ADMIN);
    private static final Pattern UPPER_CASE_IN_TITLE = Pattern.compile("\\b(api|ca|dns|ipam)\\b|\\bip(?=v)|^.");
    private static final String NODE_SCHEME = "node";
    private static final String OPERATOR_SCHEME = "operator";
    private static final String ACCOUNT_SCHEME = "account";

    private final JavadocReader javadoc = new JavadocReader();
    private final JsonSchemaGenerator schemas = new JsonSchemaGenerator(javadoc);

    private OpenApiGenerator() {}

    public static ObjectNode document(List<ApiRoute> routes, String version) {
        return new OpenApiGenerator().generate(routes, version);
    }

    private ObjectNode generate(List<ApiRoute> routes, String version) {
        ObjectNode document = preamble(version);
        ObjectNode paths = document.putObject("paths");
        ObjectNode components = document.putObject("components");
        addSecuritySchemes(components.putObject("securitySchemes"));
        components.putObject("parameters").set("IdempotencyKey", parameter(IDEMPOTENCY_KEY));
        addErrorResponses(components.putObject("responses"));

        routes.forEach(route -> responses(route));
        routes.stream()
                .map(route -> route.input().body())
                .filter(body -> body != null && body.isAnnotationPresent(SentByAgent.class))
                .forEach(schemas::of);
        Set<String> extensible = Set.copyOf(schemas.components().keySet());
        for (ApiRoute route : routes) {
            paths.withObjectProperty(route.path()).set(route.method().toLowerCase(Locale.ROOT), operation(route));
        }
        schemas.components().forEach((name, schema) -> {
            // Responses and the requests of agents may gain fields. All other schemas are closed.
            if (schema.has("properties") && !extensible.contains(name)) {
                schema.put("additionalProperties", false);
            }
        });
        components.putObject("schemas").setAll(schemas.components());
        return document;
    }

    private ObjectNode preamble(String version) {
        ObjectNode document = object().put("openapi", "3.1.1");
        ObjectNode info = document.putObject("info")
                .put("title", "WireGuard Fabric")
                .put("version", version)
                .put("description", INTRODUCTION);
        info.putObject("license").put("name", "Apache-2.0").put("url", "https://www.apache.org/licenses/LICENSE-2.0");
        document.putArray("servers")
                .addObject()
                .put("url", "https://localhost:7443")
                .put("description", "Any manager.");
        ArrayNode tags = document.putArray("tags");
        for (ApiTag tag : ApiTag.values()) {
            tags.addObject().put("name", title(tag.name())).put("description", javadoc.describe(tag));
        }
        return document;
    }

    private static void addSecuritySchemes(ObjectNode schemes) {
        schemes.putObject(OPERATOR_SCHEME)
                .put("type", "http")
                .put("scheme", "bearer")
                .put(
                        "description",
                        "The `credential` field of the file that `fabric operator create` writes,"
                                + " or a user's credential. Permissions depend on the role.");
        schemes.putObject(ACCOUNT_SCHEME)
                .put("type", "http")
                .put("scheme", "bearer")
                .put(
                        "description",
                        "The credential that `POST /v1/account/sign-in` returns. It manages only the user's own nodes.");
        schemes.putObject(NODE_SCHEME)
                .put("type", "mutualTLS")
                .put(
                        "description",
                        "A node certificate issued by this cluster. Permissions depend on the node's role and state.");
    }

    private void addErrorResponses(ObjectNode responses) {
        for (ErrorResponse error : ErrorResponse.ALL) {
            ObjectNode response = body(error.description(), ProblemDetails.MEDIA_TYPE, schemas.problem());
            if (error.isRetryable()) {
                response.withObject("/headers/Retry-After")
                        .put("description", "The number of seconds to wait before a retry.")
                        .set("schema", schemas.of(int.class));
            }
            responses.set(error.name(), response);
        }
        responses.set("OtherError", body("Any other error.", ProblemDetails.MEDIA_TYPE, schemas.problem()));
    }

    private ObjectNode operation(ApiRoute route) {
        ApiRoute.OperationName name = Objects.requireNonNull(route.operation(), route.name() + " needs named()");
        ObjectNode operation = object().put("operationId", name.id())
                .put("summary", title(name.id()))
                .put("description", route.description() + "\n\n" + describeAccess(route.allowed()));
        operation.putArray("tags").add(title(name.tag().name()));
        addSecurity(operation, route.allowed());
        for (ApiParameter parameter : route.input().parameters()) {
            operation.withArrayProperty("parameters").add(parameter(parameter));
        }
        if (route.input().usesIdempotencyKey()) {
            operation.withArrayProperty("parameters").add(reference("parameters/IdempotencyKey"));
        }
        Class<?> type = route.input().body();
        if (type != null) {
            ObjectNode body = type == byte[].class
                    ? body("The data to send.", ApiRoute.BINARY, schemas.of(type))
                    : body(javadoc.describe(type), ApiRoute.JSON, schemas.of(type));
            operation.set("requestBody", body.put("required", true));
        }
        return operation.set("responses", responses(route));
    }

    /** Converts an identifier such as {@code addDnsRecord} to "Add DNS record". */
    private static String title(String identifier) {
        String words = identifier.replaceAll("(?<=[a-z0-9])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
        return UPPER_CASE_IN_TITLE
                .matcher(words)
                .replaceAll(match -> match.group().toUpperCase(Locale.ROOT));
    }

    private static String describeAccess(Set<AccessRequirement> allowed) {
        if (allowed.contains(ACCOUNT)) {
            return "Requires an account credential.";
        }
        String backup = allowed.contains(BACKUP) ? " The role `backup` is also allowed." : "";
        return OPERATOR_ROLES.stream()
                .filter(allowed::contains)
                .findFirst()
                .map(role -> "Minimum role: `" + role.name().toLowerCase(Locale.ROOT) + "`." + backup)
                .orElse(allowed.contains(ANYONE) ? "Requires no API credential." : "Requires a node certificate.");
    }

    private static void addSecurity(ObjectNode operation, Set<AccessRequirement> allowed) {
        ArrayNode allowedCallers = operation.putArray(OpenApiDocument.ALLOWED_CALLERS_FIELD);
        allowed.forEach(requirement -> allowedCallers.add(requirement.name().toLowerCase(Locale.ROOT)));
        ArrayNode security = operation.putArray("security");
        if (allowed.contains(ANYONE)) {
            security.addObject();
        }
        if (allowed.contains(ACCOUNT)) {
            security.addObject().putArray(ACCOUNT_SCHEME);
        }
        if (allowed.contains(BACKUP) || !Collections.disjoint(allowed, OPERATOR_ROLES)) {
            security.addObject().putArray(OPERATOR_SCHEME);
        }
        EnumSet<AccessRequirement> nodes = EnumSet.copyOf(allowed);
        nodes.removeAll(OPERATOR_ROLES);
        nodes.removeAll(EnumSet.of(ANYONE, ACCOUNT, BACKUP));
        if (!nodes.isEmpty()) {
            security.addObject().putArray(NODE_SCHEME);
        }
    }

    private ObjectNode parameter(ApiParameter parameter) {
        return object().put("name", parameter.name())
                .put("in", parameter.location().text())
                .put("required", parameter.required())
                .put("description", parameter.description())
                .set("schema", schemas.of(parameter.type()));
    }

    private ObjectNode responses(ApiRoute route) {
        ObjectNode responses = object().set(String.valueOf(route.output().status()), success(route.output()));
        for (ErrorResponse error : ErrorResponse.of(route)) {
            responses.set(String.valueOf(error.status()), reference("responses/" + error.name()));
        }
        return responses.set("default", reference("responses/OtherError"));
    }

    private ObjectNode success(ApiRoute.ResponseSpec output) {
        String mediaType = output.mediaType();
        if (mediaType == null) {
            return object().put("description", "Success, with no response body.");
        }
        if (output.itemType() != null) {
            return body("One page of the list.", mediaType, schemas.pageOf(output.itemType()));
        }
        Class<?> type = output.bodyType();
        if (type == null) {
            type = mediaType.startsWith("text/") ? String.class : byte[].class;
        }
        return body(type.isRecord() ? javadoc.describe(type) : "The requested content.", mediaType, schemas.of(type));
    }

    private static ObjectNode body(String description, String mediaType, ObjectNode schema) {
        ObjectNode body = object().put("description", description);
        body.putObject("content").putObject(mediaType).set("schema", schema);
        return body;
    }

    private static ObjectNode reference(String component) {
        return object().put("$ref", "#/components/" + component);
    }

    private static ObjectNode object() {
        return Json.mapper().createObjectNode();
    }
}
