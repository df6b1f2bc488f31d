package io.wgfabric.simulation.cluster;

import tools.jackson.databind.JsonNode;

/**
 * A token with which nodes join a cluster.
 *
 * @param id the token ID, used to revoke it
 * @param text the secret, which {@code toString} omits
 */
public record JoinToken(String id, String text) {
    /** Parses the response to a token creation request. */
    public static JoinToken of(JsonNode response) {
        return new JoinToken(
                response.path("id").asString(""), response.path("token").asString(""));
    }

    @Override
    public String toString() {
        return "JoinToken[" + id + "]";
    }
}
