package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.Generation;
import java.nio.ByteBuffer;
import org.jgroups.protocols.raft.LogEntry;

/**
 * The content of a log entry.
 *
 * @param term the only term in which the proposal is valid; in an entry of another term, it has no effect
 * @param origin a random number that identifies the proposing process
 * @param sequence the number of the proposal within its origin
 */
@SuppressWarnings({"ArrayRecordComponent", "EnumOrdinal"})
public record Proposal(Kind kind, long term, long origin, long sequence, byte[] payload) {
    private static final int HEADER_BYTES = 1 + 3 * Long.BYTES;
    private static final Kind[] KINDS = Kind.values();

    /** The ordinals are stored in the log. */
    public enum Kind {
        /** The first entry of a term, or a probe for lost proposals. */
        NOOP,
        /** The payload is a command for the replica. */
        COMMAND,
        /** Replaces a command that the leader refused, so that the proposer learns of it. */
        REJECTED,
        /** Ends the generation. The payload describes the next {@link Generation}. */
        STOP
    }

    static Proposal noop(long term) {
        return new Proposal(Kind.NOOP, term, 0, 0, new byte[0]);
    }

    public static Proposal stop(long term, Generation next) {
        return new Proposal(Kind.STOP, term, 0, 0, next.encode());
    }

    /** Returns the effect of a log entry, which is a no-op if the entry was appended in the wrong term. */
    public static Proposal of(LogEntry entry) {
        Proposal proposal = decode(entry.command(), entry.offset(), entry.length());
        return proposal.term == entry.term() ? proposal : noop(entry.term());
    }

    static boolean isStop(LogEntry entry) {
        return entry.command()[entry.offset()] == Kind.STOP.ordinal() && of(entry).kind == Kind.STOP;
    }

    Proposal with(Kind newKind, byte[] newPayload) {
        return new Proposal(newKind, term, origin, sequence, newPayload);
    }

    public byte[] encode() {
        return ByteBuffer.allocate(HEADER_BYTES + payload.length)
                .put((byte) kind.ordinal())
                .putLong(term)
                .putLong(origin)
                .putLong(sequence)
                .put(payload)
                .array();
    }

    static Proposal decode(byte[] bytes, int offset, int length) {
        ByteBuffer in = ByteBuffer.wrap(bytes, offset, length);
        var proposal =
                new Proposal(KINDS[in.get()], in.getLong(), in.getLong(), in.getLong(), new byte[in.remaining()]);
        in.get(proposal.payload);
        return proposal;
    }
}
