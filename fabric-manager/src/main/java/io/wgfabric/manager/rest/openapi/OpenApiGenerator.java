package io.wgfabric.manager.rest.openapi;

import static io.wgfabric.manager.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.rest.routing.AccessRequirement.LOOPBACK;
import static io.wgfabric.manager.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.rest.routing.AccessRequirement.VIEWER;

import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.rest.routing.AccessRequirement;
import io.wgfabric.manager.rest.routing.ApiRoute;
import io.wgfabric.manager.rest.routing.ProblemDetails;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Generates the OpenAPI 3.1.1 document of the REST API, solely from the {@code RestRouteTable}. */
public final class OpenApiGenerator {
    private static final String PROBLEM_SCHEMA = ProblemDetails.class.getSimpleName();

    public static final String PATH = "/openapi.json";

    /** The OpenAPI extension field that lists who may call a route, as lower-case {@link AccessRequirement} names. */
    public static final String ALLOWED_CALLERS_FIELD = "x-fabric-admits";

    private static final Set<AccessRequirement> OPERATOR_ROLES = EnumSet.of(VIEWER, OPERATOR, ADMIN);
    private static final Set<AccessRequirement> UNAUTHENTICATED = EnumSet.of(ANYONE, LOOPBACK);
    private static final Pattern PATH_PARAMETER = Pattern.compile("\\{([a-z]+)}");
    private static final String NODE_SCHEME = "node";
    private static final String OPERATOR_SCHEME = "operator";

    private final JsonSchemaGenerator schemas = new JsonSchemaGenerator();

    private OpenApiGenerator() {}

    public static ObjectNode document(List<ApiRoute> routes, String version) {
        return new OpenApiGenerator().generate(routes, version);
    }

    private ObjectNode generate(List<ApiRoute> routes, String version) {
        ObjectNode document = Json.mapper().createObjectNode().put("openapi", "3.1.1");
        document.putObject("info")
                .put("title", "WireGuard Fabric")
                .put("version", version)
                .put("summary", "The REST API of a manager. Any manager can handle any request.");
        ObjectNode paths = document.putObject("paths");
        // Generate request body schemas first: these records reject unknown fields wherever else they appear.
        for (ApiRoute route : routes) {
            if (route.input().body() != null && route.input().body().isRecord()) {
                schemas.of(route.input().body(), true);
            }
        }
        for (ApiRoute route : routes) {
            paths.withObjectProperty(route.path()).set(route.method().toLowerCase(Locale.ROOT), operation(route));
        }
        addProblemSchema();
        ObjectNode components = document.putObject("components");
        ObjectNode byName = components.putObject("schemas");
        schemas.components().forEach(byName::set);
        ObjectNode schemes = components.putObject("securitySchemes");
        schemes.putObject(NODE_SCHEME)
                .put("type", "mutualTLS")
                .put(
                        "description",
                        "A node certificate issued by this cluster. Permissions depend on the node's role and state.");
        schemes.putObject(OPERATOR_SCHEME)
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "An operator credential or a user's ID token. Permissions depend on the role.");
        return document;
    }

    /** Adds the schema of error responses (RFC 9457), listing all problem types as an enum. */
    private void addProblemSchema() {
        schemas.of(ProblemDetails.class, false);
        ObjectNode problem = Objects.requireNonNull(schemas.components().get(PROBLEM_SCHEMA), PROBLEM_SCHEMA);
        ArrayNode types = problem.withObjectProperty("properties")
                .withObjectProperty("type")
                .putArray("enum");
        ProblemDetails.slugs().forEach(slug -> types.add(ProblemDetails.PREFIX + slug));
    }

    private ObjectNode operation(ApiRoute route) {
        ObjectNode operation = Json.mapper().createObjectNode().put("summary", route.summary());
        operation.put("operationId", operationId(route));
        addSecurity(operation, route.allowed());
        ArrayNode parameters = operation.putArray("parameters");
        for (String name : pathParameters(route.path())) {
            addParameter(parameters, name, "path", String.class, "The " + name + " that identifies the resource.");
        }
        for (ApiRoute.QueryParam query : route.input().queries()) {
            addParameter(parameters, query.name(), "query", query.type(), query.description());
        }
        if (route.input().usesIdempotencyKey()) {
            String description = "A unique key that makes the request safe to retry. A retry with the same key returns"
                    + " the original response; a different request with that key is rejected.";
            addParameter(parameters, "Idempotency-Key", "header", String.class, description);
        }
        if (route.input().body() != null) {
            ObjectNode content =
                    operation.putObject("requestBody").put("required", true).putObject("content");
            if (route.input().body() == byte[].class) {
                content.putObject(ApiRoute.BINARY);
            } else {
                content.putObject(ApiRoute.JSON)
                        .set("schema", schemas.of(route.input().body(), true));
            }
        }
        addResponses(operation.putObject("responses"), route);
        return operation;
    }

    /** Returns the operation ID, such as {@code getNodesId} for {@code GET /v1/nodes/{id}}. */
    private static String operationId(ApiRoute route) {
        StringBuilder id = new StringBuilder(route.method().toLowerCase(Locale.ROOT));
        for (String part : route.path().replaceFirst("^/v1", "").split("[^A-Za-z]+", -1)) {
            if (!part.isEmpty()) {
                id.append(part.substring(0, 1).toUpperCase(Locale.ROOT)).append(part.substring(1));
            }
        }
        return id.toString();
    }

    private static void addSecurity(ObjectNode operation, Set<AccessRequirement> allowed) {
        ArrayNode allowedCallers = operation.putArray(ALLOWED_CALLERS_FIELD);
        allowed.forEach(requirement -> allowedCallers.add(requirement.name().toLowerCase(Locale.ROOT)));
        ArrayNode security = operation.putArray("security");
        if (!Collections.disjoint(allowed, UNAUTHENTICATED)) {
            security.addObject();
        }
        if (!Collections.disjoint(allowed, OPERATOR_ROLES)) {
            security.addObject().putArray(OPERATOR_SCHEME);
        }
        EnumSet<AccessRequirement> nodes = EnumSet.copyOf(allowed);
        nodes.removeAll(OPERATOR_ROLES);
        nodes.removeAll(UNAUTHENTICATED);
        if (!nodes.isEmpty()) {
            security.addObject().putArray(NODE_SCHEME);
        }
    }

    private static List<String> pathParameters(String path) {
        Matcher matcher = PATH_PARAMETER.matcher(path);
        return matcher.results().map(match -> match.group(1)).toList();
    }

    private void addParameter(ArrayNode parameters, String name, String in, Class<?> type, String description) {
        parameters
                .addObject()
                .put("name", name)
                .put("in", in)
                .put("required", in.equals("path"))
                .put("description", description)
                .set("schema", schemas.of(type, false));
    }

    private void addResponses(ObjectNode responses, ApiRoute route) {
        ApiRoute.ResponseSpec output = route.output();
        ObjectNode success = responses
                .putObject(String.valueOf(output.status()))
                .put("description", output.status() == 204 ? "Success, with no response body." : "Success.");
        if (output.mediaType() != null) {
            ObjectNode content = success.putObject("content").putObject(output.mediaType());
            if (output.itemType() != null) {
                content.set("schema", schemas.pageOf(output.itemType()));
            } else if (output.bodyType() != null) {
                content.set("schema", schemas.of(output.bodyType(), false));
            }
        }
        for (int status : errorStatuses(route)) {
            responses
                    .putObject(String.valueOf(status))
                    .put("description", describeStatus(status))
                    .putObject("content")
                    .putObject(ProblemDetails.MEDIA_TYPE)
                    .putObject("schema")
                    .put("$ref", "#/components/schemas/" + PROBLEM_SCHEMA);
        }
    }

    /** Returns the error statuses that a route can produce, derived from its inputs and allowed callers. */
    private static SortedSet<Integer> errorStatuses(ApiRoute route) {
        SortedSet<Integer> statuses = new TreeSet<>(route.output().errorStatuses());
        boolean hasPathParameter = PATH_PARAMETER.matcher(route.path()).find();
        if (!route.allowed().contains(ANYONE)) {
            statuses.add(401);
            statuses.add(403);
        }
        if (hasPathParameter
                || route.input().usesIdempotencyKey()
                || route.input().body() != null
                || !route.input().queries().isEmpty()) {
            statuses.add(400);
        }
        if (hasPathParameter) {
            statuses.add(404);
        }
        if (route.input().body() != null) {
            statuses.add(413);
        }
        if (route.input().usesIdempotencyKey()) {
            statuses.add(409);
        }
        statuses.add(429);
        statuses.add(503);
        return statuses;
    }

    private static String describeStatus(int status) {
        return switch (status) {
            case 400 -> "The request is invalid.";
            case 401 -> "No valid credential for this cluster was presented.";
            case 403 -> "The credential does not permit this operation.";
            case 404 -> "The resource was not found.";
            case 409 -> "The request conflicts with the current state.";
            case 413 -> "The request body is too large.";
            case 424 -> "The identity provider returned no usable response.";
            case 429 -> "Too many requests from this address. Retry after the delay in Retry-After.";
            case 503 -> "Temporarily unavailable. Retry after the delay in Retry-After, or try another manager.";
            default -> "The request was rejected.";
        };
    }
}
