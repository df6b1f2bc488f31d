package io.wgfabric.protocol.internal.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TextEnum;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * The project-wide JSON mapper. It writes record components in declaration order, value types as strings, bytes in
 * Base64 and times in ISO 8601. Parsing is strict: unknown fields, null primitives and trailing tokens are errors.
 */
public final class Json {
    private static final JsonMapper MAPPER = build();

    private Json() {}

    public static JsonMapper mapper() {
        return MAPPER;
    }

    /**
     * Checks that user input contains no null. Data binding treats null as an omitted field, so a value that was
     * commented out or left unset in a template would select the default, which can be "all ports" or "no expiry".
     *
     * @param input a parser at the start of the input; this method closes it
     * @throws IllegalArgumentException with the JSON Pointer (RFC 6901) of the first null
     */
    public static void requireValues(JsonParser input) {
        try (input) {
            for (JsonToken token = input.nextToken(); token != null; token = input.nextToken()) {
                if (token == JsonToken.VALUE_NULL) {
                    throw new IllegalArgumentException(input.streamReadContext().pathAsPointer()
                            + " has no value; set one, because an empty field does not select the default");
                }
            }
        }
    }

    private static JsonMapper build() {
        return JsonMapper.builder(JsonRecordCodec.FACTORY)
                .changeDefaultVisibility(visibility -> visibility
                        .withFieldVisibility(Visibility.ANY)
                        .withGetterVisibility(Visibility.NONE)
                        .withIsGetterVisibility(Visibility.NONE))
                .changeDefaultPropertyInclusion(include -> include.withValueInclusion(JsonInclude.Include.NON_NULL))
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .withCoercionConfigDefaults(
                        config -> config.setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail))
                .addMixIn(TextEnum.class, TextEnumMixin.class)
                .addModule(valueTypesModule())
                .build();
    }

    /** Gives an enum constant the same spelling in stored, signed and REST formats. */
    interface TextEnumMixin {
        @JsonValue
        String text();
    }

    private static SimpleModule valueTypesModule() {
        SimpleModule module = new SimpleModule("fabric-values");
        JsonRecordCodec.STRING_FORMATS.forEach(format -> register(module, format));
        module.addKeyDeserializer(NodeId.class, new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) {
                return NodeId.isValid(key)
                        ? new NodeId(key)
                        : context.handleWeirdKey(NodeId.class, key, "invalid node ID");
            }
        });
        module.addSerializer(Revision.class, new ValueSerializer<Revision>() {
            @Override
            public void serialize(Revision value, JsonGenerator out, SerializationContext context) {
                out.writeNumber(value.number());
            }
        });
        module.addDeserializer(Revision.class, new ValueDeserializer<Revision>() {
            @Override
            public Revision deserialize(JsonParser in, DeserializationContext context) {
                return new Revision(in.getLongValue());
            }
        });
        var messages = new JsonTypeAdapter.MessageAdapter();
        module.addSerializer(Message.class, new ValueSerializer<Message>() {
            @Override
            public void serialize(Message value, JsonGenerator out, SerializationContext context) {
                messages.write(out, value);
            }
        });
        module.addDeserializer(Message.class, new ValueDeserializer<Message>() {
            @Override
            public Message deserialize(JsonParser in, DeserializationContext context) {
                return messages.read(in);
            }
        });
        return module;
    }

    private static <T> void register(SimpleModule module, JsonRecordCodec.StringFormat<T> format) {
        module.addSerializer(format.type(), new ValueSerializer<T>() {
            @Override
            public void serialize(T value, JsonGenerator out, SerializationContext context) {
                out.writeString(format.format().apply(value));
            }
        });
        module.addDeserializer(format.type(), new ValueDeserializer<T>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) {
                String text = in.getString();
                try {
                    return format.parse().apply(text);
                } catch (IllegalArgumentException e) {
                    String message = e.getMessage();
                    return context.reportInputMismatch(this, "%s", message == null ? "invalid value" : message);
                }
            }
        });
    }
}
