package io.wgfabric.core.codec;

import io.wgfabric.api.Command;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.state.model.CommandEnvelope;
import io.wgfabric.core.state.model.FabricState;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.InvalidTypeIdException;

/**
 * Encodes and decodes Raft commands, their results and snapshots. Equal values produce equal bytes.
 *
 * <p>Decoding throws {@link CodecException} for invalid input.
 */
public final class StateCodec {
    private static final LongAdder DECODE_COUNT = new LongAdder();

    private StateCodec() {}

    /** Returns the number of values that this process has decoded. */
    public static long decodeCount() {
        return DECODE_COUNT.sum();
    }

    public static byte[] encode(CommandEnvelope envelope) {
        return Json.mapper().writeValueAsBytes(envelope);
    }

    /** Decodes a command and its metadata from a Raft log entry. If this fails, the replica must halt. */
    public static CommandEnvelope decodeEnvelope(byte[] bytes) {
        return decode(bytes, CommandEnvelope.class, envelope -> envelope);
    }

    public static byte[] encode(CommandOutcome outcome) {
        return Json.mapper().writerFor(CommandOutcome.class).writeValueAsBytes(outcome);
    }

    public static CommandOutcome decodeOutcome(byte[] bytes) {
        return decode(bytes, CommandOutcome.class, outcome -> outcome);
    }

    public static byte[] encode(FabricState state) {
        return Json.mapper().writeValueAsBytes(StateSnapshot.of(state));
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
                Json.mapper().writerFor(Command.class).writeValueAsBytes(envelope.command()));
    }

    private static <V, T> T decode(byte[] bytes, Class<V> type, Function<V, T> converter) {
        DECODE_COUNT.increment();
        try {
            V value = Json.mapper().readValue(bytes, type);
            if (value == null) {
                throw new IllegalArgumentException("value is null");
            }
            return converter.apply(value);
        } catch (RuntimeException e) {
            if (e instanceof InvalidTypeIdException unknown && unknown.getTypeId() != null) {
                String message = "this manager's software is too old: unknown type '" + unknown.getTypeId() + "'";
                throw new CodecException(message + "; install a newer version", e);
            }
            throw new CodecException("cannot decode " + type.getSimpleName() + ": " + firstLine(e), e);
        }
    }

    private static String firstLine(Exception e) {
        String message = e instanceof JacksonException jackson ? jackson.getOriginalMessage() : e.getMessage();
        return message == null
                ? e.getClass().getSimpleName()
                : message.lines().findFirst().orElse("");
    }
}
