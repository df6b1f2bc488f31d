package io.wgfabric.manager.internal.client;

import io.wgfabric.manager.client.ManagerResponse;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** A response that keeps its JSON, and decodes it on demand. */
final class JsonResponse<T> implements ManagerResponse<T> {
    private final JsonNode json;
    private final boolean stale;
    private final Function<JsonNode, T> decoder;

    JsonResponse(JsonNode json, boolean stale, Function<JsonNode, T> decoder) {
        this.json = json;
        this.stale = stale;
        this.decoder = decoder;
    }

    @Override
    public T value() {
        try {
            return decoder.apply(json);
        } catch (JacksonException e) {
            throw RestFabricClient.unreadable(e);
        }
    }

    @Override
    public boolean isStale() {
        return stale;
    }

    @Override
    public JsonNode json() {
        return json.deepCopy();
    }

    <U> JsonResponse<U> select(Function<JsonNode, JsonNode> part, Function<JsonNode, U> partDecoder) {
        return new JsonResponse<>(part.apply(json()), stale, partDecoder);
    }
}
