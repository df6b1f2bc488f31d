package io.wgfabric.simulation.cluster;

import tools.jackson.databind.JsonNode;

/**
 * A token with which nodes join a cluster.
 *
 * @param id the name of the token, by which it is revoked
 * @param text the secret; shown nowhere
 */
public record JoinToken(String id, String text) {
    /** Reads the answer to a request for a token. */
    public static JoinToken of(JsonNode answer) {
        return new JoinToken(
                answer.path("id").asString(""), answer.path("token").asString(""));
    }

    @Override
    public String toString() {
        return "JoinToken[" + id + "]";
    }
}
