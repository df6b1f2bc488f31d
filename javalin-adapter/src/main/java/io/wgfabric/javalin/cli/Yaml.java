package io.wgfabric.javalin.cli;

import io.wgfabric.core.codec.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Reads files of YAML, and writes JSON values as YAML in block style (YAML 1.2). JSON's own strings, numbers and empty collections are YAML too,
 * so only what surrounds them is different; a text that could be taken for something else is quoted.
 */
final class Yaml {
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z][A-Za-z0-9_./-]*");
    private static final Pattern RESERVED =
            Pattern.compile("true|false|null|yes|no|on|off|y|n", Pattern.CASE_INSENSITIVE);

    private Yaml() {}

    /**
     * Reads a mapping from YAML, of which JSON is a part.
     *
     * @param key a key that such a file has, for the message about one without any
     * @throws IllegalArgumentException if the file has none; the message names the place
     */
    static ObjectNode read(Path file, long maxBytes, String key) throws IOException {
        if (Files.size(file) > maxBytes) {
            throw new IllegalArgumentException(file + " is larger than " + (maxBytes >> 10) + " KiB");
        }
        try {
            JsonNode tree = YAMLMapper.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build()
                    .readTree(Files.readString(file));
            if (tree instanceof ObjectNode mapping) {
                return mapping;
            }
            throw new IllegalArgumentException(file + " has no keys such as '" + key + ":'");
        } catch (JacksonException e) {
            String line =
                    e.getLocation() == null ? "" : ", line " + e.getLocation().getLineNr();
            throw new IllegalArgumentException(file + line + ": " + e.getOriginalMessage(), e);
        }
    }

    /** @throws IllegalArgumentException if what was read from this file is no such value; the message names the place */
    static <T> T as(JsonNode tree, Class<T> type, Path file) {
        try {
            return Json.mapper().treeToValue(tree, type);
        } catch (JacksonException e) {
            String why = e instanceof ValueInstantiationException && e.getCause() instanceof RuntimeException cause
                    ? (cause instanceof NullPointerException ? "a value is missing" : cause.getMessage())
                    : e.getOriginalMessage().replaceAll(" \\(class [\\w.$]+\\), not marked as ignorable", "");
            throw new IllegalArgumentException(
                    file + ": " + e.getPathReference().replaceAll("[\\w.$]+\\[", "[") + " " + why, e);
        }
    }

    static String of(JsonNode value) {
        StringBuilder out = new StringBuilder();
        if (isBlock(value)) {
            block(value, 0, out);
        } else {
            out.append(scalar(value)).append('\n');
        }
        return out.toString();
    }

    private static boolean isBlock(JsonNode value) {
        return value.isContainer() && !value.isEmpty();
    }

    private static void block(JsonNode value, int depth, StringBuilder out) {
        if (value.isArray()) {
            for (JsonNode item : value) {
                indent(depth, out).append("- ");
                if (item.isObject() && !item.isEmpty()) {
                    // The first field follows the dash on its line; the others are below it.
                    StringBuilder inner = new StringBuilder();
                    block(item, depth + 1, inner);
                    out.append(inner.substring(2 * (depth + 1)));
                } else {
                    entry(item, depth, out);
                }
            }
            return;
        }
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            indent(depth, out).append(text(field.getKey())).append(':');
            if (!isBlock(field.getValue())) {
                out.append(' ');
            }
            entry(field.getValue(), depth, out);
        }
    }

    private static void entry(JsonNode value, int depth, StringBuilder out) {
        if (isBlock(value)) {
            out.append('\n');
            block(value, depth + 1, out);
        } else {
            out.append(scalar(value)).append('\n');
        }
    }

    private static StringBuilder indent(int depth, StringBuilder out) {
        return out.append("  ".repeat(depth));
    }

    private static String scalar(JsonNode value) {
        return value.isString() ? text(value.asString()) : value.toString();
    }

    private static String text(String text) {
        boolean plain = PLAIN.matcher(text).matches() && !RESERVED.matcher(text).matches();
        return plain ? text : quoted(text);
    }

    private static String quoted(String text) {
        return StringNode.valueOf(text).toString();
    }
}
