package io.wgfabric.raft.consensus;

/**
 * Timeouts and limits of the Raft core.
 *
 * @param electionMillis the minimum election timeout. A follower campaigns after one to two timeouts without leader
 *     contact, and ignores candidates for one timeout after each contact (dissertation section 4.2.3).
 * @param electionDoublings how many times the election timeout may double on slow networks or hosts; 0 for a fixed
 *     timeout
 * @param heartbeatMillis the leader's heartbeat interval
 * @param maxMessageEntries the maximum number of entries per message
 * @param maxMessageBytes the maximum total entry size per message; a single larger entry is sent alone
 * @param maxInflight the maximum number of unacknowledged messages per follower
 * @param maxUncommittedBytes the maximum total size of uncommitted entries; further proposals are rejected as busy. A
 *     leader also retains up to this much log for followers that are receiving a snapshot.
 * @param maxSnapshotBytes the maximum size of a snapshot accepted from a leader
 */
public record RaftSettings(
        long electionMillis,
        int electionDoublings,
        long heartbeatMillis,
        int maxMessageEntries,
        long maxMessageBytes,
        int maxInflight,
        long maxUncommittedBytes,
        long maxSnapshotBytes) {

    private static final int MIN_HEARTBEATS_PER_TIMEOUT = 3;

    public RaftSettings {
        if (heartbeatMillis < 1 || electionMillis < MIN_HEARTBEATS_PER_TIMEOUT * heartbeatMillis) {
            throw new IllegalArgumentException("election timeout must be at least three heartbeat intervals");
        }
        if (electionDoublings < 0 || electionDoublings > 10) {
            throw new IllegalArgumentException(
                    "electionDoublings (how many times the election timeout may double) must be between 0 and 10");
        }
    }

    /**
     * Returns the default settings. The election timeout adapts between 300 ms and 2.4 s. The heartbeat interval is 60
     * ms.
     */
    public static RaftSettings defaults() {
        return new RaftSettings(300, 3, 60, 4096, 512 << 10, 32, 64 << 20, 1 << 30);
    }

    /** Returns whether timeouts adapt to the network and an idle leader slows its heartbeats. */
    boolean isAdaptive() {
        return electionDoublings > 0;
    }

    /** Returns the heartbeat interval of an idle leader. Its followers add this time to their election timeout. */
    long idleHeartbeatMillis() {
        return 3 * electionMillis;
    }

    /** Returns a copy with a fixed election timeout and heartbeat interval, in milliseconds. */
    public RaftSettings withFixedTiming(long election, long heartbeat) {
        return new RaftSettings(
                election,
                0,
                heartbeat,
                maxMessageEntries,
                maxMessageBytes,
                maxInflight,
                maxUncommittedBytes,
                maxSnapshotBytes);
    }
}
