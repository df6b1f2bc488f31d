package io.wgfabric.agent.internal.system;

import io.wgfabric.protocol.internal.codec.Json;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.MissingNode;

/**
 * Reads the JSON output of {@code ip} and {@code nft}. It also describes what other programs have configured, and newer
 * versions add fields and kinds of entries, so anything unreadable is skipped.
 */
public final class JsonOutput {
    private static final Logger LOGGER = System.getLogger(JsonOutput.class.getName());

    /** {@code ip} prints the control characters in a name as they are. */
    private static final ObjectReader READER =
            Json.mapper().reader().with(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS);

    private JsonOutput() {}

    /** Returns one document for each command that has printed a line. An unreadable one is a missing node. */
    public static Stream<JsonNode> documents(String output) {
        return output.lines().filter(line -> !line.isBlank()).map(JsonOutput::parse);
    }

    private static JsonNode parse(String line) {
        try {
            return READER.readTree(line);
        } catch (JacksonException e) {
            LOGGER.log(Level.DEBUG, "Skipping unreadable output: {0}", e.getOriginalMessage());
            return MissingNode.getInstance();
        }
    }

    /** Returns the entries of all documents in the output of {@code ip}. */
    public static Stream<JsonNode> entries(String output) {
        return documents(output).flatMap(JsonNode::valueStream);
    }

    /** Converts each entry, and skips those for which the reader returns null or meets an invalid value. */
    public static <T> List<T> read(Stream<JsonNode> entries, Function<JsonNode, @Nullable T> reader) {
        List<T> values = new ArrayList<>();
        entries.forEach(entry -> {
            try {
                T value = reader.apply(entry);
                if (value != null) {
                    values.add(value);
                }
            } catch (IllegalArgumentException | JacksonException e) {
                LOGGER.log(Level.DEBUG, "Skipping the unreadable entry {0}: {1}", entry, e.getMessage());
            }
        });
        return values;
    }

    /** Returns a field that is a string or a number, or an empty string if there is none. */
    public static String text(JsonNode entry, String field) {
        JsonNode value = entry.path(field);
        return value.isString() || value.isNumber() ? value.asString() : "";
    }

    /** Returns whether an entry lists this flag. */
    public static boolean hasFlag(JsonNode entry, String flag) {
        return entry.path("flags").valueStream().anyMatch(value -> flag.equals(value.asString("")));
    }
}
