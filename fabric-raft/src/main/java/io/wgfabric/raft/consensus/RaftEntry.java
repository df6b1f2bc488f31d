package io.wgfabric.raft.consensus;

/**
 * An entry in the Raft log. The data array is shared and must not be modified.
 *
 * @param origin the random ID of the proposing process, or 0
 * @param requestId together with {@code origin}, lets the proposer recognize the entry when applying it
 * @param data a command, an encoded {@link VoterConfiguration}, or empty
 */
@SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
public record RaftEntry(long index, long term, Kind kind, long origin, long requestId, byte[] data) {

    /** The type of a log entry. The codes are part of the disk and wire formats and must not change. */
    public enum Kind {
        /** An empty entry that lets a new leader commit entries of earlier terms (sections 3.6.2 and 6.4). */
        NOOP(0),
        COMMAND(1),
        CONFIGURATION(2),
        /** Reserved by the disk format. It is never appended, and applying it has no effect. */
        INTERNAL(3);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }

        public static Kind of(int code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown Raft log entry kind " + code);
        }
    }

    private static final byte[] EMPTY = {};

    public static RaftEntry noop(long index, long term) {
        return new RaftEntry(index, term, Kind.NOOP, 0, 0, EMPTY);
    }

    public static RaftEntry configuration(long index, long term, VoterConfiguration configuration) {
        return new RaftEntry(index, term, Kind.CONFIGURATION, 0, 0, configuration.encode());
    }

    /** Returns the size that counts toward limits: the data length plus a fixed overhead. */
    public int sizeBytes() {
        return data.length + 48;
    }
}
