package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.raft.Proposal;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.SortedSet;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a Raft member that is not running. Use it to create a cluster, and to recover one after a
 * permanent loss of quorum. Not thread-safe; locks the directory until closed.
 */
public final class StoppedRaftLog implements Closeable {
    private final DurableLog storage;
    private final @Nullable Snapshot snapshot;
    private Generation generation;

    /** The last entry that may have taken effect: the end of the log, or the entry before a pending stop entry. */
    private long lastEffective;

    private StoppedRaftLog(DurableLog storage) throws IOException {
        this.storage = storage;
        snapshot = storage.readSnapshot();
        generation = snapshot == null ? Generation.NONE : snapshot.generation();
        for (lastEffective = storage.firstAppended(); lastEffective < storage.lastAppended(); lastEffective++) {
            LogEntry next = storage.entryAt(lastEffective + 1);
            Proposal proposal = Proposal.of(next);
            boolean isStop = proposal.kind() == Proposal.Kind.STOP;
            if (next.term() < generation.firstTerm() || (isStop && lastEffective >= storage.commitIndex())) {
                break;
            }
            if (isStop) {
                generation = Generation.decode(proposal.payload());
            }
        }
    }

    /** Returns whether a log has been created in the directory. */
    public static boolean exists(Path directory) {
        return Files.exists(directory.resolve(DurableLog.MEMBER_FILE));
    }

    /**
     * Opens the log of a member, without changing an existing one.
     *
     * @throws IOException if the log is in use, is corrupt or belongs to another member
     */
    public static StoppedRaftLog open(Path directory, String cluster, String self) throws IOException {
        DurableLog storage = DurableLog.open(directory, cluster, self, () -> RaftLogMetricsListener.NONE, e -> {});
        try {
            return new StoppedRaftLog(storage);
        } catch (IOException | RuntimeException e) {
            storage.release();
            throw e;
        }
    }

    /**
     * Creates a cluster whose only voter is this member. A running member never does so by itself, because it cannot
     * tell a new cluster from the loss of its disk.
     *
     * @param state the initial state of the replica, or null to start with an empty one
     * @throws IOException if the directory already contains entries, or cannot be written
     */
    public static void create(Path directory, String cluster, String self, byte @Nullable [] state) throws IOException {
        try (StoppedRaftLog log = open(directory, cluster, self)) {
            if (log.storage.lastAppended() > 0) {
                throw new IOException(directory + " already contains a Raft log; choose an empty directory");
            }
            if (state != null) {
                log.storage
                        .prepareForWriting()
                        .install(new Snapshot(1, Generation.NONE.firstTerm(), Generation.NONE, state));
                log.lastEffective = 1;
            }
            log.forceSingleVoter();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * Applies the snapshot and all later commands to a replica. This includes commands not known to be committed,
     * because a quorum may have acknowledged any of them. It excludes those after a pending stop entry, because they
     * could have been committed only together with it.
     */
    public void replay(ReplicatedStateMachine replica) {
        if (snapshot != null) {
            replica.restore(snapshot.state());
        }
        for (long index = storage.firstAppended() + 1; index <= lastEffective; index++) {
            Proposal proposal = Proposal.of(storage.entryAt(index));
            if (proposal.kind() == Proposal.Kind.COMMAND) {
                replica.apply(index, proposal.payload());
            }
        }
    }

    /**
     * The end of a log. Of two logs, the one with the greater position has every entry that the other has committed.
     */
    public record Position(long generation, long term, long index) {}

    /**
     * Returns the position of the last entry that {@link #replay} applies. The number of entries cannot rank logs: a
     * deposed leader may have many that were never committed (Raft paper, section 5.4.1).
     */
    public Position position() {
        long term = storage.termAt(lastEffective);
        return new Position(Generation.numberOf(term), Generation.positionOf(term), lastEffective);
    }

    /** Returns whether another member has proved that the directory is an old copy. */
    public static boolean isOldCopy(Path directory) {
        return Files.exists(directory.resolve(DurableLog.OLD_COPY_FILE));
    }

    /** Returns the names of the voters of the last generation that this member knows to have started. */
    public SortedSet<String> voters() {
        return generation.voterNames();
    }

    /**
     * Makes this member the only voter, and commits every command that {@link #replay} applies. The change is durable,
     * and can be repeated.
     *
     * <p>The other voters never see this change, so they can go on in the old generation. Start this member in a new
     * {@linkplain JGroupsReplicatedLog.Builder#epoch epoch}, in which they cannot connect to it.
     */
    public void forceSingleVoter() throws IOException {
        long term = Math.max(storage.currentTerm(), Math.max(generation.firstTerm(), storage.termAt(lastEffective)));
        generation = new Generation(generation.number() + 1, List.of(storage.member()));
        try {
            storage.prepareForWriting().setHistory(new SecureRandom().nextLong() | 1); // odd, so never NO_HISTORY
            var stop = new LogEntry(term, Proposal.stop(term, generation).encode());
            lastEffective = storage.append(lastEffective + 1, LogEntries.create(stop));
            storage.commitIndex(lastEffective).currentTerm(generation.firstTerm());
            storage.setOldCopy(false);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public void close() {
        storage.release();
    }
}
