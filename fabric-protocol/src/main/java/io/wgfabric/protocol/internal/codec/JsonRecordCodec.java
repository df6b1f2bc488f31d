package io.wgfabric.protocol.internal.codec;

import io.wgfabric.api.AuditLogCursor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.TunnelStatus;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.policy.PolicySelector;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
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
 * A JSON codec for Java records. It avoids Jackson data binding so that an agent loads fewer classes. The format is the
 * same as that of {@link Json}. Unsupported types fall back to {@link Json}.
 *
 * <p>Parsing is stricter than data binding: it rejects strings or fractions for integers, enum ordinals and duplicate
 * fields.
 */
public final class JsonRecordCodec {
    private static final int MAX_DEPTH = 32;

    /**
     * The maximum length of a JSON string. It must be large enough for a signed netmap. Network readers limit the body
     * size themselves.
     */
    private static final int MAX_STRING_LENGTH = 64 << 20;

    static final JsonFactory FACTORY = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxStringLength(MAX_STRING_LENGTH)
                    .build())
            .build();

    /** The string representation of a value type. */
    record StringFormat<T>(Class<T> type, Function<T, String> format, Function<String, T> parse) {
        StringFormat(Class<T> type, Function<String, T> parse) {
            this(type, Object::toString, parse);
        }
    }

    static final List<StringFormat<?>> STRING_FORMATS = List.of(
            new StringFormat<>(Address.class, Address::parse),
            new StringFormat<>(Prefix.class, Prefix::parse),
            new StringFormat<>(Endpoint.class, Endpoint::parse),
            new StringFormat<>(PublicKey.class, PublicKey::parse),
            new StringFormat<>(ClusterId.class, ClusterId::parse),
            new StringFormat<>(NodeId.class, NodeId::parse),
            new StringFormat<>(TokenId.class, TokenId::parse),
            new StringFormat<>(OperatorId.class, OperatorId::parse),
            new StringFormat<>(RequestId.class, RequestId::parse),
            new StringFormat<>(NodeName.class, NodeName::parse),
            new StringFormat<>(DnsName.class, DnsName::new),
            new StringFormat<>(TunnelStatus.class, TunnelStatus::parse),
            new StringFormat<>(PolicySelector.class, PolicySelector::parse),
            new StringFormat<>(AuditLogCursor.class, AuditLogCursor::parse),
            new StringFormat<>(PortRange.class, PortRange::parse),
            new StringFormat<>(
                    Bytes.class,
                    bytes -> Base64.getEncoder().encodeToString(bytes.toArray()),
                    text -> Bytes.of(Base64.getDecoder().decode(text))));

    private JsonRecordCodec() {}

    /** Prepares the JSON reader and writer for a type in advance, so that their first use is fast. */
    public static void warmUp(Class<?> type) {
        var unused = JsonTypeAdapter.of(type);
    }

    /** Parses JSON bytes. Throws {@link JacksonException} if they are not a valid value of the type. */
    public static <T> T read(byte[] json, Class<T> type) {
        JsonTypeAdapter adapter = JsonTypeAdapter.of(type);
        return adapter == null ? Json.mapper().readValue(json, type) : type.cast(readDocument(parser(json), adapter));
    }

    public static <T> T read(String json, Class<T> type) {
        JsonTypeAdapter adapter = JsonTypeAdapter.of(type);
        if (adapter == null) {
            return Json.mapper().readValue(json, type);
        }
        return type.cast(readDocument(FACTORY.createParser(ObjectReadContext.empty(), json), adapter));
    }

    /** A JSON parser wrapper that tells the type adapters to ignore unknown fields. */
    static final class LenientParser extends JsonParserDelegate {
        LenientParser(JsonParser parser) {
            super(parser);
        }
    }

    /**
     * Parses a message from another node, and ignores unknown fields because the sender may run a newer release. Do not
     * use this for a user's input, where an unknown field is a mistake, or for the replicated state, where ignoring one
     * would make the replicas diverge.
     *
     * @throws JacksonException if the JSON is not a valid value of the type
     */
    public static <T> T readTolerant(byte[] json, Class<T> type) {
        JsonTypeAdapter adapter = JsonTypeAdapter.of(type);
        if (adapter == null) {
            return Json.mapper()
                    .readerFor(type)
                    .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(json);
        }
        return type.cast(readDocument(new LenientParser(parser(json)), adapter));
    }

    /** Returns a streaming parser with this codec's limits. */
    public static JsonParser parser(byte[] json) {
        return FACTORY.createParser(ObjectReadContext.empty(), json);
    }

    /** Returns a streaming generator that writes the same bytes as {@link #write}. */
    public static JsonGenerator generator(OutputStream out) {
        return FACTORY.createGenerator(ObjectWriteContext.empty(), out);
    }

    private static Object readDocument(JsonParser in, JsonTypeAdapter adapter) {
        try (in) {
            in.nextToken();
            Object value = adapter.read(in);
            if (in.nextToken() != null) {
                throw new StreamReadException(in, "unexpected content after the JSON value");
            }
            return value;
        }
    }

    /** Serializes a value to JSON, producing the same bytes as {@link Json#mapper}. */
    public static byte[] write(Object value) {
        JsonTypeAdapter adapter = JsonTypeAdapter.of(value.getClass());
        if (adapter == null) {
            return Json.mapper().writeValueAsBytes(value);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
        try (JsonGenerator out = generator(bytes)) {
            adapter.write(out, value);
        }
        return bytes.toByteArray();
    }

    /** Returns the top-level string, number and boolean fields of a JSON object as strings, by name. */
    public static Map<String, String> scalars(byte[] json) {
        Map<String, String> scalars = new HashMap<>();
        try (JsonParser in = parser(json)) {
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

    /** Returns whether a type is encoded without data binding. */
    public static boolean supports(Class<?> type) {
        return JsonTypeAdapter.of(type) != null;
    }
}
