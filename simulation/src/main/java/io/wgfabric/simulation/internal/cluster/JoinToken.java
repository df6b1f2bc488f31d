package io.wgfabric.simulation.internal.cluster;

import tools.jackson.databind.JsonNode;

/** A token with which nodes join a cluster. The text is secret, so {@code toString} omits it. */
public record JoinToken(String id, String text) {
    public static JoinToken of(JsonNode response) {
        return new JoinToken(
                response.path("id").asString(""), response.path("token").asString(""));
    }

    @Override
    public String toString() {
        return "JoinToken[" + id + "]";
    }
}
