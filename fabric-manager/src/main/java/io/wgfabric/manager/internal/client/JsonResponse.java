package io.wgfabric.manager.internal.client;

import io.wgfabric.manager.client.ManagerResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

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

    /** Keeps the matching items of a list. It decodes each item only once, because a list can have thousands. */
    static <E> JsonResponse<List<E>> filter(JsonResponse<List<E>> list, Predicate<E> condition) {
        List<E> items = list.value();
        List<E> matches = new ArrayList<>();
        ArrayNode matchesJson = JsonNodeFactory.instance.arrayNode();
        for (int i = 0; i < items.size(); i++) {
            if (condition.test(items.get(i))) {
                matches.add(items.get(i));
                matchesJson.add(list.json.get(i));
            }
        }
        return new JsonResponse<>(matchesJson, list.stale, json -> List.copyOf(matches));
    }
}
