package io.wgfabric.protocol.internal.codec;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.state.AuditLogCursor;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.policy.PolicySelector;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleModule;

/** The JSON representations of the value types, most of which are strings. */
final class JsonValueTypes {
    /** The string representation of a value type. */
    private record StringFormat<T>(Class<T> type, Function<T, String> format, Function<String, T> parse) {
        StringFormat(Class<T> type, Function<String, T> parse) {
            this(type, Object::toString, parse);
        }
    }

    private static final List<StringFormat<?>> STRING_FORMATS = List.of(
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
            new StringFormat<>(Topology.class, Topology::text, Topology::parse),
            new StringFormat<>(
                    Bytes.class,
                    bytes -> Base64.getEncoder().encodeToString(bytes.toArray()),
                    text -> Bytes.of(Base64.getDecoder().decode(text))));

    private JsonValueTypes() {}

    static SimpleModule module() {
        SimpleModule module = new SimpleModule("fabric-values");
        STRING_FORMATS.forEach(format -> register(module, format));
        module.addSerializer(Revision.class, new ValueSerializer<Revision>() {
            @Override
            public void serialize(Revision value, JsonGenerator out, SerializationContext context) {
                out.writeNumber(value.number());
            }
        });
        module.addDeserializer(Revision.class, new ValueDeserializer<Revision>() {
            @Override
            public Revision deserialize(JsonParser in, DeserializationContext context) {
                if (!in.hasToken(JsonToken.VALUE_NUMBER_INT) || in.getLongValue() < 0) {
                    return context.reportInputMismatch(this, "a revision must be a non-negative integer");
                }
                return new Revision(in.getLongValue());
            }
        });

        module.addSerializer(Message.class, new ValueSerializer<Message>() {
            @Override
            public void serialize(Message value, JsonGenerator out, SerializationContext context) {
                writeMessage(value, out);
            }
        });
        module.addDeserializer(Message.class, new ValueDeserializer<Message>() {
            @Override
            public Message deserialize(JsonParser in, DeserializationContext context) {
                return readMessage(in, context);
            }
        });
        return module;
    }

    private static <T> void register(SimpleModule module, StringFormat<T> format) {
        module.addSerializer(format.type(), new ValueSerializer<T>() {
            @Override
            public void serialize(T value, JsonGenerator out, SerializationContext context) {
                out.writeString(format.format().apply(value));
            }
        });
        module.addKeyDeserializer(format.type(), new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) {
                try {
                    return format.parse().apply(key);
                } catch (IllegalArgumentException | DateTimeException e) {
                    return context.handleWeirdKey(format.type(), key, "%s", e.getMessage());
                }
            }
        });
        module.addDeserializer(format.type(), new ValueDeserializer<T>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) {
                if (!in.hasToken(JsonToken.VALUE_STRING)
                        && !context.isEnabled(MapperFeature.ALLOW_COERCION_OF_SCALARS)) {
                    return context.reportInputMismatch(this, "expected a string");
                }
                String text = in.getString();
                try {
                    return format.parse().apply(text);
                } catch (IllegalArgumentException | DateTimeException e) {
                    String message = e.getMessage();
                    return context.reportInputMismatch(this, "%s", message == null ? "invalid value" : message);
                }
            }
        });
    }

    /** Returns a module that accepts times only in ISO 8601. By default, Jackson also reads them from numbers. */
    static SimpleModule isoTimesModule() {
        SimpleModule module = new SimpleModule("fabric-iso-times");
        register(module, new StringFormat<>(Instant.class, Instant::parse));
        register(module, new StringFormat<>(Duration.class, Duration::parse));
        return module;
    }

    /** Writes a message as an array of its code and its arguments. */
    private static void writeMessage(Message message, JsonGenerator out) {
        out.writeStartArray();
        out.writeString(message.code());
        for (Object argument : message.arguments()) {
            if (argument instanceof Message nested) {
                writeMessage(nested, out);
            } else {
                out.writeString((String) argument);
            }
        }
        out.writeEndArray();
    }

    private static Message readMessage(JsonParser in, DeserializationContext context) {
        if (!in.isExpectedStartArrayToken() || in.nextToken() != JsonToken.VALUE_STRING) {
            return context.reportInputMismatch(Message.class, "expected an array that starts with a message code");
        }
        String code = in.getString();
        List<Object> arguments = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            arguments.add(in.hasToken(JsonToken.VALUE_STRING) ? in.getString() : readMessage(in, context));
        }
        return new Message(code, arguments);
    }
}
