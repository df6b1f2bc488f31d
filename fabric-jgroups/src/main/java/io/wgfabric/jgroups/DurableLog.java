package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.storage.AtomicFiles;
import io.wgfabric.core.storage.DirectoryLock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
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
 *   <li>{@value #MEMBER_FILE}: the format version, term, recovery flag and owner. Replaced atomically.
 *   <li>{@value #LOG_FILE}: the index and term that precede the first entry, then one frame per synced append. A frame
 *       replaces all entries from its first index on.
 *   <li>{@value #SNAPSHOT_FILE}: an index, its term and the state. Replaced atomically, before the log is compacted.
 *   <li>{@value #COMMIT_FILE}: a lower bound of the commit index. Not synced, because the leader repeats it.
 * </ul>
 *
 * <p>Entries since the snapshot are also kept in memory. jgroups-raft ignores exceptions, so a failed write is reported
 * to a listener too, and every later write fails. Guarded by the Raft lock, except for the snapshot file.
 */
final class DurableLog implements Log {
    static final String MEMBER_FILE = "jgroups.member";
    static final String LOG_FILE = "jgroups.wal";
    static final String SNAPSHOT_FILE = "jgroups.snapshot";
    static final String COMMIT_FILE = "jgroups.commit";
    /** The term of an index that is not in the log. */
    static final long NO_TERM = -1;

    private static final System.Logger LOG = System.getLogger(DurableLog.class.getName());
    private static final String BUILT_IN_ENGINE_FILE = "vote";
    private static final byte FORMAT_VERSION = 1;
    private static final int POSITION_BYTES = 2 * Long.BYTES;
    private static final int ENTRY_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    record Snapshot(long index, long term, ByteBuffer content) {}

    private interface Write {
        void run() throws IOException;
    }

    private final Path directory;
    private final String owner;
    private final Supplier<RaftLogMetricsListener> metrics;
    private final Consumer<Throwable> onFailure;
    private final List<LogEntry> entries = new ArrayList<>();
    private final Object snapshotLock = new Object();

    // Unlike a FileChannel, a RandomAccessFile survives the interrupts that JGroups sends to its threads.
    private @Nullable RandomAccessFile logFile;
    private @Nullable RandomAccessFile commitFile;
    private @Nullable DirectoryLock lock;
    private @Nullable ByteBuffer receivedSnapshot;
    private long term;
    private boolean recovering = true;
    private long baseIndex;
    private long baseTerm;
    private long commitIndex;
    private volatile long snapshotIndex;
    private volatile long snapshotBytes;
    private volatile boolean unusable;

    private DurableLog(
            Path directory, String owner, Supplier<RaftLogMetricsListener> metrics, Consumer<Throwable> onFailure) {
        this.directory = directory;
        this.owner = owner;
        this.metrics = metrics;
        this.onFailure = onFailure;
    }

    /** Opens or creates a data directory, and locks it until {@link #release}. */
    static DurableLog open(
            Path directory, String owner, Supplier<RaftLogMetricsListener> metrics, Consumer<Throwable> onFailure)
            throws IOException {
        var log = new DurableLog(directory, owner, metrics, onFailure);
        try {
            log.load();
            return log;
        } catch (IOException | RuntimeException e) {
            log.release();
            throw e;
        }
    }

    private void load() throws IOException {
        if (exists(BUILT_IN_ENGINE_FILE)) {
            throw new IOException(directory + " was written by the built-in Raft engine, and the engines cannot read"
                    + " each other's data; use the built-in engine or an empty directory");
        }
        AtomicFiles.createDirectory(directory);
        lock = DirectoryLock.tryAcquire(directory)
                .orElseThrow(() -> new IOException(
                        directory + " is already in use; give each Raft member its own data directory"));
        if (!exists(MEMBER_FILE)) {
            create();
        }
        readMember();
        readLog();
        if (exists(SNAPSHOT_FILE)) {
            Snapshot snapshot = parseSnapshot();
            snapshotIndex = snapshot.index();
            snapshotBytes = Files.size(directory.resolve(SNAPSHOT_FILE));
            if (snapshot.index() > baseIndex) {
                rebase(snapshot.index(), snapshot.term());
            }
        }
        if (snapshotIndex != baseIndex) {
            throw corrupt(SNAPSHOT_FILE, "is missing or older than the log");
        }
        ByteBuffer commit = exists(COMMIT_FILE) ? Frames.payloadAt(read(COMMIT_FILE), 0) : null;
        commitIndex = Math.max(baseIndex, commit == null ? 0 : commit.getLong());
        if (commitIndex > lastAppended()) {
            throw corrupt(LOG_FILE, "ends at index " + lastAppended() + ", but " + commitIndex + " was committed");
        }
        // Drops an interrupted write, and syncs whatever a killed process left in the page cache.
        rewriteLog();
        commitFile = new RandomAccessFile(directory.resolve(COMMIT_FILE).toFile(), "rw");
    }

    private void create() throws IOException {
        boolean hasEntries = exists(LOG_FILE) && read(LOG_FILE).length > Frames.HEADER_BYTES + POSITION_BYTES;
        if (hasEntries || exists(SNAPSHOT_FILE)) {
            throw corrupt(MEMBER_FILE, "is missing");
        }
        rewriteLog();
        writeMember();
        // The data directory may be new as well.
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && Files.isReadable(parent)) {
            try (FileChannel channel = FileChannel.open(parent, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    private void readMember() throws IOException {
        ByteBuffer in = firstFrame(MEMBER_FILE, read(MEMBER_FILE));
        if (in.get() != FORMAT_VERSION) {
            throw new IOException(directory + " was written by a newer version; upgrade this member");
        }
        term = in.getLong();
        recovering = in.get() != 0;
        String stored = UTF_8.decode(in).toString();
        if (!stored.equals(owner)) {
            throw new IOException(directory + " belongs to " + stored + ", not to " + owner
                    + "; the Raft ID, cluster name and member list cannot change after the first start");
        }
    }

    private void writeMember() throws IOException {
        byte[] name = owner.getBytes(UTF_8);
        ByteBuffer frame = Frames.allocate(2 + Long.BYTES + name.length);
        frame.put(FORMAT_VERSION).putLong(term).put((byte) (recovering ? 1 : 0)).put(name);
        AtomicFiles.write(directory.resolve(MEMBER_FILE), Frames.finish(frame));
    }

    private void readLog() throws IOException {
        byte[] file = read(LOG_FILE);
        ByteBuffer base = firstFrame(LOG_FILE, file);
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
        int size = batch.stream()
                .mapToInt(entry -> ENTRY_HEADER_BYTES + entry.length())
                .sum();
        ByteBuffer frame = Frames.allocate(Long.BYTES + size).putLong(firstIndex);
        for (LogEntry entry : batch) {
            frame.putLong(entry.term()).putInt(entry.length()).put(entry.command(), entry.offset(), entry.length());
        }
        return Frames.finish(frame);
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

    private boolean exists(String name) {
        return Files.exists(directory.resolve(name));
    }

    private byte[] read(String name) throws IOException {
        if (!exists(name)) {
            throw corrupt(name, "is missing");
        }
        return Files.readAllBytes(directory.resolve(name));
    }

    private ByteBuffer firstFrame(String name, byte[] file) throws IOException {
        ByteBuffer payload = Frames.payloadAt(file, 0);
        if (payload == null) {
            throw corrupt(name, "has a wrong checksum");
        }
        return payload;
    }

    private IOException corrupt(String name, String problem) {
        return new IOException("corrupt Raft data: " + directory.resolve(name) + " " + problem
                + "; if the other members are healthy, empty the directory and restart this member");
    }

    private void write(Write write) {
        if (unusable) {
            throw new IllegalStateException("the Raft log in " + directory + " is closed");
        }
        try {
            write.run();
        } catch (IOException | RuntimeException | Error e) {
            throw fail(e);
        }
    }

    private RuntimeException fail(Throwable cause) {
        unusable = true;
        var failure = new IOException("cannot access the Raft log in " + directory + ": " + cause.getMessage(), cause);
        onFailure.accept(failure);
        return new UncheckedIOException(failure);
    }

    /** Closes the files and unlocks the directory, after any snapshot write has finished. */
    void release() {
        synchronized (snapshotLock) {
            unusable = true;
            Util.close(logFile, commitFile, lock);
        }
    }

    /** Does nothing: jgroups-raft calls this while its threads may still run. See {@link #release}. */
    @Override
    public void close() {}

    /** Returns whether this member started with an empty directory and has not caught up with a leader since. */
    boolean isRecovering() {
        return recovering;
    }

    void endRecovery() {
        if (recovering) {
            recovering = false;
            write(this::writeMember);
        }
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
        return UUID.randomUUID();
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
                file.write(Frames.finish(Frames.allocate(Long.BYTES).putLong(index)));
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
        return index == baseIndex ? new LogEntry(baseTerm, null) : entries.get((int) (index - baseIndex - 1));
    }

    long termAt(long index) {
        LogEntry entry = get(index);
        return entry == null ? NO_TERM : entry.term();
    }

    /** Returns the last index of a run of at least one entry that starts at {@code first} and fits the size. */
    long endOfChunk(long first, int maxBytes) {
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
        if (index > baseIndex && index <= snapshotIndex) {
            write(() -> {
                rebase(index, termAt(index));
                rewriteLog();
            });
        }
    }

    /** Holds a received snapshot until {@link #reinitializeTo} supplies its index. */
    @Override
    public void setSnapshot(ByteBuffer snapshot) {
        receivedSnapshot = snapshot.duplicate();
    }

    @Override
    public void reinitializeTo(long index, LogEntry entry) {
        write(() -> {
            storeSnapshot(new Snapshot(index, entry.term(), Objects.requireNonNull(receivedSnapshot)));
            receivedSnapshot = null;
            rebase(index, entry.term());
            rewriteLog();
        });
    }

    /** Encodes and stores a local snapshot. A failure is not fatal, because the log is still complete. Thread-safe. */
    void writeSnapshot(long index, long indexTerm, Callable<ByteBuffer> content) {
        long start = System.nanoTime();
        try {
            storeSnapshot(new Snapshot(index, indexTerm, content.call()));
            metrics.get().snapshotWritten(System.nanoTime() - start);
        } catch (Exception e) {
            String message = "cannot write a Raft snapshot in " + directory + ": " + e.getMessage();
            if (!unusable) {
                LOG.log(System.Logger.Level.WARNING, "The Raft log keeps growing: {0}", message);
                metrics.get().snapshotFailed();
            }
            throw new IllegalStateException(message, e);
        }
    }

    private void storeSnapshot(Snapshot snapshot) throws IOException {
        synchronized (snapshotLock) {
            if (unusable) {
                throw new IOException("the log is closed");
            }
            if (snapshot.index() > snapshotIndex) {
                ByteBuffer frame =
                        Frames.allocate(POSITION_BYTES + snapshot.content().remaining());
                frame.putLong(snapshot.index()).putLong(snapshot.term()).put(snapshot.content());
                AtomicFiles.write(directory.resolve(SNAPSHOT_FILE), Frames.finish(frame));
                snapshotIndex = snapshot.index();
                snapshotBytes = frame.capacity();
            }
        }
    }

    Snapshot readSnapshot() {
        try {
            return parseSnapshot();
        } catch (IOException e) {
            throw fail(e);
        }
    }

    private Snapshot parseSnapshot() throws IOException {
        ByteBuffer in = firstFrame(SNAPSHOT_FILE, read(SNAPSHOT_FILE));
        long index = in.getLong();
        long indexTerm = in.getLong();
        byte[] content = new byte[in.remaining()];
        in.get(content);
        return new Snapshot(index, indexTerm, ByteBuffer.wrap(content));
    }

    @Override
    public @Nullable ByteBuffer getSnapshot() {
        return snapshotIndex == 0 ? null : readSnapshot().content();
    }

    /** Thread-safe. */
    long snapshotIndex() {
        return snapshotIndex;
    }

    /** Thread-safe. */
    long snapshotBytes() {
        return snapshotBytes;
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> action, long first, long last) {
        for (long index = Math.max(first, baseIndex + 1); index <= Math.min(last, lastAppended()); index++) {
            action.accept(get(index), index);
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

    @Override
    public void init(String name, Map<String, String> arguments) {
        throw new UnsupportedOperationException("this log is already open");
    }

    @Override
    public void delete() {
        throw new UnsupportedOperationException("stop the member and delete " + directory);
    }
}
