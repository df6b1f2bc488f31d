package io.wgfabric.raft.wal;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The durable Raft storage of a member: term and vote, log entries and snapshots. Every write is synced before the
 * method returns, and an {@link IOException} means that the member must halt. Not thread-safe, except
 * {@link #snapshots()}.
 */
public final class WriteAheadLog implements Closeable {
    private static final System.Logger LOG = System.getLogger(WriteAheadLog.class.getName());
    private static final String HARD_STATE_FILE = "vote";
    private static final String BOOTSTRAP_ID_FILE = "founding";

    private final RaftFileSystem disk;
    private final HardStateFile hardState;
    private final SegmentedLog log;
    private final SnapshotStore snapshots;
    private volatile RaftLogMetricsListener meter = RaftLogMetricsListener.NONE;

    private WriteAheadLog(RaftFileSystem disk, String owner, long segmentBytes) throws IOException {
        this.disk = disk;
        for (String tempFile : DurableFiles.list(disk, DurableFiles.TEMP_SUFFIX)) {
            disk.delete(tempFile); // left by a crash and never part of the state
        }
        // A killed process may have left unsynced directory entries; make them durable before relying on them.
        disk.sync();
        boolean hasData = !DurableFiles.list(disk, SegmentedLog.SUFFIX).isEmpty()
                || !DurableFiles.list(disk, SnapshotStore.SUFFIX).isEmpty();
        if (hasData && !disk.exists(HARD_STATE_FILE)) {
            throw new CorruptDataException(disk + ": the Raft log exists, but the file '" + HARD_STATE_FILE
                    + "', which stores the current term and vote, is missing");
        }
        this.hardState = HardStateFile.open(disk, HARD_STATE_FILE, owner);
        this.snapshots = new SnapshotStore(disk);
        this.log = new SegmentedLog(disk, segmentBytes);
        reconcileWithSnapshot();
    }

    /** Opens or creates the data directory and locks it exclusively. Data of another owner is rejected. */
    public static WriteAheadLog open(Path directory, String owner) throws IOException {
        WriteAheadLog wal = open(LocalRaftFileSystem.open(directory), owner, SegmentedLog.SEGMENT_BYTES);
        if (wal.log.droppedBytes() > LogSegmentFormat.SYNC_MARKER_BYTES) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Discarded {1} bytes of an incomplete write from the Raft log in {0};"
                            + " a crash interrupted the write before it was acknowledged",
                    directory,
                    Integer.toString(wal.log.droppedBytes()));
        }
        return wal;
    }

    /**
     * Opens the write-ahead log on the given disk. Closing the log, or failing to open it, closes the disk. A new
     * segment file starts every {@code segmentBytes}.
     */
    public static WriteAheadLog open(RaftFileSystem disk, String owner, long segmentBytes) throws IOException {
        try {
            return new WriteAheadLog(disk, owner, segmentBytes);
        } catch (IOException | RuntimeException e) {
            disk.close();
            throw e instanceof IOException io ? io : new IOException(e.getMessage(), e);
        }
    }

    /**
     * Makes the log consistent with the latest snapshot after a crash. Resets the log if it lacks the snapshot's index
     * and term.
     */
    private void reconcileWithSnapshot() throws IOException {
        SnapshotStore.StoredSnapshot stored = snapshots.latest();
        long index = stored == null ? 0 : stored.meta().index();
        if (log.baseIndex() > index) {
            throw new CorruptDataException(
                    disk + ": Raft log entries are lost: the log starts after index " + log.baseIndex()
                            + " but the latest snapshot is " + (stored == null ? "missing" : "only at index " + index));
        }
        if (stored == null) {
            return;
        }
        boolean matchesSnapshot =
                log.lastIndex() >= index && log.termAt(index) == stored.meta().term();
        if (!matchesSnapshot) {
            log.reset(index, stored.meta().term());
        }
    }

    /** Returns the ID of the Raft member that owns a data directory. The format is {@code cluster/member}. */
    public static String owner(String cluster, String self) {
        return cluster + "/" + self;
    }

    public PersistentRaftState persistentState() {
        SnapshotStore.StoredSnapshot stored = snapshots.latest();
        // Only an interrupted bootstrap leaves an entry whose term has not been persisted yet.
        long lastTerm = log.termAt(log.lastIndex());
        return new PersistentRaftState(
                Math.max(hardState.term(), lastTerm),
                hardState.term() >= lastTerm ? hardState.vote() : null,
                hardState.probation() && (hardState.term() >= lastTerm || stored != null),
                stored == null ? SnapshotMeta.NONE : stored.meta(),
                stored == null ? 0 : stored.size(),
                log.baseIndex(),
                log.baseTerm(),
                List.copyOf(log.entries()),
                log.commitIndex());
    }

    /** Returns whether this member has never had a log entry, a snapshot or a term. */
    public boolean isNew() {
        return hardState.term() == 0 && log.lastIndex() == 0 && snapshots.latest() == null;
    }

    /** Returns the random ID that the cluster got at bootstrap. Zero if it is not known yet. */
    public long bootstrapId() throws IOException {
        if (!disk.exists(BOOTSTRAP_ID_FILE)) {
            return 0;
        }
        byte[] bytes = disk.read(BOOTSTRAP_ID_FILE);
        if (bytes.length != 12 || ByteBuffer.wrap(bytes).getInt(8) != DurableFiles.crc(bytes, 0, 8)) {
            throw new CorruptDataException(disk + "/" + BOOTSTRAP_ID_FILE + " is corrupt");
        }
        return ByteBuffer.wrap(bytes).getLong();
    }

    /** Durably stores the random ID that was generated when the cluster was bootstrapped. Thread-safe. */
    public void saveBootstrapId(long bootstrapId) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(12).putLong(bootstrapId);
        bytes.putInt(DurableFiles.crc(bytes.array(), 0, 8));
        DurableFiles.replace(disk, BOOTSTRAP_ID_FILE, bytes.flip());
    }

    /** Bootstraps a new cluster by writing a first entry that makes this member the only voter. */
    public void bootstrap(String self) throws IOException {
        if (!isNew()) {
            throw new IllegalStateException("cannot bootstrap: " + disk + " already contains data");
        }
        log.append(List.of(RaftEntry.configuration(1, 1, VoterConfiguration.of(List.of(self)))), 1);
        hardState.write(1, null);
    }

    /** Makes this member the only Raft voter. The member keeps its log and moves to a new, higher term. Idempotent. */
    public void forceSingleVoter(String self) throws IOException {
        VoterConfiguration singleVoter = VoterConfiguration.of(List.of(self));
        if (singleVoter.equals(configuration())) {
            return;
        }
        long term = Math.max(hardState.term(), log.termAt(log.lastIndex())) + 1;
        log.append(List.of(RaftEntry.configuration(log.lastIndex() + 1, term, singleVoter)), log.commitIndex());
        hardState.write(term, null);
    }

    /** Bootstraps a new cluster from a snapshot, with this member as the only voter. */
    public void bootstrap(String self, byte[] state) throws IOException {
        if (!isNew()) {
            throw new IllegalStateException("cannot bootstrap: " + disk + " already contains data");
        }
        hardState.write(1, null);
        install(new SnapshotMeta(1, 1, VoterConfiguration.of(List.of(self))), state);
    }

    public void saveHardState(RaftStepOutput.HardState state) throws IOException {
        hardState.write(state.term(), state.vote(), state.probation());
    }

    public void append(List<RaftEntry> entries, long commitIndex) throws IOException {
        long startNanos = System.nanoTime();
        log.append(entries, commitIndex);
        meter.entriesWritten(entries.size(), System.nanoTime() - startNanos);
    }

    public void setMeter(RaftLogMetricsListener newMeter) {
        meter = newMeter;
        snapshots.setMeter(newMeter);
    }

    /** Stores a snapshot received from the leader. The log then continues after the snapshot's last entry. */
    public void install(SnapshotMeta meta, byte[] state) throws IOException {
        SnapshotStore.StoredSnapshot stored = snapshots.latest();
        if (stored == null || stored.meta().index() < meta.index()) {
            snapshots.replace(meta, state);
        }
        reconcileWithSnapshot();
    }

    /** Discards the log entries up to and including this index. Entries that no snapshot covers are kept. */
    public void compactTo(long index) throws IOException {
        SnapshotStore.StoredSnapshot stored = snapshots.latest();
        log.compactTo(Math.min(index, stored == null ? 0 : stored.meta().index()));
    }

    public SnapshotStore snapshots() {
        return snapshots;
    }

    /** Returns the latest voter configuration, committed or not. */
    public VoterConfiguration configuration() {
        SnapshotStore.StoredSnapshot stored = snapshots.latest();
        VoterConfiguration configuration =
                stored == null ? VoterConfiguration.NONE : stored.meta().configuration();
        for (RaftEntry entry : log.entries()) {
            if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
                configuration = VoterConfiguration.decode(entry.data());
            }
        }
        return configuration;
    }

    @Override
    public void close() throws IOException {
        log.close();
        disk.close();
    }
}
