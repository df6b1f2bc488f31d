package io.wgfabric.core.codec;

import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Cursor;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Selector;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.wire.PairReport;
import java.io.ByteArrayOutputStream;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.DeserializationFeature;

/**
 * Reads and writes records in the dialect of {@link Json}, by the same parser and generator, but without Jackson's data
 * binding: an agent would keep all the classes of that for the sake of a dozen records. A type with a part that is not
 * known here is left to {@link Json}. This class reads more strictly than that: no text or fraction for a whole number,
 * no constant by its number, and no name twice.
 */
public final class Records {
    private static final int MAX_DEPTH = 32;

    /**
     * The greatest length of a string: a signed configuration travels as one, and whoever reads from the network limits
     * the whole body.
     */
    private static final int MAX_STRING = 64 << 20;

    static final JsonFactory FACTORY = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxStringLength(MAX_STRING)
                    .build())
            .build();

    /** A type whose values are written as text. */
    record Text<T>(Class<T> type, Function<T, String> format, Function<String, T> parse) {
        Text(Class<T> type, Function<String, T> parse) {
            this(type, Object::toString, parse);
        }
    }

    static final List<Text<?>> TEXTS = List.of(
            new Text<>(Address.class, Address::parse),
            new Text<>(Prefix.class, Prefix::parse),
            new Text<>(Endpoint.class, Endpoint::parse),
            new Text<>(PublicKey.class, PublicKey::parse),
            new Text<>(ClusterId.class, ClusterId::parse),
            new Text<>(NodeId.class, NodeId::parse),
            new Text<>(TokenId.class, TokenId::parse),
            new Text<>(OperatorId.class, OperatorId::parse),
            new Text<>(RequestId.class, RequestId::parse),
            new Text<>(NodeName.class, NodeName::parse),
            new Text<>(PairReport.class, PairReport::parse),
            new Text<>(Selector.class, Selector::parse),
            new Text<>(Cursor.class, Cursor::parse),
            new Text<>(PortRange.class, PortRange::parse),
            new Text<>(
                    Bytes.class,
                    bytes -> Base64.getEncoder().encodeToString(bytes.toArray()),
                    text -> Bytes.of(Base64.getDecoder().decode(text))));

    private Records() {}

    /** Finds out how a type is written, which its first use would have to wait for. */
    public static void prepare(Class<?> type) {
        var unused = Form.of(type);
    }

    /** @throws JacksonException if it is not the JSON of such a value */
    public static <T> T read(byte[] json, Class<T> type) {
        Form form = Form.of(type);
        if (form == null) {
            return Json.mapper().readValue(json, type);
        }
        try (JsonParser in = FACTORY.createParser(ObjectReadContext.empty(), json)) {
            return type.cast(whole(in, form));
        }
    }

    /** @throws JacksonException if it is not the JSON of such a value */
    public static <T> T read(String json, Class<T> type) {
        Form form = Form.of(type);
        if (form == null) {
            return Json.mapper().readValue(json, type);
        }
        try (JsonParser in = FACTORY.createParser(ObjectReadContext.empty(), json)) {
            return type.cast(whole(in, form));
        }
    }

    /** Marks a parser whose unknown fields are passed over. */
    static final class Lenient extends JsonParserDelegate {
        Lenient(JsonParser parser) {
            super(parser);
        }
    }

    /**
     * Reads the answer of a manager, which may be newer and say more. What is signed or stored is never read so: a field
     * that is not understood there could be a rule that is not kept.
     *
     * @throws JacksonException if it is not the JSON of such a value
     */
    public static <T> T readAnswer(byte[] json, Class<T> type) {
        Form form = Form.of(type);
        if (form == null) {
            return Json.mapper()
                    .readerFor(type)
                    .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(json);
        }
        try (JsonParser in = new Lenient(FACTORY.createParser(ObjectReadContext.empty(), json))) {
            return type.cast(whole(in, form));
        }
    }

    private static Object whole(JsonParser in, Form form) {
        in.nextToken();
        Object value = form.read(in);
        if (in.nextToken() != null) {
            throw new StreamReadException(in, "there is more after the value");
        }
        return value;
    }

    /** Writes the same bytes as {@link Json}. */
    public static byte[] write(Object value) {
        Form form = Form.of(value.getClass());
        if (form == null) {
            return Json.mapper().writeValueAsBytes(value);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
        try (JsonGenerator out = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
            form.write(out, value);
        }
        return bytes.toByteArray();
    }

    /**
     * Returns the texts, numbers and truth values of an object, as text and by their names; what else it has is left
     * out.
     *
     * @throws JacksonException if it is not JSON
     */
    public static Map<String, String> scalars(byte[] json) {
        Map<String, String> scalars = new HashMap<>();
        try (JsonParser in = FACTORY.createParser(ObjectReadContext.empty(), json)) {
            if (in.nextToken() == JsonToken.START_OBJECT) {
                for (String name = in.nextName(); name != null; name = in.nextName()) {
                    in.nextToken();
                    @Nullable String text = in.getValueAsString();
                    if (text != null) {
                        scalars.put(name, text);
                    }
                    in.skipChildren();
                }
            }
        }
        return scalars;
    }
}
