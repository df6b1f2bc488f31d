package io.wgfabric.core.internal.codec;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.SettingFields;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.CommandRegistry;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.annotation.JsonTypeIdResolver;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.impl.TypeIdResolverBase;

/**
 * Encodes and decodes Raft commands, their results and snapshots. Equal values produce equal bytes.
 *
 * <p>Decoding throws {@link CodecException} for invalid input.
 */
public final class StateCodec {
    /** The shared mapper, extended by the type tags of commands, events and outcomes. */
    public static final JsonMapper MAPPER = Json.mapper()
            .rebuild()
            .addMixIn(Command.class, CommandMixin.class)
            .addMixIn(Event.class, JsonTypeTags.EventMixin.class)
            .addMixIn(CommandOutcome.class, JsonTypeTags.OutcomeMixin.class)
            .addMixIn(MeshSettings.class, SettingsMixin.class)
            .build();

    private static final LongAdder DECODE_COUNT = new LongAdder();

    private StateCodec() {}

    /** Returns the number of values that this process has decoded. */
    public static long decodeCount() {
        return DECODE_COUNT.sum();
    }

    public static byte[] encode(CommandEnvelope envelope) {
        return MAPPER.writeValueAsBytes(envelope);
    }

    /** Decodes a command and its metadata from a Raft log entry. If this fails, the replica must halt. */
    public static CommandEnvelope decodeEnvelope(byte[] bytes) {
        return decode(bytes, CommandEnvelope.class, envelope -> envelope);
    }

    public static byte[] encode(CommandOutcome outcome) {
        return MAPPER.writerFor(CommandOutcome.class).writeValueAsBytes(outcome);
    }

    public static CommandOutcome decodeOutcome(byte[] bytes) {
        return decode(bytes, CommandOutcome.class, outcome -> outcome);
    }

    public static byte[] encode(FabricState state) {
        return MAPPER.writeValueAsBytes(StateSnapshot.of(state));
    }

    public static FabricState decodeState(byte[] bytes) {
        return decode(bytes, StateSnapshot.class, StateSnapshot::toState);
    }

    public static Bytes digest(FabricState state) {
        return Bytes.sha256(encode(state));
    }

    /**
     * Returns a hash of a command and its submitter. The hash distinguishes a retry from a different request with the
     * same request ID.
     */
    public static Bytes fingerprint(CommandEnvelope envelope) {
        Actor actor = envelope.actor();
        return Bytes.sha256(
                (actor.kind().name() + ' ' + actor.id() + '\n').getBytes(StandardCharsets.UTF_8),
                MAPPER.writerFor(Command.class).writeValueAsBytes(envelope.command()));
    }

    private static <V, T> T decode(byte[] bytes, Class<V> type, Function<V, T> converter) {
        DECODE_COUNT.increment();
        try {
            V value = MAPPER.readValue(bytes, type);
            if (value == null) {
                throw new IllegalArgumentException("value is null");
            }
            return converter.apply(value);
        } catch (RuntimeException e) {
            if (e instanceof InvalidTypeIdException unknown && unknown.getTypeId() != null) {
                String message = "this manager's software is too old: unknown type '" + unknown.getTypeId() + "'";
                throw new CodecException(message + "; install a newer version", e);
            }
            if (e instanceof UnrecognizedPropertyException unknown) {
                String message =
                        "this manager's software is too old: unknown field '" + unknown.getPropertyName() + "'";
                throw new CodecException(message + "; install a newer version", e);
            }
            throw new CodecException("cannot decode " + type.getSimpleName() + ": " + describe(e), e);
        }
    }

    /** Describes a failure in one line, without the parser's own wording. */
    private static String describe(Throwable e) {
        if (e instanceof JacksonException jackson) {
            String path = jackson.getPath().stream()
                    .map(step -> "/" + Objects.requireNonNullElse(step.getPropertyName(), step.getIndex()))
                    .collect(Collectors.joining());
            return (path.isEmpty() ? "malformed data" : "invalid value at " + path)
                    + (e.getCause() instanceof IllegalArgumentException cause ? ": " + describe(cause) : "");
        }
        String message = e.getMessage();
        return message == null
                ? e.getClass().getSimpleName()
                : message.lines().findFirst().orElse("");
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CUSTOM, property = "type")
    @JsonTypeIdResolver(CommandTypeResolver.class)
    interface CommandMixin {}

    @JsonSerialize(using = SettingsSerializer.class)
    interface SettingsMixin {}

    /** Omits defaults, so that a new setting does not change the stored form of a cluster that does not use it. */
    static final class SettingsSerializer extends ValueSerializer<MeshSettings> {
        @Override
        public void serialize(MeshSettings settings, JsonGenerator out, SerializationContext context) {
            context.writeValue(out, SettingFields.explicit(settings));
        }
    }

    static final class CommandTypeResolver extends TypeIdResolverBase {
        private static final long serialVersionUID = 1L;

        @Override
        public String idFromValue(DatabindContext context, Object value) {
            return CommandRegistry.tag((Command) value);
        }

        @Override
        public String idFromValueAndType(DatabindContext context, @Nullable Object value, Class<?> type) {
            return idFromValue(context, Objects.requireNonNull(value));
        }

        @Override
        public @Nullable JavaType typeFromId(DatabindContext context, String tag) {
            Class<? extends Command> type = CommandRegistry.type(tag);
            return type == null ? null : context.constructType(type);
        }

        @Override
        public JsonTypeInfo.Id getMechanism() {
            return JsonTypeInfo.Id.CUSTOM;
        }
    }
}
