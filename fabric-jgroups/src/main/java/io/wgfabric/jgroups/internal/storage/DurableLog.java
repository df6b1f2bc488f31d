package io.wgfabric.jgroups.internal.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import io.wgfabric.protocol.internal.storage.DirectoryLock;
import io.wgfabric.protocol.internal.storage.FileErrors;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.util.UUID;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * The storage behind jgroups-raft's {@link Log} interface. Each file consists of {@link Frames}:
 *
 * <ul>
 *   <li>{@value #MEMBER_FILE}: the format version, the disk ID, the history, the term, the commit index when that term began, and
 *       the owner. Replaced atomically.
 *   <li>{@value #LOG_FILE}: the index and term that precede the first entry, then one frame per synced append. A frame
 *       replaces all entries from its first index on.
 *   <li>{@value SnapshotFile#NAME}: the latest snapshot. Replaced before the log is compacted.
 *   <li>{@value #COMMIT_FILE}: a lower bound of the commit index. Not synced, because the leader repeats it.
 *   <li>{@value #OLD_COPY_FILE}: an empty file that exists if another member has proved the directory an old copy.
 * </ul>
 *
 * <p>Entries since the snapshot are also kept in memory. jgroups-raft ignores exceptions, so a failed write is reported
 * to a listener too, and every later write fails. Not thread-safe.
 */
public final class DurableLog implements Log {
    public static final String MEMBER_FILE = "member";
    public static final String LOG_FILE = "entries.wal";
    public static final String COMMIT_FILE = "commit";
    public static final String OLD_COPY_FILE = "old-copy";

    /** The term of an index that is not in the log. */
    public static final long NO_TERM = -1;

    /** The history of a member that has not received any state. */
    public static final long NO_HISTORY = 0;

    private static final byte FORMAT_VERSION = 1;
    private static final int POSITION_BYTES = 2 * Long.BYTES;
    private static final int ENTRY_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private interface Write {
        void run() throws IOException;
    }

    private final Path directory;
    private final String name;
    private final String owner;
    private final Supplier<RaftLogMetricsListener> metrics;
    private final Consumer<Throwable> onFailure;
    private final SnapshotFile snapshots;
    private final List<LogEntry> entries = new ArrayList<>();

    // Unlike a FileChannel, a RandomAccessFile survives the interrupts that JGroups sends to its threads.
    private @Nullable RandomAccessFile logFile;
    private @Nullable RandomAccessFile commitFile;
    private @Nullable DirectoryLock lock;
    private long diskId;
    private long history = NO_HISTORY;
    private long term;
    private long baseIndex;
    private long baseTerm;
    private long commitIndex;
    private volatile boolean unusable;
    private volatile boolean writing;

    private DurableLog(
            Path directory,
            String cluster,
            String name,
            Supplier<RaftLogMetricsListener> metrics,
            Consumer<Throwable> onFailure) {
        this.directory = directory;
        this.name = MemberId.requireName(name);
        this.metrics = metrics;
        this.onFailure = onFailure;
        owner = "member " + name + " of cluster " + MemberId.requireName(cluster);
        snapshots = new SnapshotFile(directory);
    }

    /**
     * Opens or creates the data directory of a member, and locks it until {@link #release}. See {@link #prepareForWriting}.
     *
     * @throws IOException if the directory is in use, is corrupt or belongs to another member
     */
    public static DurableLog open(
            Path directory,
            String cluster,
            String name,
            Supplier<RaftLogMetricsListener> metrics,
            Consumer<Throwable> onFailure)
            throws IOException {
        var log = new DurableLog(directory, cluster, name, metrics, onFailure);
        try {
            log.load();
            return log;
        } catch (IOException | RuntimeException e) {
            log.release();
            throw e;
        }
    }

    private void load() throws IOException {
        AtomicFiles.createDirectory(directory);
        lock = DirectoryLock.tryAcquire(directory)
                .orElseThrow(() -> new IOException(
                        directory + " is already in use; give each Raft member its own data directory"));
        if (!exists(MEMBER_FILE)) {
            create();
        }
        readMember();
        readLog();
        Snapshot snapshot = snapshots.read();
        if (snapshot != null && snapshot.index() > baseIndex) {
            rebase(snapshot.index(), snapshot.term());
        }
        if (snapshots.index() != baseIndex) {
            throw corrupt(SnapshotFile.NAME, "is missing or older than the log");
        }
        ByteBuffer commit = exists(COMMIT_FILE) ? Frames.payloadAt(read(COMMIT_FILE), 0) : null;
        commitIndex = Math.max(Math.max(commitIndex, baseIndex), commit == null ? 0 : commit.getLong());
        if (commitIndex > lastAppended()) {
            throw corrupt(LOG_FILE, "ends at index " + lastAppended() + ", but " + commitIndex + " was committed");
        }
    }

    /**
     * Drops an interrupted write, and syncs whatever a killed process left in the page cache. Call this before writing,
     * and before acknowledging any entry. Until then, an existing directory is only read.
     */
    public DurableLog prepareForWriting() throws IOException {
        rewriteLog();
        Util.close(commitFile);
        commitFile = new RandomAccessFile(directory.resolve(COMMIT_FILE).toFile(), "rw");
        return this;
    }

    private void create() throws IOException {
        boolean hasEntries = exists(LOG_FILE) && read(LOG_FILE).length > Frames.HEADER_BYTES + POSITION_BYTES;
        if (hasEntries || exists(SnapshotFile.NAME)) {
            throw corrupt(MEMBER_FILE, "is missing");
        }
        diskId = new SecureRandom().nextLong();
        rewriteLog();
        AtomicFiles.write(directory.resolve(COMMIT_FILE), encodeCommitIndex());
        writeMember();
        // The data directory may be new as well.
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && Files.isReadable(parent) && !Util.checkForWindows()) {
            try (FileChannel channel = FileChannel.open(parent, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    private void readMember() throws IOException {
        ByteBuffer in = Frames.firstPayload(directory.resolve(MEMBER_FILE), read(MEMBER_FILE));
        if (in.get() != FORMAT_VERSION) {
            throw new IOException(directory + " was written by a newer version; upgrade this manager");
        }
        diskId = in.getLong();
        history = in.getLong();
        term = in.getLong();
        commitIndex = in.getLong();
        String stored = UTF_8.decode(in).toString();
        if (!stored.equals(owner)) {
            throw new IOException(directory + " belongs to " + stored + ", not to " + owner);
        }
    }

    /**
     * Stores the commit index together with the term. A member that has voted or acknowledged in a generation must find
     * that generation's stop entry committed after a power failure, or it would return to the previous one.
     */
    private void writeMember() throws IOException {
        byte[] text = owner.getBytes(UTF_8);
        ByteBuffer frame = Frames.allocate(1 + 4 * Long.BYTES + text.length);
        frame.put(FORMAT_VERSION)
                .putLong(diskId)
                .putLong(history)
                .putLong(term)
                .putLong(commitIndex)
                .put(text);
        AtomicFiles.write(directory.resolve(MEMBER_FILE), Frames.finish(frame));
    }

    private void readLog() throws IOException {
        byte[] file = read(LOG_FILE);
        ByteBuffer base = Frames.firstPayload(directory.resolve(LOG_FILE), file);
        baseIndex = base.getLong();
        baseTerm = base.getLong();
        int offset = Frames.HEADER_BYTES + POSITION_BYTES;
        for (ByteBuffer in; (in = Frames.payloadAt(file, offset)) != null; offset += Frames.HEADER_BYTES + in.limit()) {
            long index = in.getLong();
            if (index <= baseIndex || index > lastAppended() + 1) {
                throw corrupt(LOG_FILE, "has a gap before index " + index);
            }
            entriesFrom(index).clear();
            while (in.hasRemaining()) {
                long entryTerm = in.getLong();
                byte[] command = new byte[in.getInt()];
                in.get(command);
                entries.add(new LogEntry(entryTerm, command));
            }
        }
        if (Frames.hasFrameAfter(file, offset)) {
            throw corrupt(LOG_FILE, "is damaged at offset " + offset);
        }
    }

    /** Replaces the log file atomically with the entries in memory. */
    private void rewriteLog() throws IOException {
        var out = new ByteArrayOutputStream();
        out.write(
                Frames.finish(Frames.allocate(POSITION_BYTES).putLong(baseIndex).putLong(baseTerm)));
        for (int i = 0; i < entries.size(); i++) {
            out.write(encode(baseIndex + 1 + i, entries.subList(i, i + 1)));
        }
        Util.close(logFile);
        AtomicFiles.write(directory.resolve(LOG_FILE), out.toByteArray());
        logFile = new RandomAccessFile(directory.resolve(LOG_FILE).toFile(), "rw");
        logFile.seek(out.size());
    }

    private static byte[] encode(long firstIndex, List<LogEntry> batch) {
        int size = Long.BYTES;
        for (LogEntry entry : batch) {
            size += ENTRY_HEADER_BYTES + entry.length();
        }
        ByteBuffer frame = Frames.allocate(size).putLong(firstIndex);
        for (LogEntry entry : batch) {
            frame.putLong(entry.term()).putInt(entry.length()).put(entry.command(), entry.offset(), entry.length());
        }
        return Frames.finish(frame);
    }

    private byte[] encodeCommitIndex() {
        return Frames.finish(Frames.allocate(Long.BYTES).putLong(commitIndex));
    }

    /** Moves the start of the log to a snapshot. Later entries stay only if they continue that snapshot. */
    private void rebase(long index, long indexTerm) {
        (termAt(index) == indexTerm ? entries.subList(0, (int) (index - baseIndex)) : entries).clear();
        baseIndex = index;
        baseTerm = indexTerm;
        commitIndex = Math.max(commitIndex, index);
    }

    private List<LogEntry> entriesFrom(long index) {
        return entries.subList((int) (index - baseIndex - 1), entries.size());
    }

    private boolean exists(String file) {
        return Files.exists(directory.resolve(file));
    }

    private byte[] read(String file) throws IOException {
        return Frames.readFile(directory.resolve(file));
    }

    private IOException corrupt(String file, String problem) {
        return Frames.corrupt(directory.resolve(file), problem);
    }

    private void write(Write write) {
        if (unusable) {
            throw new IllegalStateException("the Raft log in " + directory + " is closed");
        }
        writing = true;
        try {
            write.run();
        } catch (IOException | RuntimeException | Error e) {
            unusable = true;
            var failure =
                    new IOException("cannot write the Raft log in " + directory + ": " + FileErrors.describe(e), e);
            onFailure.accept(failure);
            throw new UncheckedIOException(failure);
        } finally {
            writing = false;
        }
    }

    /** Closes the files and unlocks the directory, after any snapshot write has finished. */
    public void release() {
        unusable = true;
        snapshots.close();
        Util.close(logFile, commitFile, lock);
    }

    /** Does nothing: jgroups-raft calls this while its thread may still run. See {@link #release}. */
    @Override
    public void close() {}

    /** Returns the identity of the member that owns this disk. */
    public MemberId member() {
        return new MemberId(name, diskId);
    }

    /**
     * Returns a random number that all copies of this log share. A new cluster and each disaster recovery start a new
     * history. Two recoveries of one cluster have the same indexes and terms for different entries, so only this number
     * keeps one from overwriting the other.
     */
    public long history() {
        return history;
    }

    public void setHistory(long newHistory) {
        if (newHistory != history) {
            history = newHistory;
            write(this::writeMember);
        }
    }

    /** Returns whether this directory lacks entries that its member has committed. */
    public boolean isOldCopy() {
        return exists(OLD_COPY_FILE);
    }

    public void setOldCopy(boolean isOldCopy) {
        Path file = directory.resolve(OLD_COPY_FILE);
        write(isOldCopy ? () -> AtomicFiles.write(file, new byte[0]) : () -> Files.deleteIfExists(file));
    }

    /** Returns whether a write is in progress. Thread-safe. */
    public boolean isWriting() {
        return writing;
    }

    public SnapshotFile snapshots() {
        return snapshots;
    }

    /** Returns the snapshot that precedes the first entry, or null if the log starts at index 1. */
    public @Nullable Snapshot readSnapshot() throws IOException {
        return snapshots.read();
    }

    /** Stores a snapshot from elsewhere that is ahead of the commit index, and continues the log from it. */
    public void install(Snapshot snapshot) {
        write(() -> {
            snapshots.write(snapshot);
            rebase(snapshot.index(), snapshot.term());
            rewriteLog();
        });
    }

    @Override
    public long currentTerm() {
        return term;
    }

    @Override
    public Log currentTerm(long newTerm) {
        if (newTerm > term) {
            term = newTerm;
            write(this::writeMember);
        }
        return this;
    }

    /**
     * Returns an address that no member has. jgroups-raft asks only at startup, so a restarted member never votes in
     * its stored term. That makes the term the durable record of the vote, and it is synced before the vote is sent.
     */
    @Override
    public Address votedFor() {
        return new UUID(0, 0);
    }

    @Override
    public Log votedFor(@Nullable Address member) {
        return this;
    }

    @Override
    public long commitIndex() {
        return commitIndex;
    }

    @Override
    public Log commitIndex(long index) {
        if (index > commitIndex) {
            commitIndex = index;
            write(() -> {
                RandomAccessFile file = Objects.requireNonNull(commitFile);
                file.seek(0);
                file.write(encodeCommitIndex());
            });
        }
        return this;
    }

    /** Returns the index of the snapshot, or 0. The entry at that index has a term but no command. */
    @Override
    public long firstAppended() {
        return baseIndex;
    }

    @Override
    public long lastAppended() {
        return baseIndex + entries.size();
    }

    @Override
    public @Nullable LogEntry get(long index) {
        if (index < baseIndex || index > lastAppended()) {
            return null;
        }
        return index == baseIndex ? new LogEntry(baseTerm, null) : entryAt(index);
    }

    /** Returns an entry after the snapshot, which must exist. */
    public LogEntry entryAt(long index) {
        return entries.get((int) (index - baseIndex - 1));
    }

    /** Returns the term of an entry or of the snapshot, or {@link #NO_TERM}. */
    public long termAt(long index) {
        LogEntry entry = get(index);
        return entry == null ? NO_TERM : entry.term();
    }

    /** Returns the last index of a run of at least one entry that starts at {@code first} and fits the size. */
    public long endOfChunk(long first, int maxBytes) {
        long last = first - 1;
        long bytes = 0;
        for (LogEntry entry : entriesFrom(first)) {
            bytes += ENTRY_HEADER_BYTES + entry.length();
            if (bytes > maxBytes && last >= first) {
                break;
            }
            last++;
        }
        return last;
    }

    @Override
    public long append(long index, LogEntries batch) {
        long start = System.nanoTime();
        List<LogEntry> added = new ArrayList<>(batch.size());
        // The copy loses the flag for membership changes, so jgroups-raft never executes one.
        batch.forEach(entry -> added.add(new LogEntry(entry.term(), entry.command(), entry.offset(), entry.length())));
        replaceFrom(index, added);
        metrics.get().entriesWritten(added.size(), System.nanoTime() - start);
        return lastAppended();
    }

    @Override
    public void deleteAllEntriesStartingFrom(long index) {
        replaceFrom(index, List.of());
    }

    private void replaceFrom(long index, List<LogEntry> batch) {
        write(() -> {
            if (index <= commitIndex || index > lastAppended() + 1) {
                throw new IllegalStateException("refusing to write at index " + index + " with commit index "
                        + commitIndex + " and last index " + lastAppended());
            }
            RandomAccessFile file = Objects.requireNonNull(logFile);
            file.write(encode(index, batch));
            file.getFD().sync();
            entriesFrom(index).clear();
            entries.addAll(batch);
        });
    }

    /** Discards the entries up to an index that the stored snapshot covers. */
    @Override
    public void truncate(long index) {
        if (index > baseIndex && index <= snapshots.index()) {
            write(() -> {
                rebase(index, termAt(index));
                rewriteLog();
            });
        }
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> action, long first, long last) {
        for (long index = Math.max(first, baseIndex + 1); index <= Math.min(last, lastAppended()); index++) {
            action.accept(entryAt(index), index);
        }
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> action) {
        forEach(action, 0, Long.MAX_VALUE);
    }

    @Override
    public long sizeInBytes() {
        return entries.stream().mapToLong(LogEntry::length).sum();
    }

    /** Does nothing: this log always syncs. */
    @Override
    public Log useFsync(boolean enabled) {
        return this;
    }

    @Override
    public boolean useFsync() {
        return true;
    }

    // jgroups-raft stores a snapshot without its index, and sends it as one message. SnapshotFile replaces that format.

    @Override
    public void setSnapshot(ByteBuffer snapshot) {
        throw new UnsupportedOperationException("use install");
    }

    @Override
    public void reinitializeTo(long index, LogEntry entry) {
        throw new UnsupportedOperationException("use install");
    }

    @Override
    public ByteBuffer getSnapshot() {
        throw new UnsupportedOperationException("use readSnapshot");
    }

    @Override
    public void init(String logName, Map<String, String> arguments) {
        throw new UnsupportedOperationException("this log is already open");
    }

    @Override
    public void delete() {
        throw new UnsupportedOperationException("a Raft log is never deleted by its member");
    }
}
