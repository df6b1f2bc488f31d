package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.protocol.internal.codec.Json;
import java.net.http.HttpClient.Version;
import tools.jackson.databind.JsonNode;

/** An HTTP response that a test received from a manager. */
public record TestResponse(
        int status, String body, String type, String retryAfter, String allow, boolean stale, Version version) {

    public JsonNode json() {
        return Json.mapper().readTree(body);
    }

    /** Returns the last segment of the RFC 9457 problem type, such as {@code token-expired}. */
    public String slug() {
        return json().path("type").asString("").replace(ProblemDetails.PREFIX, "");
    }

    public static void assertStatus(int expected, TestResponse response) {
        assertEquals(expected, response.status, response.body);
    }

    public static void assertProblem(String expectedSlug, TestResponse response) {
        assertEquals(expectedSlug, response.slug(), response.body);
    }
}
