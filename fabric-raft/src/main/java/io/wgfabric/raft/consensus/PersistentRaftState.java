package io.wgfabric.raft.consensus;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Raft state that a member loads from disk at startup.
 *
 * @param probation whether the member started with an empty disk and may not vote yet
 * @param snapshot the latest snapshot, or {@link SnapshotMeta#NONE}
 * @param snapshotSize the snapshot size in bytes
 * @param baseIndex the index before the first entry; at most the snapshot index
 * @param baseTerm the term at the base index
 * @param entries the contiguous entries after the base index; unless empty, they reach at least the snapshot index
 * @param commitIndex a lower bound on the commit index
 */
public record PersistentRaftState(
        long term,
        @Nullable String vote,
        boolean probation,
        SnapshotMeta snapshot,
        long snapshotSize,
        long baseIndex,
        long baseTerm,
        List<RaftEntry> entries,
        long commitIndex) {

    /** Returns the state of a member with an empty disk. */
    public static PersistentRaftState empty() {
        return new PersistentRaftState(0, null, true, SnapshotMeta.NONE, 0, 0, 0, List.of(), 0);
    }
}
