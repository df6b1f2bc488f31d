package io.wgfabric.raft.wal;

import io.wgfabric.raft.consensus.RaftEntry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An append-only Raft log stored in numbered segment files. The files use {@link LogSegmentFormat}, and uncompacted
 * entries are cached in memory. Every change is synced before the method returns; any write failure makes this object
 * unusable. Not thread-safe.
 */
final class SegmentedLog implements Closeable {
    static final String SUFFIX = ".wal";
    static final long SEGMENT_BYTES = 16L << 20;

    /** One file of the Raft log. {@code baseIndex} is the index just before the file's first entry. */
    private record SegmentFile(long number, String file, long baseIndex) {}

    private final RaftFileSystem disk;
    private final long segmentBytes;
    private final List<SegmentFile> segments = new ArrayList<>();
    private final List<RaftEntry> entries = new ArrayList<>();
    private long baseIndex;
    private long baseTerm;
    private long commitIndex;
    private RaftFileSystem.@Nullable File current;
    private long currentBytes;
    private int droppedBytes;
    private @Nullable IOException failure;

    SegmentedLog(RaftFileSystem disk, long segmentBytes) throws IOException {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        List<String> files = DurableFiles.list(disk, SUFFIX);
        if (!files.isEmpty() && hasTornFirstFrame(files.get(files.size() - 1))) {
            disk.delete(files.remove(files.size() - 1));
            disk.sync();
        }
        for (int i = 0; i < files.size(); i++) {
            load(files.get(i), i == files.size() - 1);
        }
        if (segments.isEmpty()) {
            startSegment(0, 0, true);
        }
    }

    /** Returns whether a crash left the first frame of the newest segment file incomplete. */
    private boolean hasTornFirstFrame(String newest) throws IOException {
        byte[] bytes = disk.read(newest);
        return LogSegmentFormat.validFrameSize(bytes, 0) == 0 && LogSegmentFormat.isTorn(bytes, 0);
    }

    private void load(String file, boolean last) throws IOException {
        long number = Long.parseLong(file.substring(0, file.length() - SUFFIX.length()));
        if (!segments.isEmpty() && number != segments.get(segments.size() - 1).number() + 1) {
            throw new CorruptDataException(path(file) + ": the preceding log segment is missing");
        }
        byte[] bytes = disk.read(file);
        SegmentLoader loader = new SegmentLoader(file, number);
        int offset = 0;
        int end = 0;
        int size = LogSegmentFormat.validFrameSize(bytes, 0);
        while (size > 0) {
            LogSegmentFormat.replay(bytes, offset, size, loader);
            end = size == LogSegmentFormat.SYNC_MARKER_BYTES ? offset : offset + size;
            offset += size;
            size = LogSegmentFormat.validFrameSize(bytes, offset);
        }
        if (offset == 0 || (offset < bytes.length && !(last && LogSegmentFormat.isTorn(bytes, offset)))) {
            throw new CorruptDataException(path(file) + ": log is corrupt at offset " + offset);
        }
        if (last) {
            reopenForAppend(file, bytes, offset, end);
        }
    }

    /**
     * Opens the last segment for appending. Unless it ends with a sync marker, its last frame may be readable without
     * being on disk: after a failed sync, Linux keeps the pages cached and marks them as clean. The segment is
     * therefore rewritten to a new file that replaces it.
     *
     * @param validEnd the end offset of the last valid frame; anything after it was never synced or acknowledged
     * @param end the same offset, excluding a trailing sync marker
     */
    private void reopenForAppend(String file, byte[] bytes, int validEnd, int end) throws IOException {
        droppedBytes = bytes.length - validEnd;
        boolean marked = validEnd == bytes.length && end < validEnd;
        if (!marked) {
            DurableFiles.replace(disk, file, ByteBuffer.wrap(bytes, 0, end));
        }
        RaftFileSystem.File output = disk.open(file, end);
        current = output;
        currentBytes = end;
        if (!marked) {
            output.writeTrailer(LogSegmentFormat.syncMarker());
        }
        if (LogSegmentFormat.version(bytes) < LogSegmentFormat.VERSION) {
            startSegment(lastIndex(), termAt(lastIndex()), false);
        }
    }

    private String path(String file) {
        return disk + "/" + file;
    }

    /** Rebuilds the in-memory log from the records of one segment file. */
    private final class SegmentLoader implements LogSegmentFormat.RecordVisitor {
        private final String file;
        private final long number;

        SegmentLoader(String file, long number) {
            this.file = file;
            this.number = number;
        }

        @Override
        public void entry(RaftEntry entry) {
            if (entry.index() <= baseIndex || entry.index() > lastIndex() + 1) {
                throw corrupt("entry " + entry.index() + " does not follow index " + lastIndex());
            }
            dropFrom(entry.index());
            entries.add(entry);
        }

        @Override
        public void commitIndex(long index) {
            commitIndex = Math.max(commitIndex, Math.min(index, lastIndex()));
        }

        @Override
        public void truncate(long from) {
            dropFrom(Math.max(from, baseIndex + 1));
        }

        @Override
        public void base(long index, long term, boolean reset) {
            // A segment that overwrote an earlier one may start below that one's base: compaction needed only the later
            // segment, but a crash prevented it from deleting the earlier one. Whether a snapshot covers the new base
            // is checked later.
            if (segments.isEmpty() || reset || index < baseIndex) {
                entries.clear();
                baseIndex = index;
                baseTerm = term;
                commitIndex = Math.min(commitIndex, index);
            } else if (index > lastIndex() || termAt(index) != term) {
                throw corrupt(
                        "this log segment does not continue from the last index and term of the previous segment");
            } else {
                dropFrom(index + 1);
            }
            segments.add(new SegmentFile(number, file, index));
        }

        private IllegalStateException corrupt(String problem) {
            return new IllegalStateException(
                    path(file) + ": log is corrupt: " + problem + CorruptDataException.RECOVERY_HINT);
        }
    }

    private void dropFrom(long index) {
        if (index <= lastIndex()) {
            entries.subList((int) (index - baseIndex - 1), entries.size()).clear();
        }
    }

    long baseIndex() {
        return baseIndex;
    }

    long baseTerm() {
        return baseTerm;
    }

    long lastIndex() {
        return baseIndex + entries.size();
    }

    long commitIndex() {
        return commitIndex;
    }

    List<RaftEntry> entries() {
        return entries;
    }

    /** Returns the number of bytes discarded when the log was opened. They came from a torn write. */
    int droppedBytes() {
        return droppedBytes;
    }

    /** Returns the Raft term of the entry at this index. Also works for the last compacted entry. */
    long termAt(long index) {
        return index == baseIndex ? baseTerm : get(index).term();
    }

    RaftEntry get(long index) {
        return entries.get((int) (index - baseIndex - 1));
    }

    /**
     * Appends entries to the log with a single disk sync. Existing entries from the batch's first index onward are
     * replaced. The commit index is stored too.
     */
    void append(List<RaftEntry> batch, long commitHint) throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        long first = batch.get(0).index();
        if (first <= baseIndex || first > lastIndex() + 1) {
            throw fail(new IOException("cannot append entry " + first + " after index " + lastIndex()));
        }
        boolean overwritesOlderSegment =
                first <= segments.get(segments.size() - 1).baseIndex();
        if (overwritesOlderSegment || currentBytes >= segmentBytes) {
            startSegment(first - 1, termAt(first - 1), false);
        }
        write(LogSegmentFormat.entryFrame(
                batch, Math.min(commitHint, batch.get(batch.size() - 1).index())));
        dropFrom(first);
        entries.addAll(batch);
        commitIndex = Math.max(commitIndex, Math.min(commitHint, lastIndex()));
    }

    void truncateFrom(long index) throws IOException {
        if (index > lastIndex()) {
            return;
        }
        if (index <= baseIndex) {
            throw fail(new IOException("cannot truncate the Raft log at index " + index
                    + ": that entry was already compacted into a snapshot"));
        }
        if (index <= segments.get(segments.size() - 1).baseIndex()) {
            startSegment(index - 1, termAt(index - 1), false);
        } else {
            write(LogSegmentFormat.truncateFrame(index));
        }
        dropFrom(index);
    }

    /**
     * Discards the log entries up to and including the given index. Deletes the segment files that are no longer
     * needed.
     */
    void compactTo(long index) throws IOException {
        long newBase = Math.min(index, lastIndex());
        if (newBase <= baseIndex) {
            return;
        }
        baseTerm = termAt(newBase);
        entries.subList(0, (int) (newBase - baseIndex)).clear();
        baseIndex = newBase;
        int firstNeeded = segments.size() - 1;
        while (segments.get(firstNeeded).baseIndex() > newBase) {
            firstNeeded--; // a later segment that overwrote an earlier one may start low enough to suffice
        }
        for (int i = 0; i < firstNeeded; i++) {
            // Delete the oldest first, so that a crash leaves no gap.
            disk.delete(segments.remove(0).file());
        }
        if (firstNeeded > 0) {
            disk.sync();
        }
    }

    /** Discards all log entries. The next entry will have index {@code index + 1}. */
    void reset(long index, long term) throws IOException {
        startSegment(index, term, true);
        entries.clear();
        baseIndex = index;
        baseTerm = term;
        commitIndex = index;
        while (segments.size() > 1) {
            disk.delete(segments.remove(0).file());
        }
        disk.sync();
    }

    private void startSegment(long index, long term, boolean reset) throws IOException {
        long number = segments.isEmpty() ? 1 : segments.get(segments.size() - 1).number() + 1;
        String file = String.format(Locale.ROOT, "%020d%s", number, SUFFIX);
        try {
            if (current != null) {
                // Sync the marker too, so that any later error in this segment counts as corruption.
                current.force(false);
                current.close();
            }
            current = disk.create(file);
            currentBytes = 0;
        } catch (IOException e) {
            throw fail(e);
        }
        segments.add(new SegmentFile(number, file, index));
        write(LogSegmentFormat.baseFrame(index, term, reset));
        disk.sync();
    }

    private void write(ByteBuffer frame) throws IOException {
        RaftFileSystem.File output = current;
        if (failure != null || output == null) {
            throw new IOException(
                    "cannot write to the Raft log in " + disk + ": the log is closed or an earlier write failed",
                    failure);
        }
        try {
            currentBytes += frame.remaining();
            output.write(frame);
            output.force(false);
            output.writeTrailer(LogSegmentFormat.syncMarker());
        } catch (IOException e) {
            throw fail(e);
        }
    }

    /**
     * Marks the log as failed. Further writes are rejected, because the on-disk state is unknown after a failed write
     * or sync.
     */
    private IOException fail(IOException cause) {
        failure = cause;
        return cause;
    }

    @Override
    public void close() throws IOException {
        if (current != null) {
            current.close();
            current = null;
        }
    }
}
