package io.wgfabric.manager.client;

import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** A manager's response to a successful request. Immutable and thread-safe. */
public final class ManagerResponse<T> {
    private final JsonNode json;
    private final boolean stale;
    private final Function<JsonNode, T> decoder;

    ManagerResponse(JsonNode json, boolean stale, Function<JsonNode, T> decoder) {
        this.json = json;
        this.stale = stale;
        this.decoder = decoder;
    }

    /**
     * Decodes the response into a new value, ignoring fields that this version does not know.
     *
     * @throws FabricClientException of type {@code unreadable} if a known field has an invalid value
     */
    public T value() {
        try {
            return decoder.apply(json);
        } catch (JacksonException e) {
            throw FabricClientException.unreadable(e);
        }
    }

    /** Returns whether the data may be out of date. True if no quorum of managers confirmed the read. */
    public boolean isStale() {
        return stale;
    }

    /** Returns a copy of the JSON as received, including unknown fields. A list is an array of all its items. */
    public JsonNode json() {
        return json.deepCopy();
    }

    <U> ManagerResponse<U> select(Function<JsonNode, JsonNode> part, Function<JsonNode, U> partDecoder) {
        return new ManagerResponse<>(part.apply(json()), stale, partDecoder);
    }
}
