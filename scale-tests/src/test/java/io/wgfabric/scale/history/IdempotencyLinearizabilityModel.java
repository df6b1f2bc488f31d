package io.wgfabric.scale.history;

import org.jspecify.annotations.Nullable;

/**
 * A linearizability model of idempotent requests. Every retry of a request ID returns the first response. The input is
 * the request ID. The state is the first response, or an empty string if there is none yet.
 */
public final class IdempotencyLinearizabilityModel implements LinearizabilityModel<String, String, String> {
    private static final String NONE = "";

    @Override
    public String initial() {
        return NONE;
    }

    @Override
    public @Nullable String step(String firstResponse, String input, @Nullable String output) {
        if (output == null) {
            // The request may have been applied, but its response is unknown until a retry observes it.
            return firstResponse;
        }
        return firstResponse.equals(NONE) || firstResponse.equals(output) ? output : null;
    }
}
