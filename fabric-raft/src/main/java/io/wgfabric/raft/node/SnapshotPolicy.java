package io.wgfabric.raft.node;

import java.time.Duration;

/**
 * The thresholds at which a member takes a snapshot automatically.
 *
 * @param entries the number of applied entries that triggers a snapshot
 * @param bytes the total size of applied commands that triggers a snapshot
 * @param retainedEntries the number of entries before the snapshot to keep in the log for slightly lagging followers
 */
public record SnapshotPolicy(long entries, long bytes, long retainedEntries) {
    public SnapshotPolicy {
        if (entries < 1 || bytes < 1 || retainedEntries < 0) {
            throw new IllegalArgumentException("invalid snapshot policy: 'entries' and 'bytes' must be at"
                    + " least 1, and 'retainedEntries' must not be negative");
        }
    }

    /**
     * Returns a copy with snapshot thresholds that vary by Raft member. They are lowered by up to 25%, depending on the
     * member ID. Otherwise all members would snapshot at the same index, and would slow down or run out of space
     * together.
     */
    public SnapshotPolicy staggeredFor(String member) {
        // Consecutive names have consecutive hashes; Fibonacci hashing spreads them out (Knuth, TAOCP 6.4).
        double reduction = ((member.hashCode() * 0x9e3779b9) >>> 8) / (double) (1 << 26);
        return new SnapshotPolicy(
                Math.max(1, (long) (entries * (1 - reduction))),
                Math.max(1, (long) (bytes * (1 - reduction))),
                retainedEntries);
    }

    /** Returns the backoff after this many consecutive failures: 10 s, doubling up to 10 minutes. */
    static Duration retryDelay(int failures) {
        return Duration.ofSeconds(Math.min(600, 10L << Math.min(6, failures - 1)));
    }
}
