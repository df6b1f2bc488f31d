package io.wgfabric.raft.consensus;

/** The last log index and term that a snapshot includes, and the voters at that index. */
public record SnapshotMeta(long index, long term, VoterConfiguration configuration) {
    public static final SnapshotMeta NONE = new SnapshotMeta(0, 0, VoterConfiguration.NONE);
}
