package io.wgfabric.jgroups.wal;

import io.wgfabric.core.log.LogMetricsListener;
import io.wgfabric.jgroups.raft.PersistentState;
import io.wgfabric.jgroups.raft.RaftEffects;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that a member keeps in its data directory: term and vote, log, snapshots. Every method returns after a sync, and
 * an {@link IOException} means that the member must halt. Used by one thread; {@link #snapshots()} by any.
 */
public final class WriteAheadLog implements Closeable {
    private static final System.Logger LOG = System.getLogger(WriteAheadLog.class.getName());
    private static final String VOTE = "vote";
    private static final String FOUNDING = "founding";

    private final Disk disk;
    private final VoteFile votes;
    private final SegmentLog log;
    private final SnapshotFiles snapshots;
    private volatile LogMetricsListener meter = LogMetricsListener.NONE;

    private WriteAheadLog(Disk disk, String owner, long segmentBytes) throws IOException {
        this.disk = disk;
        for (String left : Durable.list(disk, Durable.TEMPORARY)) {
            disk.delete(left); // a crash left it; it never counted
        }
        // A process that was killed may have left names that were never synced; they count from now on.
        disk.sync();
        boolean holds = !Durable.list(disk, SegmentLog.SUFFIX).isEmpty()
                || !Durable.list(disk, SnapshotFiles.SUFFIX).isEmpty();
        if (holds && !disk.exists(VOTE)) {
            throw new DamagedException(disk + ": there is a log but term and vote are missing");
        }
        this.votes = VoteFile.open(disk, VOTE, owner);
        this.snapshots = new SnapshotFiles(disk);
        this.log = new SegmentLog(disk, segmentBytes);
        agree();
    }

    /**
     * Opens or creates the data directory, and takes it for this process alone.
     *
     * @param owner the owner of the data; those of another one are refused
     */
    public static WriteAheadLog open(Path directory, String owner) throws IOException {
        WriteAheadLog wal = open(DirectoryDisk.open(directory), owner, SegmentLog.SEGMENT_BYTES);
        if (wal.log.dropped() > Segment.MARK) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "{0}: a crash cut off the last write, of which nobody had been told; its {1} bytes are dropped",
                    directory,
                    Integer.toString(wal.log.dropped()));
        }
        return wal;
    }

    /**
     * Opens the data on a disk; the disk is closed with them.
     *
     * @param segmentBytes a file of the log that has grown to this size is followed by a new one
     */
    public static WriteAheadLog open(Disk disk, String owner, long segmentBytes) throws IOException {
        try {
            return new WriteAheadLog(disk, owner, segmentBytes);
        } catch (IOException | RuntimeException e) {
            disk.close();
            throw e instanceof IOException io ? io : new IOException(e.getMessage(), e);
        }
    }

    /**
     * Brings log and snapshot together after a crash between the two. The snapshot wins: what the log lacks or has with
     * another term at the snapshot's index is void.
     */
    private void agree() throws IOException {
        SnapshotFiles.Stored stored = snapshots.newest();
        long index = stored == null ? 0 : stored.meta().index();
        if (log.baseIndex() > index) {
            throw new DamagedException(disk + ": the log begins after index " + log.baseIndex()
                    + " but the snapshot before it is " + (stored == null ? "missing" : "at index " + index));
        }
        if (stored == null) {
            return;
        }
        boolean continues =
                log.lastIndex() >= index && log.termAt(index) == stored.meta().term();
        if (!continues) {
            log.reset(index, stored.meta().term());
        }
    }

    /** Returns the name of the owner of a member's data. */
    public static String owner(String cluster, String self) {
        return cluster + "/" + self;
    }

    /** Returns the data that the core starts with. */
    public PersistentState restored() {
        SnapshotFiles.Stored stored = snapshots.newest();
        // Only a bootstrap that was cut off leaves an entry with a term that was not written yet.
        long lastTerm = log.termAt(log.lastIndex());
        return new PersistentState(
                Math.max(votes.term(), lastTerm),
                votes.term() >= lastTerm ? votes.vote() : null,
                votes.probation() && (votes.term() >= lastTerm || stored != null),
                stored == null ? SnapshotMeta.NONE : stored.meta(),
                stored == null ? 0 : stored.size(),
                log.baseIndex(),
                log.baseTerm(),
                List.copyOf(log.entries()),
                log.commit());
    }

    /** Whether this member has never had a log, a snapshot or a term. */
    public boolean isNew() {
        return votes.term() == 0 && log.lastIndex() == 0 && snapshots.newest() == null;
    }

    /** Returns the founding of the cluster to which the data belong, a random number; 0 before that is known. */
    public long founding() throws IOException {
        if (!disk.exists(FOUNDING)) {
            return 0;
        }
        byte[] bytes = disk.read(FOUNDING);
        if (bytes.length != 12 || ByteBuffer.wrap(bytes).getInt(8) != Durable.crc(bytes, 0, 8)) {
            throw new DamagedException(disk + "/" + FOUNDING + " is damaged");
        }
        return ByteBuffer.wrap(bytes).getLong();
    }

    /** Stores for good to which founding the data belong. Unlike the rest, any thread may call it. */
    public void belongsTo(long founding) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(12).putLong(founding);
        Durable.replace(
                disk, FOUNDING, bytes.putInt(Durable.crc(bytes.array(), 0, 8)).flip());
    }

    /** Makes this member the only voter of a new cluster: the first entry of its log says so. */
    public void bootstrap(String self) throws IOException {
        if (!isNew()) {
            throw new IllegalStateException(disk + " has data already");
        }
        log.append(List.of(RaftEntry.configuration(1, 1, VoterConfiguration.of(List.of(self)))), 1);
        votes.write(1, null);
    }

    /**
     * Makes this member the only voter, with all that it has, at a term above all that it has seen. Repeated, it does
     * nothing.
     */
    public void recover(String self) throws IOException {
        VoterConfiguration alone = VoterConfiguration.of(List.of(self));
        if (alone.equals(configuration())) {
            return;
        }
        long term = Math.max(votes.term(), log.termAt(log.lastIndex())) + 1;
        log.append(List.of(RaftEntry.configuration(log.lastIndex() + 1, term, alone)), log.commit());
        votes.write(term, null);
    }

    /** Makes this member the only voter of a log that begins with a snapshot. */
    public void bootstrap(String self, byte[] state) throws IOException {
        if (!isNew()) {
            throw new IllegalStateException(disk + " has data already");
        }
        votes.write(1, null);
        install(new SnapshotMeta(1, 1, VoterConfiguration.of(List.of(self))), state);
    }

    public void vote(RaftEffects.HardState state) throws IOException {
        votes.write(state.term(), state.vote(), state.probation());
    }

    public void append(List<RaftEntry> entries, long commit) throws IOException {
        long began = System.nanoTime();
        log.append(entries, commit);
        meter.entriesWritten(entries.size(), System.nanoTime() - began);
    }

    /** Sets the meter that is told how long the disk takes. */
    public void measure(LogMetricsListener newMeter) {
        meter = newMeter;
        snapshots.measure(newMeter);
    }

    /** Stores a snapshot that the leader sent; the log goes on after it. */
    public void install(SnapshotMeta meta, byte[] state) throws IOException {
        SnapshotFiles.Stored stored = snapshots.newest();
        if (stored == null || stored.meta().index() < meta.index()) {
            snapshots.replace(meta, state);
        }
        agree();
    }

    /** Drops entries at and before this index; a snapshot must contain them. */
    public void compactTo(long index) throws IOException {
        SnapshotFiles.Stored stored = snapshots.newest();
        log.compactTo(Math.min(index, stored == null ? 0 : stored.meta().index()));
    }

    public SnapshotFiles snapshots() {
        return snapshots;
    }

    SegmentLog log() {
        return log;
    }

    VoteFile votes() {
        return votes;
    }

    /** The newest configuration, known to be committed or not. */
    public VoterConfiguration configuration() {
        VoterConfiguration newest = configurationAt(log.lastIndex());
        return newest == null ? VoterConfiguration.NONE : newest;
    }

    @Nullable VoterConfiguration configurationAt(long index) {
        VoterConfiguration found = null;
        SnapshotFiles.Stored stored = snapshots.newest();
        if (stored != null) {
            found = stored.meta().configuration();
        }
        for (RaftEntry entry : log.entries()) {
            if (entry.index() <= index && entry.kind() == RaftEntry.Kind.CONFIGURATION) {
                found = VoterConfiguration.decode(entry.data());
            }
        }
        return found;
    }

    @Override
    public void close() throws IOException {
        log.close();
        disk.close();
    }
}
