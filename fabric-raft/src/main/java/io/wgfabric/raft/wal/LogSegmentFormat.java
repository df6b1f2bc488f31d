package io.wgfabric.raft.wal;

import io.wgfabric.raft.consensus.RaftEntry;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The file format of a write-ahead log segment: a sequence of frames, one per sync. A frame has a 16-byte header
 * (magic, body length, CRC32C of the body, CRC32C of the preceding 12 bytes) and a body of records. The first frame
 * contains only a {@code BASE} record.
 *
 * <p>Each frame is synced before the next is written. After the sync, a {@link #syncMarker} is written behind it, which
 * the next frame overwrites. A valid frame therefore proves that the frame before it was synced. A frame that is not
 * followed by anything valid may be an unacknowledged torn write, with any part missing.
 */
final class LogSegmentFormat {
    static final int MAGIC = 0x57_47_46_31; // "WGF1"
    static final int HEADER_BYTES = 16;
    static final int VERSION = 2;
    /** The log file format version that does not record completed fsyncs. */
    private static final int VERSION_WITHOUT_MARKERS = 1;

    private static final int SECTOR_BYTES = 512;

    private static final byte ENTRY = 1;
    private static final byte COMMIT = 2;
    private static final byte TRUNCATE = 3;
    private static final byte BASE = 4;
    /** The last byte of every frame. It is non-zero, so a complete frame never ends in zeros. */
    private static final byte END = 0x7f;

    /** The size of the empty frame that marks all earlier data as synced. Any other frame is larger. */
    static final int SYNC_MARKER_BYTES = HEADER_BYTES + 1;

    private static final int ENTRY_HEADER_BYTES = 1 + 8 + 8 + 1 + 8 + 8 + 4;

    private LogSegmentFormat() {}

    /** Receives the records of a frame in order. */
    interface RecordVisitor {
        /** Receives a log entry. It replaces any existing entries with the same or a higher index. */
        void entry(RaftEntry entry);

        void commitIndex(long index);

        void truncate(long from);

        /**
         * Receives the index and term of the log entry that precedes a segment. {@code reset} discards earlier
         * segments.
         */
        void base(long index, long term, boolean reset);
    }

    static ByteBuffer baseFrame(long index, long term, boolean reset) {
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + 1 + 4 + 8 + 8 + 1 + 1);
        frame.position(HEADER_BYTES);
        frame.put(BASE).putInt(VERSION).putLong(index).putLong(term).put((byte) (reset ? 1 : 0));
        return finish(frame);
    }

    static ByteBuffer truncateFrame(long from) {
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + 1 + 8 + 1);
        frame.position(HEADER_BYTES);
        frame.put(TRUNCATE).putLong(from);
        return finish(frame);
    }

    /** Encodes Raft entries as one write-ahead log frame. A positive commit index is included too. */
    static ByteBuffer entryFrame(List<RaftEntry> entries, long commit) {
        long size = HEADER_BYTES + 9L + 1;
        for (RaftEntry entry : entries) {
            size += ENTRY_HEADER_BYTES + entry.data().length;
        }
        ByteBuffer frame = ByteBuffer.allocate(Math.toIntExact(size));
        frame.position(HEADER_BYTES);
        for (RaftEntry entry : entries) {
            frame.put(ENTRY).putLong(entry.index()).putLong(entry.term());
            frame.put((byte) entry.kind().code());
            frame.putLong(entry.origin()).putLong(entry.requestId());
            frame.putInt(entry.data().length).put(entry.data());
        }
        if (commit > 0) {
            frame.put(COMMIT).putLong(commit);
        }
        return finish(frame);
    }

    /** Returns a marker that records that all earlier data was synced to disk. The marker is an empty frame. */
    static ByteBuffer syncMarker() {
        return finish(ByteBuffer.allocate(SYNC_MARKER_BYTES).position(HEADER_BYTES));
    }

    private static ByteBuffer finish(ByteBuffer frame) {
        frame.put(END);
        int length = frame.position() - HEADER_BYTES;
        frame.putInt(0, MAGIC).putInt(4, length);
        frame.putInt(8, DurableFiles.crc(frame, HEADER_BYTES, length));
        frame.putInt(12, DurableFiles.crc(frame, 0, 12));
        return frame.flip();
    }

    /** Returns the total size of the frame at this offset. Returns 0 if the frame is invalid. */
    static int validFrameSize(byte[] file, int offset) {
        int length = bodyLength(file, offset);
        if (length < 0 || offset + HEADER_BYTES + (long) length > file.length) {
            return 0;
        }
        int crc = ByteBuffer.wrap(file).getInt(offset + 8);
        return crc == DurableFiles.crc(file, offset + HEADER_BYTES, length) ? HEADER_BYTES + length : 0;
    }

    /** Returns the body length from the header at this offset, or -1 if the header is invalid. */
    private static int bodyLength(byte[] file, int offset) {
        if (offset + HEADER_BYTES > file.length) {
            return -1;
        }
        ByteBuffer in = ByteBuffer.wrap(file);
        boolean intact = in.getInt(offset) == MAGIC && in.getInt(offset + 12) == DurableFiles.crc(file, offset, 12);
        return intact ? in.getInt(offset + 4) : -1;
    }

    /**
     * Returns whether the data at this offset is a torn write that was never synced. A disk may reorder the writes
     * within one sync, so the contents can be arbitrary. If a valid frame follows, however, the data is corrupt.
     */
    static boolean isTorn(byte[] file, int offset) {
        for (int i = offset + 1; i + HEADER_BYTES <= file.length; i++) {
            if (file[i] == (byte) (MAGIC >>> 24) && validFrameSize(file, i) > 0) {
                return false;
            }
        }
        return version(file) != VERSION_WITHOUT_MARKERS || isIncomplete(file, offset);
    }

    /** Returns a segment file's format version. Assumes the current version if the first frame is invalid. */
    static int version(byte[] file) {
        return validFrameSize(file, 0) > 0 ? ByteBuffer.wrap(file).getInt(HEADER_BYTES + 1) : VERSION;
    }

    /**
     * Returns whether a frame was only partly written: it is truncated or contains an all-zero sector. In a segment
     * without sync markers, an invalid last frame with neither sign was once complete and is corrupt.
     */
    private static boolean isIncomplete(byte[] file, int offset) {
        int length = bodyLength(file, offset);
        long end = length >= 0 ? offset + HEADER_BYTES + (long) length : file.length;
        if (end > file.length || end - offset < HEADER_BYTES || file[(int) end - 1] == 0) {
            return true;
        }
        boolean nonZero = false;
        for (int i = offset; i < end; i++) {
            nonZero |= file[i] != 0;
            if ((i + 1) % SECTOR_BYTES == 0) {
                if (!nonZero) {
                    return true;
                }
                nonZero = false;
            }
        }
        return false;
    }

    static void replay(byte[] file, int offset, int size, RecordVisitor visitor) throws CorruptDataException {
        ByteBuffer in = ByteBuffer.wrap(file, offset + HEADER_BYTES, size - HEADER_BYTES);
        while (in.hasRemaining()) {
            byte type = in.get();
            switch (type) {
                case ENTRY -> visitor.entry(entry(in));
                case COMMIT -> visitor.commitIndex(in.getLong());
                case TRUNCATE -> visitor.truncate(in.getLong());
                case BASE -> {
                    int version = in.getInt();
                    if (version < VERSION_WITHOUT_MARKERS || version > VERSION) {
                        throw new CorruptDataException("unsupported log format version " + version
                                + "; the latest supported version is " + VERSION);
                    }
                    visitor.base(in.getLong(), in.getLong(), in.get() == 1);
                }
                case END -> {}
                default -> throw new CorruptDataException("unknown log record type " + type);
            }
        }
    }

    private static RaftEntry entry(ByteBuffer in) {
        long index = in.getLong();
        long term = in.getLong();
        RaftEntry.Kind kind = RaftEntry.Kind.of(in.get());
        long origin = in.getLong();
        long requestId = in.getLong();
        byte[] data = new byte[in.getInt()];
        in.get(data);
        return new RaftEntry(index, term, kind, origin, requestId, data);
    }
}
