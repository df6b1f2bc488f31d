package io.wgfabric.jgroups;

import java.nio.ByteBuffer;

/**
 * The content of a log entry.
 *
 * @param term the only term in which the proposal is valid; in an entry of another term, it has no effect
 * @param origin a random number that identifies the proposing process
 * @param sequence the number of the proposal within its origin
 */
@SuppressWarnings({"ArrayRecordComponent", "EnumOrdinal"})
record Proposal(Kind kind, long term, long origin, long sequence, byte[] command) {
    static final int HEADER_BYTES = 1 + 3 * Long.BYTES;

    /** The ordinals are stored in the log. */
    enum Kind {
        /** A barrier, or the first entry of a term. */
        NOOP,
        COMMAND,
        /** Replaces a command that the leader refused, so that the proposer learns of it. */
        REJECTED
    }

    static Proposal noop(long term) {
        return new Proposal(Kind.NOOP, term, 0, 0, new byte[0]);
    }

    Proposal with(Kind newKind, byte[] newCommand) {
        return new Proposal(newKind, term, origin, sequence, newCommand);
    }

    byte[] encode() {
        return ByteBuffer.allocate(HEADER_BYTES + command.length)
                .put((byte) kind.ordinal())
                .putLong(term)
                .putLong(origin)
                .putLong(sequence)
                .put(command)
                .array();
    }

    static Proposal decode(byte[] bytes, int offset, int length) {
        ByteBuffer in = ByteBuffer.wrap(bytes, offset, length);
        var proposal = new Proposal(
                Kind.values()[in.get()], in.getLong(), in.getLong(), in.getLong(), new byte[in.remaining()]);
        in.get(proposal.command);
        return proposal;
    }
}
