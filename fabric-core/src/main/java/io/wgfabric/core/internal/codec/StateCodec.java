package io.wgfabric.core.internal.codec;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.SettingFields;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes and decodes the results of commands, and snapshots. Equal values produce equal bytes.
 *
 * <p>Decoding throws {@link CodecException} for invalid input.
 */
public final class StateCodec {
    /** The shared mapper, extended by the type tags of events and outcomes. */
    public static final JsonMapper MAPPER = Json.mapper()
            .rebuild()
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

    public static byte[] encode(CommandOutcome outcome) {
        return MAPPER.writerFor(CommandOutcome.class).writeValueAsBytes(outcome);
    }

    public static CommandOutcome decodeOutcome(byte[] bytes) {
        return decode(MAPPER, bytes, CommandOutcome.class, outcome -> outcome);
    }

    public static byte[] encode(FabricState state) {
        return MAPPER.writeValueAsBytes(StateSnapshot.of(state));
    }

    public static FabricState decodeState(byte[] bytes) {
        return decode(MAPPER, bytes, StateSnapshot.class, StateSnapshot::toState);
    }

    public static Bytes digest(FabricState state) {
        return Bytes.sha256(encode(state));
    }

    /** Decodes with a mapper that extends {@link #MAPPER}, and reports any failure as a {@link CodecException}. */
    public static <V, T> T decode(JsonMapper mapper, byte[] bytes, Class<V> type, Function<V, T> converter) {
        DECODE_COUNT.increment();
        try {
            V value = mapper.readValue(bytes, type);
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

    @JsonSerialize(using = SettingsSerializer.class)
    interface SettingsMixin {}

    /** Omits defaults, so that a new setting does not change the stored form of a cluster that does not use it. */
    static final class SettingsSerializer extends ValueSerializer<MeshSettings> {
        @Override
        public void serialize(MeshSettings settings, JsonGenerator out, SerializationContext context) {
            context.writeValue(out, SettingFields.explicit(settings));
        }
    }
}
