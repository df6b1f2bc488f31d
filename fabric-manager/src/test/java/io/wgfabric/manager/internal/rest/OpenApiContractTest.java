package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import io.wgfabric.manager.internal.rest.routing.OpenApiDocument;
import io.wgfabric.manager.internal.ui.WebUiAssets;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the OpenAPI document and the guarantees that it makes for all routes. */
class OpenApiContractTest extends ManagerTestBase {
    private static final Pattern AGENT_ROUTES = Pattern.compile("\\w+ /v1/(join(/.+)?|heartbeat|flows|probe-results"
            + "|nodes/\\{id}/(keys|endpoints|ipv6|certificate|preshared-keys))");

    private OpenApiValidator openApi;

    @BeforeEach
    void start() throws Exception {
        openApi = OpenApiValidator.of(manager);
    }

    @Test
    void everyRouteHasUniqueOperationId() {
        assertEquals("3.1.1", openApi.document().path("openapi").asString());
        assertTrue(openApi.routes().contains("POST /v1/join"));
        assertTrue(openApi.routes().contains("GET " + "/v1/watch"));
        TreeSet<String> ids = new TreeSet<>();
        for (String route : openApi.routes()) {
            JsonNode operation = openApi.operation(route);
            assertFalse(route.contains(WebUiAssets.PATH), route + " is not part of the API");
            assertTrue(ids.add(operation.path("operationId").asString()), route + ": duplicate operation ID");
            assertFalse(operation.path(OpenApiDocument.ALLOWED_CALLERS_FIELD).isEmpty(), route);
        }
    }

    @Test
    void everyReferenceResolves() {
        for (JsonNode reference : openApi.document().findValues("$ref")) {
            assertFalse(openApi.document().at(reference.asString().substring(1)).isMissingNode(), reference.asString());
        }
    }

    @Test
    @Tag("extended")
    void onlyRequestsOfAgentsMayHaveUnknownFields() throws Exception {
        for (String route : openApi.routes()) {
            String body = SampleRequests.body(route, manager);
            if (body == null || route.equals("POST /v1/relay/frames")) {
                continue;
            }
            String withUnknownField = body.replaceFirst("}$", ",\"colour\":\"red\"}");
            AuthorizedCaller caller = authorizedCaller(route);
            String path = SampleRequests.path(route, caller.node().text(), manager);
            TestResponse response = caller.client().send(method(route), path, withUnknownField);

            boolean rejected = response.status() == 400
                    && response.json().path("detail").asString().contains("'colour'");
            assertEquals(!AGENT_ROUTES.matcher(route).matches(), rejected, route + ": " + response.body());
        }
    }

    @Test
    void servesThePublishedDocument() {
        assertEquals(OpenApiValidator.PUBLISHED.document(), openApi.document());
    }

    @Test
    @Tag("extended")
    void requestFieldsAreRequiredExactlyAsDocumented() throws Exception {
        int checked = 0;
        for (String route : openApi.routes()) {
            JsonNode schema =
                    openApi.resolve(openApi.operation(route).at("/requestBody/content/application~1json/schema"));
            if (schema.isMissingNode()) {
                continue;
            }
            List<String> required = schema.path("required")
                    .valueStream()
                    .map(JsonNode::asString)
                    .toList();
            AuthorizedCaller caller = authorizedCaller(route);
            String path = SampleRequests.path(route, caller.node().text(), manager);
            ObjectNode sample = (ObjectNode) Json.mapper().readTree(SampleRequests.body(route, manager));
            for (String field : required) {
                TestResponse response = caller.client()
                        .send(method(route), path, sample.deepCopy().without(field));
                assertEquals(400, response.status(), route + " without " + field + ": " + response.body());
                assertEquals(
                        "field '" + field + "' is required",
                        response.json().path("detail").asString(),
                        route);
                checked++;
            }
            if (sample.size() > required.size()) {
                TestResponse minimal = caller.client().send(method(route), path, sample.retain(required));
                assertNotEquals(400, minimal.status(), route + " with only " + required + ": " + minimal.body());
            }
        }
        assertTrue(checked >= 50, "only " + checked + " required fields were checked");
    }

    @Test
    void missingNestedFieldIsNamed() throws Exception {
        TestResponse response =
                manager.operatorClient().send("PUT", "/v1/policy", "{\"rules\": [{\"from\": [\"*\"]}]}");
        assertEquals(
                "field 'rules.to' is required", response.json().path("detail").asString());
    }

    @Test
    void validatorDetectsDeviatingResponses() {
        String body = "{\"operator\": \"alice\", \"role\": \"root\", \"expires\": null, \"colour\": \"red\"}";
        TestResponse response =
                new TestResponse(200, body, "application/json", "", "", false, HttpClient.Version.HTTP_2);
        assertEquals(
                List.of("body.name", "body.operator", "body.role", "body.expires", "body.colour"),
                openApi.validate("GET /v1/session", response).stream()
                        .map(violation -> violation.substring(0, violation.indexOf(' ')))
                        .toList());
    }

    @Test
    void pagesAddUpToFullList() throws Exception {
        // Each request would otherwise change the last use of the credential.
        manager.clock.freeze();
        manager.submit(new SetPolicy(AccessPolicy.EMPTY.allowAllPorts("*", "*")));
        List<TunnelStatus> pairs = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            NodeId node = ApiAuthorizationFixture.newNode(manager);
            Heartbeat heartbeat = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                    .build();
            manager.context.presence().recordHeartbeat(node, heartbeat);
            pairs.add(TunnelStatus.direct(node, null)); // null: the handshake age would change between responses
            manager.issueToken(CreateTokenRequest.builder().owner("user" + i).build());
            manager.submit(new CreateTenant("t" + i));
            manager.join(
                    "box-" + i,
                    NodeRole.PEER,
                    manager.issueToken(CreateTokenRequest.builder().tenant("t0").build())
                            .text());
        }
        Heartbeat withPairs = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .peers(3)
                .tunnels(pairs)
                .build();
        manager.context.presence().recordHeartbeat(manager.context.self(), withPairs);
        TestRestClient operator = manager.operatorClient();
        int lists = 0;
        for (String route : openApi.routes()) {
            String schema = openApi.operation(route)
                    .at("/responses/200/content/application~1json/schema/$ref")
                    .asString("");
            if (!schema.endsWith("Page") || route.equals("GET /v1/audit")) {
                continue;
            }
            lists++;
            String path = route.substring(4).replace("{id}", "m1").replace("{tenant}", "t0");
            JsonNode allItems = operator.send("GET", path).json().path("items");
            List<JsonNode> pagedItems = new ArrayList<>();
            @Nullable String next = "";
            while (next != null) {
                JsonNode page = operator.send("GET", path + "?limit=2" + (next.isEmpty() ? "" : "&after=" + next))
                        .json();
                assertTrue(page.path("items").size() <= 2, route);
                page.path("items").forEach(pagedItems::add);
                next = page.path("next").isString() ? page.path("next").asString() : null;
                assertTrue(pagedItems.size() <= allItems.size(), route);
            }
            assertEquals(allItems.valueStream().toList(), pagedItems, route);
        }
        assertTrue(lists >= 2, "expected at least the node and token lists to be paginated");
    }

    @Test
    @Tag("extended")
    void idempotencyKeyDeduplicatesRetriesAndRejectsReuse() throws Exception {
        int idempotentRoutes = 0;
        for (String route : openApi.routes()) {
            if (!openApi.operation(route).path("parameters").toString().contains("IdempotencyKey")) {
                continue;
            }
            idempotentRoutes++;
            String key = UUID.randomUUID().toString();
            AuthorizedCaller caller = authorizedCaller(route);
            String body = SampleRequests.body(route, manager);
            String path = SampleRequests.path(route, caller.node().text(), manager);
            TestResponse first = caller.client().send(method(route), path, body, key);
            TestResponse retry = caller.client().send(method(route), path, body, key);

            assertEquals(first.status(), retry.status(), route + ": " + retry.body());
            assertEquals(first.body(), retry.body(), route);
            if (body == null && !route.contains("{id}")) {
                continue;
            }
            String otherPath = body == null
                    ? SampleRequests.path(
                            route, ApiAuthorizationFixture.newNode(manager).text(), manager)
                    : path;
            TestResponse other =
                    caller.client().send(method(route), otherPath, SampleRequests.body(route, manager), key);
            assertEquals("request-id-reused", other.slug(), route + ": " + other.body());
        }
        assertTrue(idempotentRoutes >= 8, "expected at least 8 routes that accept an Idempotency-Key");
    }

    /** A 405 response must list the allowed methods (RFC 9110 section 15.5.6). */
    @Test
    @Tag("extended")
    void unsupportedMethodReturnsAllowHeader() throws Exception {
        TestRestClient operator = manager.operatorClient();
        for (Map.Entry<String, JsonNode> path : openApi.document().path("paths").properties()) {
            TreeSet<String> allowed = new TreeSet<>();
            path.getValue().propertyNames().forEach(method -> allowed.add(method.toUpperCase(Locale.ROOT)));
            if (allowed.contains("GET")) {
                allowed.add("HEAD");
            }
            String concretePath = path.getKey().replaceAll("\\{[a-z]+}", "x");
            for (String method : List.of("GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE")) {
                if (!allowed.contains(method)) {
                    TestResponse response = operator.send(method, concretePath);
                    assertEquals(405, response.status(), method + " " + concretePath);
                    assertEquals(String.join(", ", allowed), response.allow(), method + " " + concretePath);
                }
            }
        }
    }

    private record AuthorizedCaller(TestRestClient client, NodeId node) {}

    private AuthorizedCaller authorizedCaller(String route) throws Exception {
        if (openApi.isForAccounts(route)) {
            return new AuthorizedCaller(manager.identities().newAccount().client(), manager.context.self());
        }
        if (openApi.isForOperators(route)) {
            NodeId node = ApiAuthorizationFixture.newNode(manager);
            SampleRequests.prepare(route, node, manager);
            return new AuthorizedCaller(manager.operatorClient(), node);
        }
        TestManager.JoinedNode node = manager.join(null, NodeRole.PEER);
        SampleRequests.prepare(route, node.id(), manager);
        return new AuthorizedCaller(manager.clientFor(node), node.id());
    }

    private static String method(String route) {
        return route.substring(0, route.indexOf(' '));
    }
}
