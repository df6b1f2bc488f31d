package io.wgfabric.client.internal.rest;

import java.io.InputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Carries requests to the REST API of a manager, and retries them during a change of the leader. Thread-safe. */
public interface Transport extends AutoCloseable {
    /**
     * @param path the path and the query, percent-encoded
     * @param body a {@link ControlPlaneClient.YamlBody}, or a value to send as JSON; null for none
     * @param requestId the idempotency key of all attempts
     */
    record Request(String method, String path, @Nullable Object body, String requestId, Map<String, String> headers) {
        /** Omits the body, which may contain a secret. */
        @Override
        public String toString() {
            return method + " " + path;
        }
    }

    /** Returns the body of the response, or throws {@link ControlPlaneException}. */
    String send(Request request);

    /** Returns the binary body of a {@code GET} request, or throws {@link ControlPlaneException}. */
    InputStream download(String path);

    @Override
    void close();
}
