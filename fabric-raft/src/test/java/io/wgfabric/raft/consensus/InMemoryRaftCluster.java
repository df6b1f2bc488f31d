package io.wgfabric.raft.consensus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a Raft cluster in virtual time. It models message delays, partitions and process pauses. One simulated
 * second takes a few milliseconds. Commands are proposed continuously to the current leader, which reveals how long
 * commits stall.
 */
final class InMemoryRaftCluster {

    private static final long STEP_MILLIS = 5;
    private static final long WRITE_INTERVAL_MILLIS = 20;
    private static final int CHUNK_BYTES = 1_000;

    private record InFlightMessage(long deliverAt, long sequence, String from, RaftMessage message) {}

    private static final class SimulatedNode {
        final RaftCore core;
        SnapshotMeta latestSnapshot = SnapshotMeta.NONE;

        @Nullable SnapshotMeta pinnedSnapshot;
        /** The bandwidth of the member's link for snapshots. */
        long bytesPerMilli = Long.MAX_VALUE;

        long busyUntil;
        final PriorityQueue<InFlightMessage> inbox = new PriorityQueue<>(
                Comparator.comparingLong(InFlightMessage::deliverAt).thenComparing(InFlightMessage::sequence));
        final List<RaftEvent> pendingEvents = new ArrayList<>();
        long nextStepAt;
        long pausedUntil;

        SimulatedNode(RaftCore core) {
            this.core = core;
        }
    }

    private final TreeMap<String, SimulatedNode> nodes = new TreeMap<>();
    private final RaftSettings settings;
    private final SplittableRandom random;
    private final Set<String> cuts = new HashSet<>();
    private final long delay;
    private long snapshotEvery = Long.MAX_VALUE;
    private int snapshotBytes;
    private long now;
    private long sentCount;
    private long highestCommit;
    private long lastCommitAt;
    private long longestOutage;
    private long lastTerm;
    private int elections;
    private boolean writesEnabled = true;

    /** Creates a cluster of voters, in which every message takes {@code delay} milliseconds. */
    InMemoryRaftCluster(int members, RaftSettings settings, long delay, long seed) {
        this.settings = settings;
        this.delay = delay;
        this.random = new SplittableRandom(seed);
        List<String> voters = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            voters.add(String.valueOf((char) ('a' + i)));
        }
        for (String id : voters) {
            nodes.put(id, new SimulatedNode(new RaftCore(id, settings, random::nextLong, initialState(voters))));
        }
    }

    /** Returns the initial Raft state of a member. Its log holds only the committed configuration with these voters. */
    static PersistentRaftState initialState(List<String> voters) {
        List<RaftEntry> log = List.of(RaftEntry.configuration(1, 1, VoterConfiguration.of(voters)));
        return new PersistentRaftState(1, null, false, SnapshotMeta.NONE, 0, 0, 0, log, 1);
    }

    /** Drops all messages in one direction of a link. */
    void cut(String from, String to) {
        cuts.add(from + to);
    }

    void cutBothWays(String a, String b) {
        cut(a, b);
        cut(b, a);
    }

    /** Disconnects a member from the network and notifies all members. */
    void isolate(String id) {
        TreeSet<String> others = new TreeSet<>(members());
        others.remove(id);
        for (String other : others) {
            cutBothWays(id, other);
            node(other).pendingEvents.add(new RaftEvent.ConnectivityChanged(others));
        }
        node(id).pendingEvents.add(new RaftEvent.ConnectivityChanged(Set.of(id)));
    }

    /** Restarts a member with other settings and the initial log. Call it before the first election. */
    void setSettings(String id, RaftSettings own) {
        nodes.put(id, new SimulatedNode(new RaftCore(id, own, random::nextLong, initialState(List.copyOf(members())))));
    }

    /** Restores all links and notifies all members. */
    void reconnect() {
        cuts.clear();
        broadcastConnectivity();
    }

    private void broadcastConnectivity() {
        for (SimulatedNode node : nodes.values()) {
            node.pendingEvents.add(new RaftEvent.ConnectivityChanged(members()));
        }
    }

    void transferLeadership() {
        node(leader()).pendingEvents.add(new RaftEvent.TransferLeadership(null));
    }

    /** Turns the background write load on or off. It is initially on. */
    void setWritesEnabled(boolean enabled) {
        writesEnabled = enabled;
    }

    long countMessagesDuring(long millis) {
        long before = sentCount;
        run(millis);
        return sentCount - before;
    }

    void kill(String id) {
        nodes.remove(id);
    }

    /** Starts a member with an empty disk. It may be a new member or one that has lost its data. */
    void startEmpty(String id) {
        nodes.put(id, new SimulatedNode(new RaftCore(id, settings, random::nextLong, PersistentRaftState.empty())));
        broadcastConnectivity();
    }

    /**
     * Enables periodic snapshots on every member. After each {@code entries} log entries, a member takes a snapshot of
     * size {@code bytes} and compacts its log.
     */
    void takeSnapshots(long entries, int bytes) {
        snapshotEvery = entries;
        snapshotBytes = bytes;
    }

    void limitBandwidth(String id, long bytes) {
        node(id).bytesPerMilli = bytes;
    }

    /** Pauses a member for this long; messages to it are queued. */
    void pause(String id, long millis) {
        SimulatedNode node = nodes.get(id);
        if (node != null) {
            node.pausedUntil = now + millis;
        }
    }

    void run(long millis) {
        for (long end = now + millis; now < end; now += STEP_MILLIS) {
            for (String id : new TreeSet<>(nodes.keySet())) {
                run(id, nodes.get(id));
            }
        }
    }

    private void run(String id, @Nullable SimulatedNode node) {
        if (node == null || now < node.pausedUntil) {
            return;
        }
        List<RaftEvent> events = new ArrayList<>(node.pendingEvents);
        node.pendingEvents.clear();
        while (!node.inbox.isEmpty() && node.inbox.element().deliverAt() <= now) {
            InFlightMessage inFlight = node.inbox.remove();
            events.add(new RaftEvent.MessageReceived(inFlight.from(), inFlight.message()));
        }
        if (node.core.role() == RaftCore.Role.LEADER && writesEnabled && now % WRITE_INTERVAL_MILLIS == 0) {
            events.add(new RaftEvent.Proposal(node.core.term(), id, 1, now, new byte[] {1}));
        }
        if (!events.isEmpty() || now >= node.nextStepAt) {
            step(id, node.core, events);
            node.nextStepAt = now + node.core.millisUntilNextStep();
        }
    }

    private void step(String id, RaftCore core, List<RaftEvent> events) {
        RaftStepOutput effects = core.step(now, events);
        send(id, effects);
        processSnapshots(id, effects);
        if (!effects.entries().isEmpty()) {
            send(id, core.step(now, List.of(new RaftEvent.LogPersisted(core.lastIndex()))));
        }
        if (core.role() == RaftCore.Role.LEADER) {
            elections += core.term() > lastTerm ? 1 : 0;
            lastTerm = Math.max(lastTerm, core.term());
            if (core.commitIndex() > highestCommit) {
                highestCommit = core.commitIndex();
                longestOutage = Math.max(longestOutage, now - lastCommitAt);
                lastCommitAt = now;
            }
        }
    }

    private void send(String from, RaftStepOutput effects) {
        List<RaftStepOutput.OutboundMessage> outbound = new ArrayList<>(effects.earlyMessages());
        outbound.addAll(effects.messages());
        for (RaftStepOutput.OutboundMessage send : outbound) {
            SimulatedNode to = nodes.get(send.to());
            if (to != null && !cuts.contains(from + send.to())) {
                to.inbox.add(new InFlightMessage(now + delay, sentCount++, from, send.message()));
            }
        }
    }

    /**
     * Simulates a member's snapshot handling. It sends chunks and takes snapshots, like {@code SnapshotStore} and
     * {@code LogApplier}.
     */
    private void processSnapshots(String from, RaftStepOutput effects) {
        SimulatedNode node = node(from);
        node.pinnedSnapshot =
                effects.pinnedSnapshot() == null || effects.pinnedSnapshot().equals(node.latestSnapshot)
                        ? effects.pinnedSnapshot()
                        : node.pinnedSnapshot;
        for (RaftStepOutput.SnapshotChunk chunk : effects.chunks()) {
            SimulatedNode to = nodes.get(chunk.to());
            if (to != null
                    && (chunk.meta().equals(node.latestSnapshot) || chunk.meta().equals(node.pinnedSnapshot))) {
                byte[] data = new byte[(int) Math.min(CHUNK_BYTES, chunk.size() - chunk.offset())];
                to.busyUntil = Math.max(now, to.busyUntil) + data.length / to.bytesPerMilli;
                CRC32C crc = new CRC32C();
                crc.update(new byte[(int) chunk.size()]);
                RaftMessage request = new RaftMessage.SnapshotRequest(
                        chunk.term(),
                        chunk.round(),
                        chunk.meta(),
                        chunk.size(),
                        (int) crc.getValue(),
                        chunk.offset(),
                        data);
                to.inbox.add(new InFlightMessage(to.busyUntil + delay, sentCount++, from, request));
            }
        }
        RaftCore core = node.core;
        if (core.commitIndex() - core.snapshot().index() >= snapshotEvery) {
            node.latestSnapshot =
                    new SnapshotMeta(core.commitIndex(), core.termAt(core.commitIndex()), core.configuration());
            node.pendingEvents.add(new RaftEvent.SnapshotTaken(node.latestSnapshot, snapshotBytes, core.commitIndex()));
        }
    }

    private SimulatedNode node(String id) {
        return Objects.requireNonNull(nodes.get(id), "member " + id + " is not running");
    }

    /** Returns the ID of the leader with the highest term, or an empty string. */
    String leader() {
        return nodes.values().stream()
                .map(node -> node.core)
                .filter(core -> core.role() == RaftCore.Role.LEADER)
                .max(Comparator.comparingLong(RaftCore::term))
                .map(core -> core.self)
                .orElse("");
    }

    Set<String> members() {
        return new TreeSet<>(nodes.keySet());
    }

    RaftCore core(String id) {
        return node(id).core;
    }

    /** Returns the longest time without a commit since the last call, including an ongoing outage. */
    long getAndResetLongestOutage() {
        long outage = Math.max(longestOutage, now - lastCommitAt);
        longestOutage = 0;
        lastCommitAt = now;
        return outage;
    }

    int getAndResetElections() {
        int count = elections;
        elections = 0;
        return count;
    }
}
