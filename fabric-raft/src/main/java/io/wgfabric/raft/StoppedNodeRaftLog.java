package io.wgfabric.raft;

import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;

/**
 * Provides access to the Raft log of a stopped member. Used for inspection, and for recovery after a permanent loss of
 * quorum. Not thread-safe; locks the directory until closed.
 */
public final class StoppedNodeRaftLog implements Closeable {
    private final WriteAheadLog wal;
    private final String self;

    private StoppedNodeRaftLog(WriteAheadLog wal, String self) {
        this.wal = wal;
        this.self = self;
    }

    /** Returns whether a log has been created in the directory. */
    public static boolean exists(Path directory) {
        return Files.exists(directory.resolve("vote"));
    }

    /**
     * Opens the log that {@link RaftReplicatedLog} stored under this cluster name and member ID.
     *
     * @throws IOException if the log is in use, is corrupt or belongs to another member
     */
    public static StoppedNodeRaftLog open(Path directory, String cluster, String self) throws IOException {
        return new StoppedNodeRaftLog(WriteAheadLog.open(directory, WriteAheadLog.owner(cluster, self)), self);
    }

    /**
     * Applies the snapshot and all later commands to a replica. This includes commands not known to be committed,
     * because a quorum may have acknowledged any of them.
     */
    public void replay(ReplicatedStateMachine replica) throws IOException {
        PersistentRaftState state = wal.persistentState();
        SnapshotStore.StoredSnapshot snapshot = wal.snapshots().latest();
        if (snapshot != null) {
            replica.restore(wal.snapshots().read(snapshot));
        }
        for (RaftEntry entry : state.entries()) {
            if (entry.index() > state.snapshot().index() && entry.kind() == RaftEntry.Kind.COMMAND) {
                replica.apply(entry.index(), entry.data());
            }
        }
    }

    /** Returns the voters of the latest configuration in the log, committed or not. */
    public SortedSet<String> voters() {
        return wal.configuration().voters();
    }

    /**
     * Makes this Raft member the only voter. The change is durable and keeps the entire log. Safe only if the other
     * members cannot return, or in a new epoch, in which they cannot connect to this one. Idempotent.
     */
    public void forceSingleVoter() throws IOException {
        wal.forceSingleVoter(self);
    }

    /** Creates a log from a snapshot, with this member as the only voter. */
    public static void create(Path directory, String cluster, String self, byte[] snapshot) throws IOException {
        try (WriteAheadLog newWal = WriteAheadLog.open(directory, WriteAheadLog.owner(cluster, self))) {
            newWal.bootstrap(self, snapshot);
        }
    }

    @Override
    public void close() throws IOException {
        wal.close();
    }
}
