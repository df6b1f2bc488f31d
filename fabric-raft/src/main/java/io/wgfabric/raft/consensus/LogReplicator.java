package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.FollowerProgress.State;
import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotResponse;
import io.wgfabric.raft.consensus.RaftStepOutput.OutboundMessage;
import io.wgfabric.raft.consensus.RaftStepOutput.SnapshotChunk;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Replicates the leader's log to voters and connected learners. See sections 3.5, 4.2.1, 5.1 and 10.2 of the Raft
 * dissertation.
 */
final class LogReplicator {
    /** The number of election timeouts for which the leader keeps log entries for a stalled follower. */
    private static final int STALLED_FOLLOWER_TIMEOUTS = 100;

    /** The number of election timeouts without a new log entry after which the leader counts as idle. */
    private static final int IDLE_TIMEOUTS = 10;

    private record OutgoingSnapshot(SnapshotMeta meta, long size) {}

    private final RaftCore core;
    private final TreeMap<String, FollowerProgress> peers = new TreeMap<>();
    private OutgoingSnapshot outgoingSnapshot = new OutgoingSnapshot(SnapshotMeta.NONE, 0);
    private long snapshotProgressAt = Long.MIN_VALUE / 2;

    private boolean chunkDelivered;
    private long lastHeartbeat;

    /** The last log index at the previous timer tick. */
    private long lastIndex;

    private long lastAppendAt;

    /** The heartbeat round whose latency is being measured, or 0 if none. */
    private long timedRound;

    private long timedRoundStart;

    LogReplicator(RaftCore core) {
        this.core = core;
    }

    void start() {
        peers.clear();
        lastHeartbeat = core.now;
        lastAppendAt = core.now;
        timedRound = 0;
        chunkDelivered = false;
        syncPeers();
    }

    void stop() {
        peers.clear();
    }

    /** Updates the leader's list of followers. It keeps exactly the voters and the connected members. */
    void syncPeers() {
        if (core.role != Role.LEADER) {
            return;
        }
        TreeSet<String> members = new TreeSet<>(core.connected);
        members.addAll(core.configuration().voters());
        members.remove(core.self);
        peers.keySet().retainAll(members);
        for (String id : members) {
            peers.computeIfAbsent(id, key -> new FollowerProgress(key, core.log.lastIndex() + 1, core.now));
        }
        // An idle follower may have failed or restarted.
        peers.values().forEach(peer -> peer.heartbeatDue |= peer.idle);
    }

    /** Resumes snapshot transfers to reconnected members. The unacknowledged chunk is resent without a backoff. */
    void onReconnected(Set<String> reconnected) {
        for (String id : reconnected) {
            FollowerProgress peer = peers.get(id);
            if (peer != null) {
                peer.chunkOutstanding = false;
                peer.chunkTimeout = core.elections.timeout();
            }
        }
    }

    @Nullable FollowerProgress peer(String id) {
        return peers.get(id);
    }

    long matchIndex(String id) {
        FollowerProgress peer = peers.get(id);
        return peer == null ? 0 : peer.matchIndex;
    }

    /** Returns the followers that acknowledged this member as their leader within the given time, or are idle. */
    SortedSet<String> confirmedWithin(long millis) {
        return peersWhere(peer -> peer.idle || core.now - peer.confirmedAt <= millis);
    }

    SortedSet<String> confirmedRound(long round) {
        return peersWhere(peer -> peer.confirmedRound >= round);
    }

    private SortedSet<String> peersWhere(Predicate<FollowerProgress> condition) {
        TreeSet<String> result = new TreeSet<>();
        for (FollowerProgress peer : peers.values()) {
            if (condition.test(peer)) {
                result.add(peer.id);
            }
        }
        return result;
    }

    boolean isSendingSnapshot() {
        for (FollowerProgress peer : peers.values()) {
            if (peer.state == State.SNAPSHOT && core.now - peer.lastContact < 2 * core.elections.timeout()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the snapshot to send. While a transfer is in progress, all followers get that snapshot even if newer ones
     * are taken; otherwise it would never complete over a slow link. The leader switches to the latest snapshot when no
     * follower is making progress or the entries after the old one have been compacted.
     */
    private OutgoingSnapshot outgoingSnapshot() {
        boolean inProgress = chunkDelivered
                && isTransferActive()
                && core.log.hasTerm(outgoingSnapshot.meta().index());
        if (!inProgress && !outgoingSnapshot.meta().equals(core.snapshot)) {
            outgoingSnapshot = new OutgoingSnapshot(core.snapshot, core.snapshotSize);
            chunkDelivered = false;
        }
        return outgoingSnapshot;
    }

    private boolean isTransferActive() {
        return core.now - snapshotProgressAt < STALLED_FOLLOWER_TIMEOUTS * core.settings.electionMillis();
    }

    /** Returns the snapshot that is being sent to followers, or null. It must stay on disk even if newer ones exist. */
    @Nullable SnapshotMeta pinnedSnapshot() {
        return isTransferActive() ? outgoingSnapshot.meta() : null;
    }

    /**
     * Returns the highest log index that compaction may discard. Later entries are kept for followers that are catching
     * up from a snapshot.
     */
    long retainAfterIndex() {
        long index =
                chunkDelivered && isTransferActive() ? outgoingSnapshot.meta().index() : Long.MAX_VALUE;
        for (FollowerProgress peer : peers.values()) {
            boolean active = core.now - peer.lastContact < STALLED_FOLLOWER_TIMEOUTS * core.settings.electionMillis();
            if (active && peer.snapshot.index() > 0 && peer.state != State.SNAPSHOT) {
                index = Math.min(index, peer.matchIndex);
            }
        }
        return index;
    }

    /**
     * Records that a member is waiting for a log index to commit. The member is then notified without waiting for the
     * next heartbeat.
     */
    void notifyOnCommit(String id, long index) {
        FollowerProgress peer = peers.get(id);
        if (peer != null) {
            peer.awaitedIndex = Math.max(peer.awaitedIndex, index);
        }
    }

    long nextHeartbeat() {
        return lastHeartbeat + heartbeatInterval();
    }

    /** Returns the idle interval if all connected followers, and a quorum, have agreed to it; else the regular one. */
    long heartbeatInterval() {
        if (!isIdle()) {
            return core.settings.heartbeatMillis();
        }
        SortedSet<String> agreed = peersWhere(peer -> peer.idle);
        agreed.add(core.self);
        return agreed.containsAll(core.connected) && core.configuration().hasQuorum(agreed)
                ? core.settings.idleHeartbeatMillis()
                : core.settings.heartbeatMillis();
    }

    private boolean isIdle() {
        return core.settings.isAdaptive()
                && core.log.lastIndex() == lastIndex
                && core.commitIndex == lastIndex
                && core.now - lastAppendAt >= IDLE_TIMEOUTS * core.settings.electionMillis()
                && !core.leaderRole.transfer.isInProgress();
    }

    void tick() {
        if (core.log.lastIndex() != lastIndex) {
            lastIndex = core.log.lastIndex();
            lastAppendAt = core.now;
        }
        if (core.now >= nextHeartbeat()) {
            lastHeartbeat = core.now;
            if (timedRound == 0) {
                timedRound = core.leaderRole.reads.nextRound();
                timedRoundStart = core.now;
            }
            heartbeatAll();
        }
    }

    private void measureRoundTrip(FollowerProgress peer) {
        if (timedRound > 0 && peer.confirmedRound >= timedRound) {
            SortedSet<String> responders = confirmedRound(timedRound);
            responders.add(core.self);
            if (core.configuration().hasQuorum(responders)) {
                timedRound = 0;
                core.elections.recordRoundTrip(core.now - timedRoundStart);
            }
        }
    }

    void heartbeatAll() {
        for (FollowerProgress peer : peers.values()) {
            peer.heartbeatDue = true;
        }
    }

    void sendAll() {
        for (FollowerProgress peer : peers.values()) {
            sendTo(peer);
        }
    }

    private void sendTo(FollowerProgress peer) {
        if (peer.state != State.SNAPSHOT && !core.log.hasTerm(peer.nextIndex - 1)) {
            startSnapshot(peer);
        }
        switch (peer.state) {
            case SNAPSHOT -> sendChunk(peer);
            case PROBE -> sendProbe(peer);
            case REPLICATE -> pipeline(peer);
        }
    }

    private void sendProbe(FollowerProgress peer) {
        if (!peer.probeSent) {
            peer.probeSent = true;
            sendAppend(peer, peer.nextIndex - 1, nextBatch(peer));
        } else if (peer.heartbeatDue) {
            sendAppend(peer, peer.nextIndex - 1, List.of());
        }
    }

    private void pipeline(FollowerProgress peer) {
        while (peer.nextIndex <= core.log.lastIndex() && peer.inflight() < core.settings.maxInflight()) {
            List<RaftEntry> entries = nextBatch(peer);
            long previousIndex = peer.nextIndex - 1;
            peer.onEntriesSent(previousIndex + entries.size());
            sendAppend(peer, previousIndex, entries);
        }
        boolean commitUpdateDue = peer.awaitedIndex > peer.sentCommit
                && core.commitIndex >= peer.awaitedIndex
                && peer.matchIndex >= peer.awaitedIndex;
        if (peer.heartbeatDue || commitUpdateDue) {
            // This follows all in-flight entries, so a lost message shows up as a mismatch within one heartbeat.
            sendAppend(peer, peer.nextIndex - 1, List.of());
        }
    }

    private List<RaftEntry> nextBatch(FollowerProgress peer) {
        return core.log.slice(peer.nextIndex, core.settings.maxMessageEntries(), core.settings.maxMessageBytes());
    }

    private void sendAppend(FollowerProgress peer, long previousIndex, List<RaftEntry> entries) {
        long previousTerm = core.log.term(previousIndex);
        peer.onRequestSent(core.now);
        peer.sentCommit = Math.max(peer.sentCommit, Math.min(core.commitIndex, previousIndex + entries.size()));
        long round = core.leaderRole.reads.round();
        AppendRequest request = new AppendRequest(
                core.term,
                round,
                previousIndex,
                previousTerm,
                core.commitIndex,
                entries,
                isIdle() && peer.matchIndex == lastIndex);
        core.effects.earlyMessages().add(new OutboundMessage(peer.id, request));
    }

    private void startSnapshot(FollowerProgress peer) {
        peer.becomeSnapshot(outgoingSnapshot().meta(), core.elections.timeout());
        snapshotProgressAt = core.now;
    }

    private void sendChunk(FollowerProgress peer) {
        if (!peer.snapshot.equals(outgoingSnapshot().meta())) {
            startSnapshot(peer);
        }
        long round = core.leaderRole.reads.round();
        boolean timedOut = peer.chunkOutstanding && core.now - peer.chunkSentAt >= peer.chunkTimeout;
        if (!peer.chunkOutstanding || timedOut) {
            // Back off: on a slow link the chunk is probably still in transit, and every resend delays later messages.
            peer.chunkTimeout *= timedOut ? 2 : 1;
            peer.chunkOutstanding = true;
            peer.chunkSentAt = core.now;
            SnapshotChunk chunk = new SnapshotChunk(
                    peer.id, core.term, round, peer.snapshot, outgoingSnapshot.size(), peer.chunkOffset);
            core.effects.chunks().add(chunk);
        }
        if (peer.heartbeatDue) {
            // Index 0 matches every log and verifies no entries, so this heartbeat cannot commit anything.
            peer.onRequestSent(core.now);
            AppendRequest heartbeat = new AppendRequest(core.term, round, 0, 0, 0, List.of());
            core.effects.earlyMessages().add(new OutboundMessage(peer.id, heartbeat));
        }
    }

    void handleSnapshotResponse(String from, SnapshotResponse response) {
        FollowerProgress peer = recordResponse(from, response.round());
        if (peer == null || peer.state != State.SNAPSHOT || peer.snapshot.index() != response.index()) {
            return;
        }
        // Ignore responses to duplicate chunks, which would otherwise start a second stream of chunks.
        if (response.offset() != peer.chunkOffset) {
            peer.chunkOffset = response.offset();
            peer.chunkOutstanding = false;
            chunkDelivered |= response.offset() > 0;
            snapshotProgressAt = core.now;
        }
    }

    void handleAppendResponse(String from, AppendResponse response) {
        FollowerProgress peer = recordResponse(from, response.round());
        if (peer == null) {
            return;
        }
        peer.idle = response.idle();
        if (!response.success()) {
            handleRejection(peer, response);
            return;
        }
        peer.acknowledge(response.index());
        if (peer.state == State.PROBE) {
            peer.becomeReplicate();
        } else if (peer.state == State.SNAPSHOT && core.log.hasTerm(peer.matchIndex)) {
            peer.becomeProbe(peer.matchIndex + 1);
        }
    }

    private @Nullable FollowerProgress recordResponse(String from, long round) {
        FollowerProgress peer = core.role == Role.LEADER ? peers.get(from) : null;
        if (peer != null) {
            peer.lastContact = core.now;
            peer.confirmedAt = round > RaftCore.NO_ROUND ? core.now : peer.confirmedAt;
            peer.confirmedRound = Math.max(peer.confirmedRound, round);
            measureRoundTrip(peer);
        }
        return peer;
    }

    /** Moves a follower's next index back after it rejected an append request. Outdated rejections are ignored. */
    private void handleRejection(FollowerProgress peer, AppendResponse response) {
        if (response.index() >= peer.matchIndex && response.hint() < peer.matchIndex && peer.state != State.SNAPSHOT) {
            // The follower may have rejoined with an empty disk. Underestimating its match index is safe.
            peer.matchIndex = 0;
            peer.becomeProbe(response.hint() + 1);
            return;
        }
        if (response.index() <= peer.matchIndex || peer.state == State.SNAPSHOT) {
            return;
        }
        if (peer.state == State.REPLICATE) {
            peer.becomeProbe(peer.matchIndex + 1);
        } else if (response.index() == peer.nextIndex - 1) {
            peer.becomeProbe(Math.min(response.index(), response.hint() + 1));
        }
    }
}
