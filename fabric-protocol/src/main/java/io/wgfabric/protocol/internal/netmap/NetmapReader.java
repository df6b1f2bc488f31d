package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.protocol.internal.codec.Json;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses netmaps and deltas, which a later release may have written.
 *
 * <p>A netmap whose {@link Netmap#minFeatureLevel} is unsupported may have rules that this build cannot parse.
 * Rejecting it would leave the previous netmap active, with its wider policy and its removed peers. It is therefore
 * read without its policy and DNS settings.
 */
public final class NetmapReader {
    private NetmapReader() {}

    public static Netmap readNetmap(byte[] json) {
        return read(json, Netmap.class, "");
    }

    static NetmapDelta readDelta(byte[] json) {
        return read(json, NetmapDelta.class, "/header");
    }

    private static <T> T read(byte[] json, Class<T> type, String headerPointer) {
        try {
            return Json.readTolerant(json, type);
        } catch (JacksonException e) {
            JsonNode document = Json.mapper().readTree(json);
            if (Format1NetmapReader.isNeededFor(document.at(headerPointer))) {
                return Format1NetmapReader.read(json, type);
            }
            if (!(document.at(headerPointer) instanceof ObjectNode header)
                    || !Netmap.isUnsupported(header.path("minFeatureLevel").asInt(0))) {
                throw e;
            }
            header.remove(List.of("rules", "dns"));
            if (header.path("spoke") instanceof ObjectNode spoke) {
                spoke.remove("filter");
            }
            return Json.readTolerant(Json.mapper().writeValueAsBytes(document), type);
        }
    }
}
