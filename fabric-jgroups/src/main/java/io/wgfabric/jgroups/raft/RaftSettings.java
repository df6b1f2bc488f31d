package io.wgfabric.jgroups.raft;

/**
 * Times and limits of the core.
 *
 * @param electionMillis the shortest election timeout: a follower campaigns when it has not heard of a leader for one
 *     to two timeouts, and refuses votes for one after it heard of one (dissertation section 4.2.3)
 * @param electionDoublings how many times the shortest timeout may double where lines or machines need more; 0 for a
 *     fixed one
 * @param heartbeatMillis the pause between two heartbeats of a leader
 * @param maxMessageEntries entries in one message
 * @param maxMessageBytes bytes of entries in one message, except that a single larger entry goes alone
 * @param maxInflight messages to one follower that are not answered yet
 * @param maxUncommittedBytes bytes of entries that are not committed; more is refused as busy. A leader also keeps up
 *     to this many for followers that get a snapshot
 * @param maxSnapshotBytes the largest snapshot that is accepted from a leader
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

    /** The fewest heartbeats in one election timeout. */
    private static final int HEARTBEATS = 3;

    public RaftSettings {
        if (heartbeatMillis < 1 || electionMillis < HEARTBEATS * heartbeatMillis) {
            throw new IllegalArgumentException("the election timeout must be at least three heartbeats");
        }
        if (electionDoublings < 0 || electionDoublings > 10) {
            throw new IllegalArgumentException("the election timeout may be doubled 0 to 10 times");
        }
    }

    /**
     * An election timeout of 300 ms, and up to 2.4 s where lines or machines need it; heartbeats every 60 ms, at rest
     * every 100; 512 KiB a message.
     */
    public static RaftSettings standard() {
        return new RaftSettings(300, 3, 60, 4096, 512 << 10, 32, 64 << 20, 1 << 30);
    }

    /** Returns the pause between two heartbeats while nothing is decided: as long as it may be, unless the timing is fixed. */
    long restingHeartbeatMillis() {
        return electionDoublings == 0 ? heartbeatMillis : electionMillis / HEARTBEATS;
    }

    /** Returns settings with these limits and a timing that stays fixed. */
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
