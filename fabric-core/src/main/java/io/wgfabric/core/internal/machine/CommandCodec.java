package io.wgfabric.core.internal.machine;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.CommandEnvelope;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.annotation.JsonTypeIdResolver;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.impl.TypeIdResolverBase;

/** Encodes and decodes the entries of the Raft log. Equal commands produce equal bytes. */
public final class CommandCodec {
    private static final JsonMapper MAPPER = StateCodec.MAPPER
            .rebuild()
            .addMixIn(Command.class, CommandMixin.class)
            .build();

    private CommandCodec() {}

    public static byte[] encode(CommandEnvelope envelope) {
        return MAPPER.writeValueAsBytes(envelope);
    }

    /**
     * Decodes a command and its metadata from a Raft log entry.
     *
     * @throws CodecException if the entry is invalid or unknown; the replica must then halt
     */
    public static CommandEnvelope decode(byte[] bytes) {
        return StateCodec.decode(MAPPER, bytes, CommandEnvelope.class, envelope -> envelope);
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

    @JsonTypeInfo(use = JsonTypeInfo.Id.CUSTOM, property = "type")
    @JsonTypeIdResolver(CommandTypeResolver.class)
    interface CommandMixin {}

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
