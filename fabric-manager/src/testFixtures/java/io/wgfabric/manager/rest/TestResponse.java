package io.wgfabric.manager.rest;

import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.rest.routing.ProblemDetails;
import java.net.http.HttpClient.Version;
import tools.jackson.databind.JsonNode;

/** An HTTP response that a test received from a manager. */
record TestResponse(
        int status, String body, String type, String retryAfter, String allow, boolean stale, Version version) {

    JsonNode json() {
        return Json.mapper().readTree(body);
    }

    /** Returns the slug (last URN segment) of the problem type. */
    String slug() {
        return json().path("type").asString("").replace(ProblemDetails.PREFIX, "");
    }
}
