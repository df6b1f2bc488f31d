package io.wgfabric.manager.client;

import tools.jackson.databind.JsonNode;

/** A manager's response to a successful request. Immutable and thread-safe. */
public interface ManagerResponse<T> {
    /**
     * Decodes the response into a new value, ignoring fields that this version does not know.
     *
     * @throws FabricClientException of type {@code unreadable} if a known field has an invalid value, or if an access
     *     policy has an unknown field, which may restrict access
     */
    T value();

    /** Returns whether the data may be out of date. True if no quorum of managers confirmed the read. */
    boolean isStale();

    /** Returns a copy of the JSON as received, including unknown fields. A list is an array of all its items. */
    JsonNode json();
}
