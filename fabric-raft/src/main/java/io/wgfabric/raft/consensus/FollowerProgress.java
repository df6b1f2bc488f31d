package io.wgfabric.raft.consensus;

import java.util.ArrayDeque;

/** The leader's view of one follower's replication progress, including the requests in flight. */
final class FollowerProgress {

    enum State {
        /** The leader sends one request at a time until it finds where the logs match. */
        PROBE,
        /** The leader sends new entries without waiting for responses. See pipelining, dissertation section 10.2.1. */
        REPLICATE,
        /** The leader sends a snapshot, because the entries that the follower needs have been compacted. */
        SNAPSHOT
    }

    final String id;
    State state = State.PROBE;
    /** The highest index known to be persisted on the follower and to match the leader's log. */
    long matchIndex;

    long nextIndex;

    boolean probeSent;
    boolean heartbeatDue = true;

    /** Whether the follower has agreed to the idle heartbeat interval, and has not been sent a request since. */
    boolean idle;

    long lastContact;
    /**
     * The time when the follower last acknowledged this member as leader. Responses from a voter that lost its disk do
     * not count.
     */
    long confirmedAt;
    /** The latest heartbeat round that the follower has confirmed. */
    long confirmedRound;
    /** The highest commit index sent to the follower. It never exceeds the index of the last entry sent. */
    long sentCommit;
    /** The log index whose commit must be reported to the follower immediately. */
    long awaitedIndex;

    /** The log index of the entry that restores this follower's vote after a disk loss. */
    long readmitIndex;

    SnapshotMeta snapshot = SnapshotMeta.NONE;
    long chunkOffset;
    long chunkSentAt;
    long chunkTimeout;

    boolean chunkOutstanding;

    private final ArrayDeque<Long> inflight = new ArrayDeque<>();

    FollowerProgress(String id, long nextIndex, long now) {
        this.id = id;
        this.nextIndex = nextIndex;
        this.lastContact = now;
        this.confirmedAt = now;
    }

    /** Records that a request is sent. The silence of an idle follower counts only from now. */
    void onRequestSent(long now) {
        heartbeatDue = false;
        if (idle) {
            idle = false;
            lastContact = now;
            confirmedAt = now;
        }
    }

    int inflight() {
        return inflight.size();
    }

    void onEntriesSent(long lastIndex) {
        nextIndex = lastIndex + 1;
        inflight.add(lastIndex);
    }

    void acknowledge(long index) {
        matchIndex = Math.max(matchIndex, index);
        nextIndex = Math.max(nextIndex, matchIndex + 1);
        while (!inflight.isEmpty() && inflight.peekFirst() <= index) {
            inflight.removeFirst();
        }
    }

    void becomeProbe(long from) {
        state = State.PROBE;
        nextIndex = Math.max(matchIndex + 1, from);
        probeSent = false;
        inflight.clear();
    }

    void becomeReplicate() {
        state = State.REPLICATE;
        nextIndex = matchIndex + 1;
        probeSent = false;
        inflight.clear();
    }

    void becomeSnapshot(SnapshotMeta meta, long timeoutMillis) {
        state = State.SNAPSHOT;
        snapshot = meta;
        chunkOffset = 0;
        chunkTimeout = timeoutMillis;
        chunkOutstanding = false;
        inflight.clear();
    }
}
