package io.wgfabric.jgroups.raft;

import io.wgfabric.jgroups.raft.Effects.Chunk;
import io.wgfabric.jgroups.raft.Effects.Send;
import io.wgfabric.jgroups.raft.Message.AppendRequest;
import io.wgfabric.jgroups.raft.Message.AppendResponse;
import io.wgfabric.jgroups.raft.Message.SnapshotResponse;
import io.wgfabric.jgroups.raft.Progress.State;
import io.wgfabric.jgroups.raft.RaftCore.Role;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A leader's side of replication, to voters and to every connected learner (dissertation sections 3.5, 4.2.1, 5.1,
 * 10.2).
 */
final class Replication {
    /** A follower that has not moved for this many election timeouts is not waited for: nothing is kept for it. */
    private static final int GONE = 100;

    /** A leader rests when its log has not grown for this many election timeouts. */
    private static final int REST = 10;

    /** The snapshot that followers get. */
    private record Shipment(SnapshotMeta meta, long size) {}

    private final RaftCore core;
    private final TreeMap<String, Progress> peers = new TreeMap<>();
    private Shipment shipment = new Shipment(SnapshotMeta.NONE, 0);
    /** The time at which a follower last asked for a new piece of it, and whether a piece has arrived anywhere. */
    private long shippedAt = Long.MIN_VALUE / 2;

    private boolean arriving;
    private long lastHeartbeat;

    /** The last index of the log at the last tick, and the time since which it is the last. */
    private long lastIndex;

    private long grownAt;

    /** The round whose answers are timed now, and the time at which it began; 0 for none. */
    private long timedRound;

    private long timedSince;

    Replication(RaftCore core) {
        this.core = core;
    }

    void start() {
        peers.clear();
        lastHeartbeat = core.now;
        grownAt = core.now;
        timedRound = 0;
        arriving = false;
        syncPeers();
    }

    void stop() {
        peers.clear();
    }

    /** Follows the configuration and the network: a member that is in neither is forgotten. */
    void syncPeers() {
        if (core.role != Role.LEADER) {
            return;
        }
        TreeSet<String> wanted = new TreeSet<>(core.connected);
        wanted.addAll(core.configuration().voters());
        wanted.remove(core.self);
        peers.keySet().retainAll(wanted);
        for (String id : wanted) {
            peers.computeIfAbsent(id, key -> new Progress(key, core.log.lastIndex() + 1, core.now));
        }
    }

    /**
     * Lets members that are back have a piece of a snapshot again: the one on its way to them was lost with their
     * connections. Without this they would wait for it about as long as they were away.
     */
    void resend(Set<String> back) {
        for (String id : back) {
            Progress peer = peers.get(id);
            if (peer != null) {
                peer.chunkOutstanding = false;
                peer.chunkPatience = core.elections.timeout();
            }
        }
    }

    @Nullable Progress peer(String id) {
        return peers.get(id);
    }

    long match(String id) {
        Progress peer = peers.get(id);
        return peer == null ? 0 : peer.match;
    }

    /**
     * Returns the members that confirmed within this time that this one leads. With a majority of others, which answer
     * and do not confirm, nothing could be committed.
     */
    SortedSet<String> answeredWithin(long millis) {
        TreeSet<String> found = new TreeSet<>();
        for (Progress peer : peers.values()) {
            if (core.now - peer.confirmedAt <= millis) {
                found.add(peer.id);
            }
        }
        return found;
    }

    SortedSet<String> confirmed(long round) {
        TreeSet<String> found = new TreeSet<>();
        for (Progress peer : peers.values()) {
            if (peer.round >= round) {
                found.add(peer.id);
            }
        }
        return found;
    }

    boolean isSendingSnapshot() {
        for (Progress peer : peers.values()) {
            if (peer.state == State.SNAPSHOT && core.now - peer.contact < 2 * core.elections.timeout()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the snapshot to send. One that is on its way stays the one that every follower gets, while newer ones are
     * taken; otherwise it would never arrive over a slow line. That ends when no follower makes progress any more, or
     * when the entries after it are gone.
     */
    private Shipment shipment() {
        boolean useful =
                arriving && isShipping() && core.log.knows(shipment.meta().index());
        if (!useful && !shipment.meta().equals(core.snapshot)) {
            shipment = new Shipment(core.snapshot, core.snapshotSize);
            arriving = false;
        }
        return shipment;
    }

    private boolean isShipping() {
        return core.now - shippedAt < GONE * core.settings.electionMillis();
    }

    /** The snapshot that must stay on disk even if there are newer ones. */
    @Nullable SnapshotMeta kept() {
        return isShipping() ? shipment.meta() : null;
    }

    /** The index after which the snapshot on its way, and followers that got one, still need the entries. */
    long needed() {
        long needed = arriving && isShipping() ? shipment.meta().index() : Long.MAX_VALUE;
        for (Progress peer : peers.values()) {
            boolean moves = core.now - peer.contact < GONE * core.settings.electionMillis();
            if (moves && peer.snapshot.index() > 0 && peer.state != State.SNAPSHOT) {
                needed = Math.min(needed, peer.match);
            }
        }
        return needed;
    }

    /** Notes that a member waits for this index: it hears of the commit without waiting for a heartbeat. */
    void waits(String id, long index) {
        Progress peer = peers.get(id);
        if (peer != null) {
            peer.waitsFor = Math.max(peer.waitsFor, index);
        }
    }

    long nextHeartbeat() {
        boolean rests =
                core.log.lastIndex() == lastIndex && lastHeartbeat - grownAt >= REST * core.settings.electionMillis();
        return lastHeartbeat + (rests ? core.settings.restingHeartbeatMillis() : core.settings.heartbeatMillis());
    }

    void tick() {
        if (core.log.lastIndex() != lastIndex) {
            lastIndex = core.log.lastIndex();
            grownAt = core.now;
        }
        if (core.now >= nextHeartbeat()) {
            lastHeartbeat = core.now;
            if (timedRound == 0) {
                timedRound = core.leading.reads.nextRound();
                timedSince = core.now;
            }
            heartbeatAll();
        }
    }

    /** Measures how long a majority takes to answer, from the heartbeat to the last answer that is needed. */
    private void time(Progress peer) {
        if (timedRound > 0 && peer.round >= timedRound) {
            SortedSet<String> answered = confirmed(timedRound);
            answered.add(core.self);
            if (core.configuration().hasMajority(answered)) {
                timedRound = 0;
                core.elections.answeredAfter(core.now - timedSince);
            }
        }
    }

    void heartbeatAll() {
        for (Progress peer : peers.values()) {
            peer.heartbeatDue = true;
        }
    }

    void sendAll() {
        for (Progress peer : peers.values()) {
            sendTo(peer);
        }
    }

    private void sendTo(Progress peer) {
        if (peer.state != State.SNAPSHOT && !core.log.knows(peer.next - 1)) {
            startSnapshot(peer);
        }
        switch (peer.state) {
            case SNAPSHOT -> sendChunk(peer);
            case PROBE -> sendProbe(peer);
            case REPLICATE -> pipeline(peer);
        }
    }

    private void sendProbe(Progress peer) {
        if (!peer.probeSent) {
            peer.probeSent = true;
            request(peer, peer.next - 1, batch(peer));
        } else if (peer.heartbeatDue) {
            request(peer, peer.next - 1, List.of());
        }
    }

    private void pipeline(Progress peer) {
        while (peer.next <= core.log.lastIndex() && peer.inflight() < core.settings.maxInflight()) {
            List<Entry> entries = batch(peer);
            long previous = peer.next - 1;
            peer.sent(previous + entries.size());
            request(peer, previous, entries);
        }
        boolean waiting =
                peer.waitsFor > peer.toldCommit && core.commit >= peer.waitsFor && peer.match >= peer.waitsFor;
        if (peer.heartbeatDue || waiting) {
            // It goes after everything in flight, so a lost message shows as a mismatch within one heartbeat.
            request(peer, peer.next - 1, List.of());
        }
    }

    private List<Entry> batch(Progress peer) {
        return core.log.from(peer.next, core.settings.maxMessageEntries(), core.settings.maxMessageBytes());
    }

    private void request(Progress peer, long previous, List<Entry> entries) {
        long previousTerm = core.log.term(previous);
        peer.heartbeatDue = false;
        peer.toldCommit = Math.max(peer.toldCommit, Math.min(core.commit, previous + entries.size()));
        core.out
                .early()
                .add(new Send(
                        peer.id,
                        new AppendRequest(
                                core.term, core.leading.reads.round(), previous, previousTerm, core.commit, entries)));
    }

    private void startSnapshot(Progress peer) {
        peer.sendSnapshot(shipment().meta(), core.elections.timeout());
        shippedAt = core.now;
    }

    private void sendChunk(Progress peer) {
        if (!peer.snapshot.equals(shipment().meta())) {
            startSnapshot(peer);
        }
        boolean lost = peer.chunkOutstanding && core.now - peer.chunkSentAt >= peer.chunkPatience;
        if (!peer.chunkOutstanding || lost) {
            // On a slow line it is rather on its way than lost, and each repetition would delay what follows.
            peer.chunkPatience *= lost ? 2 : 1;
            peer.chunkOutstanding = true;
            peer.chunkSentAt = core.now;
            core.out
                    .chunks()
                    .add(new Chunk(
                            peer.id,
                            core.term,
                            core.leading.reads.round(),
                            peer.snapshot,
                            shipment.size(),
                            peer.chunkOffset));
        }
        if (peer.heartbeatDue) {
            // Index 0 matches every log, and verifies nothing that could be committed by it.
            peer.heartbeatDue = false;
            core.out
                    .early()
                    .add(new Send(
                            peer.id, new AppendRequest(core.term, core.leading.reads.round(), 0, 0, 0, List.of())));
        }
    }

    void chunkAcknowledged(String from, SnapshotResponse response) {
        Progress peer = heard(from, response.round());
        if (peer == null || peer.state != State.SNAPSHOT || peer.snapshot.index() != response.index()) {
            return;
        }
        // An answer to a repeated piece changes nothing, or two streams of pieces would run beside each other.
        if (response.offset() != peer.chunkOffset) {
            peer.chunkOffset = response.offset();
            peer.chunkOutstanding = false;
            arriving |= response.offset() > 0;
            shippedAt = core.now;
        }
    }

    void acknowledged(String from, AppendResponse response) {
        Progress peer = heard(from, response.round());
        if (peer == null) {
            return;
        }
        if (!response.success()) {
            refused(peer, response);
            return;
        }
        peer.acknowledge(response.index());
        if (peer.state == State.PROBE) {
            peer.replicate();
        } else if (peer.state == State.SNAPSHOT && core.log.knows(peer.match)) {
            peer.probe(peer.match + 1);
        }
    }

    private @Nullable Progress heard(String from, long round) {
        Progress peer = core.role == Role.LEADER ? peers.get(from) : null;
        if (peer != null) {
            peer.contact = core.now;
            peer.confirmedAt = round > RaftCore.NO_ROUND ? core.now : peer.confirmedAt;
            peer.round = Math.max(peer.round, round);
            time(peer);
        }
        return peer;
    }

    /**
     * Handles a refusal. One that is about an index older than what is known to match, or about an older probe, says
     * nothing new.
     */
    private void refused(Progress peer, AppendResponse response) {
        if (response.index() >= peer.match && response.hint() < peer.match && peer.state != State.SNAPSHOT) {
            // It may have joined again with an empty disk. It is safe to count on less than there is.
            peer.match = 0;
            peer.probe(response.hint() + 1);
            return;
        }
        if (response.index() <= peer.match || peer.state == State.SNAPSHOT) {
            return;
        }
        if (peer.state == State.REPLICATE) {
            peer.probe(peer.match + 1);
        } else if (response.index() == peer.next - 1) {
            peer.probe(Math.min(response.index(), response.hint() + 1));
        }
    }
}
