package io.wgfabric.manager.rest;

import io.wgfabric.core.codec.Json;
import java.net.http.HttpClient.Version;
import tools.jackson.databind.JsonNode;

/** The answer of a manager. */
record Reply(int status, String body, String type, String retryAfter, String allow, boolean stale, Version version) {

    JsonNode json() {
        return Json.mapper().readTree(body);
    }

    /** Returns the last part of the problem's type. */
    String slug() {
        return json().path("type").asString("").replace(Problem.PREFIX, "");
    }
}
