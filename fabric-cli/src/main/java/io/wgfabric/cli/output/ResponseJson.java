package io.wgfabric.cli.output;

import io.wgfabric.protocol.internal.codec.Json;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Remembers the JSON from which each result of the API was decoded, so that commands can print it as received, including
 * fields that this version does not know. An entry lasts only as long as its result is reachable. Thread-safe.
 */
public final class ResponseJson {
    private static final Map<IdentityKey, JsonNode> RECEIVED = new ConcurrentHashMap<>();
    private static final Cleaner CLEANER = Cleaner.create();

    private ResponseJson() {}

    public static void remember(Object value, JsonNode json) {
        var key = new IdentityKey(value);
        RECEIVED.put(key, json);
        CLEANER.register(value, () -> RECEIVED.remove(key));
    }

    /** Returns the JSON of a result, or an array for a list of results. Any other value is serialized. */
    public static JsonNode of(Object value) {
        if (value instanceof List<?> items) {
            return Json.mapper()
                    .createArrayNode()
                    .addAll(items.stream().map(ResponseJson::of).toList());
        }
        JsonNode json = RECEIVED.get(new IdentityKey(value));
        return json == null ? Json.mapper().valueToTree(value) : json;
    }

    /** Compares by identity, because equal results can come from responses whose unknown fields differ. */
    private static final class IdentityKey extends WeakReference<Object> {
        private final int hash;

        IdentityKey(Object value) {
            super(value);
            hash = System.identityHashCode(value);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            Object value = get();
            return this == other || (value != null && other instanceof IdentityKey key && key.refersTo(value));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
