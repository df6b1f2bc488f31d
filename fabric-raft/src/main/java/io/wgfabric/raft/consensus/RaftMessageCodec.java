package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.ReadmitRequest;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotRequest;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotResponse;
import io.wgfabric.raft.consensus.RaftMessage.TimeoutNow;
import io.wgfabric.raft.consensus.RaftMessage.VoteRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Binary encoder and decoder for Raft messages. A message consists of a version (1 byte), a type (1 byte), the term (8
 * bytes) and the remaining record fields in order, big-endian. An {@code idle} flag is present only if it is set, and
 * older members ignore it. Decoding instantiates only these records.
 */
@SuppressWarnings("ByteBufferBackingArray") // every buffer comes directly from allocate()
public final class RaftMessageCodec {
    private static final byte VERSION = 1;
    private static final byte VOTE_REQUEST = 1;
    private static final byte VOTE_RESPONSE = 2;
    private static final byte APPEND_REQUEST = 3;
    private static final byte APPEND_RESPONSE = 4;
    private static final byte SNAPSHOT_REQUEST = 5;
    private static final byte SNAPSHOT_RESPONSE = 6;
    private static final byte TIMEOUT_NOW = 7;
    private static final byte READMIT = 8;

    private static final int HEADER_BYTES = 10;
    private static final int ENTRY_HEADER_BYTES = 8 + 1 + 8 + 8 + 4;

    private RaftMessageCodec() {}

    public static byte[] encode(RaftMessage message) {
        if (message instanceof AppendRequest m) {
            return encode(m);
        } else if (message instanceof AppendResponse m) {
            return allocate(APPEND_RESPONSE, m.term(), 25 + optionalFlag(m.idle()).length)
                    .putLong(m.round())
                    .put(flag(m.success()))
                    .putLong(m.index())
                    .putLong(m.hint())
                    .put(optionalFlag(m.idle()))
                    .array();
        } else if (message instanceof VoteRequest m) {
            return allocate(VOTE_REQUEST, m.term(), 18)
                    .put(flag(m.pre()))
                    .put(flag(m.transfer()))
                    .putLong(m.lastIndex())
                    .putLong(m.lastTerm())
                    .array();
        } else if (message instanceof VoteResponse m) {
            return allocate(VOTE_RESPONSE, m.term(), 2)
                    .put(flag(m.pre()))
                    .put(flag(m.granted()))
                    .array();
        } else if (message instanceof SnapshotRequest m) {
            return encode(m);
        } else if (message instanceof SnapshotResponse m) {
            return allocate(SNAPSHOT_RESPONSE, m.term(), 24)
                    .putLong(m.round())
                    .putLong(m.index())
                    .putLong(m.offset())
                    .array();
        } else if (message instanceof TimeoutNow m) {
            return allocate(TIMEOUT_NOW, m.term(), 0).array();
        } else if (message instanceof ReadmitRequest m) {
            return allocate(READMIT, m.term(), 8).putLong(m.token()).array();
        }
        throw new IllegalArgumentException("unknown message type: " + message);
    }

    private static ByteBuffer allocate(byte type, long term, int bodyBytes) {
        return ByteBuffer.allocate(HEADER_BYTES + bodyBytes)
                .put(VERSION)
                .put(type)
                .putLong(term);
    }

    private static byte flag(boolean value) {
        return (byte) (value ? 1 : 0);
    }

    private static byte[] optionalFlag(boolean value) {
        return value ? new byte[] {1} : new byte[0];
    }

    private static boolean readOptionalFlag(ByteBuffer in) {
        return in.hasRemaining() && in.get() == 1;
    }

    private static byte[] encode(AppendRequest m) {
        int size = 4 * 8 + 4 + optionalFlag(m.idle()).length;
        for (RaftEntry entry : m.entries()) {
            size += ENTRY_HEADER_BYTES + entry.data().length;
        }
        ByteBuffer out = allocate(APPEND_REQUEST, m.term(), size);
        out.putLong(m.round())
                .putLong(m.previousIndex())
                .putLong(m.previousTerm())
                .putLong(m.commit());
        out.putInt(m.entries().size());
        for (RaftEntry entry : m.entries()) {
            out.putLong(entry.term()).put((byte) entry.kind().code());
            out.putLong(entry.origin()).putLong(entry.requestId());
            out.putInt(entry.data().length).put(entry.data());
        }
        return out.put(optionalFlag(m.idle())).array();
    }

    private static byte[] encode(SnapshotRequest m) {
        byte[] configuration = m.meta().configuration().encode();
        ByteBuffer out = allocate(SNAPSHOT_REQUEST, m.term(), 5 * 8 + 12 + configuration.length + m.data().length);
        out.putLong(m.round()).putLong(m.meta().index()).putLong(m.meta().term());
        out.putInt(configuration.length).put(configuration);
        out.putLong(m.size()).putInt(m.checksum()).putLong(m.offset());
        out.putInt(m.data().length).put(m.data());
        return out.array();
    }

    public static RaftMessage decode(ByteBuffer in) {
        int version = in.get();
        if (version != VERSION) {
            throw new IllegalArgumentException("unsupported Raft message version " + version);
        }
        byte type = in.get();
        long term = in.getLong();
        return switch (type) {
            case VOTE_REQUEST -> new VoteRequest(term, in.get() == 1, in.get() == 1, in.getLong(), in.getLong());
            case VOTE_RESPONSE -> new VoteResponse(term, in.get() == 1, in.get() == 1);
            case APPEND_REQUEST -> decodeAppendRequest(term, in);
            case APPEND_RESPONSE ->
                new AppendResponse(term, in.getLong(), in.get() == 1, in.getLong(), in.getLong(), readOptionalFlag(in));
            case SNAPSHOT_REQUEST -> decodeSnapshotRequest(term, in);
            case SNAPSHOT_RESPONSE -> new SnapshotResponse(term, in.getLong(), in.getLong(), in.getLong());
            case TIMEOUT_NOW -> new TimeoutNow(term);
            case READMIT -> new ReadmitRequest(term, in.getLong());
            default -> throw new IllegalArgumentException("unknown Raft message type " + type);
        };
    }

    private static AppendRequest decodeAppendRequest(long term, ByteBuffer in) {
        long round = in.getLong();
        long previousIndex = in.getLong();
        long previousTerm = in.getLong();
        long commit = in.getLong();
        int count = in.getInt();
        List<RaftEntry> entries = new ArrayList<>(Math.min(count, in.remaining() / ENTRY_HEADER_BYTES));
        for (int i = 1; i <= count; i++) {
            long entryTerm = in.getLong();
            RaftEntry.Kind kind = RaftEntry.Kind.of(in.get());
            entries.add(new RaftEntry(previousIndex + i, entryTerm, kind, in.getLong(), in.getLong(), readBytes(in)));
        }
        return new AppendRequest(term, round, previousIndex, previousTerm, commit, entries, readOptionalFlag(in));
    }

    private static SnapshotRequest decodeSnapshotRequest(long term, ByteBuffer in) {
        long round = in.getLong();
        long index = in.getLong();
        long snapshotTerm = in.getLong();
        VoterConfiguration configuration = VoterConfiguration.decode(readBytes(in));
        SnapshotMeta meta = new SnapshotMeta(index, snapshotTerm, configuration);
        return new SnapshotRequest(term, round, meta, in.getLong(), in.getInt(), in.getLong(), readBytes(in));
    }

    private static byte[] readBytes(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("invalid field length " + length + " in a Raft message");
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
