package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.stream.Stream;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads a netmap of {@linkplain io.wgfabric.protocol.internal.StorageFormat format 1}, whose rules can select tags that
 * are now reserved, such as {@code tenant:acme}. An upgraded peer thus restores its tunnels from the netmap that it has
 * stored, and enforces the same rules.
 */
final class Format1NetmapReader {
    private static final String TAG = "tag:";

    private Format1NetmapReader() {}

    /** Returns whether a netmap's rules have a selector that only format 1 allows. */
    static boolean isNeededFor(JsonNode netmap) {
        return Stream.of("from", "to")
                .flatMap(side -> netmap.findValues(side).stream())
                .flatMap(JsonNode::valueStream)
                .anyMatch(selector -> selector.isString() && isRetired(selector.asString()));
    }

    static <T> T read(byte[] json, Class<T> type) {
        var selectors = new ValueDeserializer<PolicySelector>() {
            @Override
            public PolicySelector deserialize(JsonParser in, DeserializationContext context) {
                String text = context.readValue(in, String.class);
                return isRetired(text)
                        ? new PolicySelector(PolicySelector.Kind.TAG, text.substring(TAG.length()))
                        : PolicySelector.parse(text);
            }
        };
        return Json.mapper()
                .rebuild()
                .addModule(new SimpleModule("format-1").addDeserializer(PolicySelector.class, selectors))
                .build()
                .readValue(json, type);
    }

    private static boolean isRetired(String selector) {
        if (!selector.startsWith(TAG)) {
            return false;
        }
        String tag = selector.substring(TAG.length());
        return PolicySelector.isReservedTag(tag) || !PolicySelector.isValidTag(tag);
    }
}
