package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.ByteArrayInputStream;
import java.util.Iterator;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ParserException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.NullNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Parses YAML for both the REST API and the CLI, so that they accept the same documents. It avoids Jackson's YAML
 * module, whose presence on the class path makes a Spring application read and write YAML. Thread-safe.
 */
public final class StrictYamlParser {
    private static final int MAX_DEPTH = 32;

    /** The unquoted scalars that are not strings (YAML 1.2 section 10.2.2). */
    private static final Pattern JSON_LITERAL =
            Pattern.compile("null|true|false|-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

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
            if (!(readDocument(text) instanceof ObjectNode mapping)) {
                throw new IllegalArgumentException(
                        "the document must be a mapping with keys such as '" + exampleKey + ":'");
            }
            Json.requireValues(Json.mapper().treeAsTokens(mapping));
            return mapping;
        } catch (MarkedYamlEngineException e) {
            // The exception's own message quotes the document, which may contain a secret.
            String line = e.getProblemMark()
                    .map(mark -> ", line " + (mark.getLine() + 1))
                    .orElse("");
            String context = e.getContext() == null || e.getContext().isEmpty() ? "" : e.getContext() + ": ";
            throw new IllegalArgumentException(source + line + ": " + context + e.getProblem(), e);
        } catch (IllegalArgumentException | YamlEngineException | JacksonException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        }
    }

    private static JsonNode readDocument(byte[] text) {
        LoadSettings settings = LoadSettings.builder().build();
        var reader = new StreamReader(settings, new YamlUnicodeReader(new ByteArrayInputStream(text)));
        Iterator<Event> events = new ParserImpl(settings, reader);
        JsonNode document = null;
        while (events.hasNext()) {
            if (events.next().getEventId() == Event.ID.DocumentStart) {
                Event first = events.next();
                if (document != null) {
                    throw error(first, "a second YAML document is not supported");
                }
                document = readValue(first, events, 1);
            }
        }
        return document == null ? NullNode.getInstance() : document;
    }

    private static JsonNode readValue(Event first, Iterator<Event> events, int depth) {
        if (depth > MAX_DEPTH) {
            throw error(first, "the nesting depth exceeds " + MAX_DEPTH);
        }
        return switch (first.getEventId()) {
            case Scalar -> readScalar((ScalarEvent) first);
            case SequenceStart -> readSequence(events, depth);
            case MappingStart -> readMapping(events, depth);
            default -> throw error(first, "YAML aliases are not supported; repeat the value");
        };
    }

    private static ArrayNode readSequence(Iterator<Event> events, int depth) {
        ArrayNode sequence = Json.mapper().createArrayNode();
        for (Event event = events.next(); event.getEventId() != Event.ID.SequenceEnd; event = events.next()) {
            sequence.add(readValue(event, events, depth + 1));
        }
        return sequence;
    }

    private static ObjectNode readMapping(Iterator<Event> events, int depth) {
        ObjectNode mapping = Json.mapper().createObjectNode();
        for (Event event = events.next(); event.getEventId() != Event.ID.MappingEnd; event = events.next()) {
            if (!(event instanceof ScalarEvent key)) {
                throw error(event, "a key must be a string");
            }
            if (mapping.has(key.getValue())) {
                throw error(key, "Duplicate key '" + key.getValue() + "'");
            }
            mapping.set(key.getValue(), readValue(events.next(), events, depth + 1));
        }
        return mapping;
    }

    private static JsonNode readScalar(ScalarEvent scalar) {
        String value = scalar.getValue();
        if (scalar.getTag().isPresent()) {
            throw error(scalar, "YAML tags are not supported; quote a string that begins with '!'");
        }
        if (scalar.isPlain() && (value.isEmpty() || value.equals("~"))) {
            return NullNode.getInstance();
        }
        return scalar.isPlain() && JSON_LITERAL.matcher(value).matches()
                ? Json.mapper().readTree(value)
                : StringNode.valueOf(value);
    }

    private static ParserException error(Event event, String problem) {
        return new ParserException(problem, event.getStartMark());
    }
}
