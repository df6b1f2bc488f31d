package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.protocol.internal.codec.Json;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLParser;

/** Parses YAML for both the REST API and the CLI, so that they accept the same documents. Thread-safe. */
public final class StrictYamlParser {
    private StrictYamlParser() {}

    /**
     * Parses a mapping in YAML 1.2 or JSON. The caller limits its size.
     *
     * @param source the name of the document in errors
     * @param exampleKey a key to suggest if the document is not a mapping
     * @throws IllegalArgumentException if the text is malformed, or has an alias, a duplicate key, an empty value or a
     *     second document
     */
    public static ObjectNode parse(byte[] text, String source, String exampleKey) {
        try {
            YAMLMapper mapper = YAMLMapper.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build();
            if (!(mapper.readTree(text) instanceof ObjectNode mapping)) {
                throw new IllegalArgumentException(
                        "the document must be a mapping with keys such as '" + exampleKey + ":'");
            }
            rejectAliases((YAMLParser) mapper.createParser(text));
            Json.requireValues(mapper.treeAsTokens(mapping));
            return mapping;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        } catch (JacksonException e) {
            String line =
                    e.getLocation() == null ? "" : ", line " + e.getLocation().getLineNr();
            // The indented lines repeat the position and quote the document, which may contain a secret.
            String reason = e.getOriginalMessage()
                    .lines()
                    .filter(part -> !part.isEmpty() && !part.startsWith(" "))
                    .collect(Collectors.joining(": "));
            throw new IllegalArgumentException(source + line + ": " + reason, e);
        }
    }

    /** Rejects YAML aliases, for which the parser returns the anchor's name instead of its value. */
    private static void rejectAliases(YAMLParser input) {
        try (input) {
            while (input.nextToken() != null) {
                if (input.isCurrentAlias()) {
                    throw new StreamReadException(input, "YAML aliases are not supported; repeat the value");
                }
            }
        }
    }
}
