package io.wgfabric.jgroups.raft;

/**
 * The metadata of a snapshot: its position in the log and the configuration at that position.
 *
 * @param index the last log index included in the snapshot; 0 if there is no snapshot
 * @param term the term at that index
 * @param configuration the configuration at that index
 */
public record SnapshotMeta(long index, long term, VoterConfiguration configuration) {
    public static final SnapshotMeta NONE = new SnapshotMeta(0, 0, VoterConfiguration.NONE);
}
