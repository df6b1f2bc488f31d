package io.wgfabric.jgroups.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A mesh has cores on lines that take their time and lose what is sent through a cut, and members that do not always
 * run: a second of the mesh is some milliseconds of the test. The leader of the moment is asked for a command all the
 * time, so that it shows for how long nothing is decided.
 */
final class Mesh {
    private static final long TICK = 15;
    private static final long STEP = 5;
    private static final long WRITE_EVERY = 20;
    private static final int CHUNK = 1_000;

    private record Flying(long at, long number, String from, Message message) {}

    private static final class Node {
        final RaftCore core;
        SnapshotMeta newest = SnapshotMeta.NONE;

        @Nullable SnapshotMeta kept;
        /** The bytes of snapshots that it takes in per millisecond, and the time until which its line is busy. */
        long rate = Long.MAX_VALUE;

        long busyUntil;
        final PriorityQueue<Flying> inbox =
                new PriorityQueue<>(Comparator.comparingLong(Flying::at).thenComparing(Flying::number));
        final List<RaftEvent> waiting = new ArrayList<>();
        long ticked;
        long runsFrom;

        Node(RaftCore core) {
            this.core = core;
        }
    }

    private final TreeMap<String, Node> nodes = new TreeMap<>();
    private final RaftSettings settings;
    private final SplittableRandom random;
    private final Set<String> cuts = new HashSet<>();
    private final long delay;
    private long snapshotEvery = Long.MAX_VALUE;
    private int snapshotBytes;
    private long now;
    private long sent;
    private long highest;
    private long decidedAt;
    private long longestGap;
    private long lastTerm;
    private int elections;
    private boolean writes = true;

    /** @param delay the delay of every message, in milliseconds: half a round trip */
    Mesh(int members, RaftSettings settings, long delay, long seed) {
        this.settings = settings;
        this.delay = delay;
        this.random = new SplittableRandom(seed);
        List<String> voters = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            voters.add(String.valueOf((char) ('a' + i)));
        }
        Entry founding = Entry.configuration(1, 1, Configuration.of(voters));
        for (String id : voters) {
            Restored disk = new Restored(1, null, false, SnapshotMeta.NONE, 0, 0, 0, List.of(founding), 1);
            nodes.put(id, new Node(new RaftCore(id, settings, random::nextLong, disk)));
        }
    }

    /** Cuts a line in one direction: nothing arrives there any more. */
    void cut(String from, String to) {
        cuts.add(from + to);
    }

    void heal() {
        cuts.clear();
    }

    /** Takes a machine off the network; everybody has noticed. */
    void pull(String id) {
        TreeSet<String> others = new TreeSet<>(members());
        others.remove(id);
        for (String other : others) {
            cut(id, other);
            cut(other, id);
            node(other).waiting.add(new RaftEvent.Connected(others));
        }
        node(id).waiting.add(new RaftEvent.Connected(Set.of(id)));
    }

    /** Heals all lines; everybody has noticed. */
    void reconnect() {
        heal();
        tellAll();
    }

    private void tellAll() {
        for (Node node : nodes.values()) {
            node.waiting.add(new RaftEvent.Connected(members()));
        }
    }

    /** Lets the leader hand over to another member. */
    void handOver() {
        node(leader()).waiting.add(new RaftEvent.Transfer(null));
    }

    /** Says whether the leader is asked for commands; at first it is. */
    void write(boolean on) {
        writes = on;
    }

    /** Runs for this time, and returns how many messages were sent in it. */
    long messagesIn(long millis) {
        long before = sent;
        run(millis);
        return sent - before;
    }

    void kill(String id) {
        nodes.remove(id);
    }

    /** Starts a member with an empty disk: a new member, or one that has lost its data. */
    void startEmpty(String id) {
        nodes.put(id, new Node(new RaftCore(id, settings, random::nextLong, Restored.nothing())));
        tellAll();
    }

    /**
     * Lets each member take a snapshot of this size after this many entries from now on, and keep none of the entries.
     */
    void takeSnapshots(long entries, int bytes) {
        snapshotEvery = entries;
        snapshotBytes = bytes;
    }

    /** Gives a member a line that takes this many bytes of snapshots per millisecond. */
    void narrow(String id, long bytes) {
        node(id).rate = bytes;
    }

    /** Stops a member for this time; what is sent to it waits. */
    void pause(String id, long millis) {
        Node node = nodes.get(id);
        if (node != null) {
            node.runsFrom = now + millis;
        }
    }

    void run(long millis) {
        for (long end = now + millis; now < end; now += STEP) {
            for (String id : new TreeSet<>(nodes.keySet())) {
                run(id, nodes.get(id));
            }
        }
    }

    private void run(String id, @Nullable Node node) {
        if (node == null || now < node.runsFrom) {
            return;
        }
        List<RaftEvent> events = new ArrayList<>(node.waiting);
        node.waiting.clear();
        while (!node.inbox.isEmpty() && node.inbox.element().at() <= now) {
            Flying flying = node.inbox.remove();
            events.add(new RaftEvent.Received(flying.from(), flying.message()));
        }
        if (node.core.role() == RaftCore.Role.LEADER && writes && now % WRITE_EVERY == 0) {
            events.add(new RaftEvent.Propose(node.core.term(), id, 1, now, new byte[] {1}));
        }
        if (!events.isEmpty() || now - node.ticked >= TICK) {
            node.ticked = now;
            step(id, node.core, events);
        }
    }

    private void step(String id, RaftCore core, List<RaftEvent> events) {
        Effects effects = core.step(now, events);
        send(id, effects);
        ship(id, effects);
        if (!effects.entries().isEmpty()) {
            send(id, core.step(now, List.of(new RaftEvent.Persisted(core.lastIndex()))));
        }
        if (core.role() == RaftCore.Role.LEADER) {
            elections += core.term() > lastTerm ? 1 : 0;
            lastTerm = Math.max(lastTerm, core.term());
            if (core.commit() > highest) {
                highest = core.commit();
                longestGap = Math.max(longestGap, now - decidedAt);
                decidedAt = now;
            }
        }
    }

    private void send(String from, Effects effects) {
        List<Effects.Send> all = new ArrayList<>(effects.early());
        all.addAll(effects.messages());
        for (Effects.Send send : all) {
            Node to = nodes.get(send.to());
            if (to != null && !cuts.contains(from + send.to())) {
                to.inbox.add(new Flying(now + delay, sent++, from, send.message()));
            }
        }
    }

    /** Sends pieces of snapshots and takes new snapshots, as {@code SnapshotFiles} and {@code Applier} do. */
    private void ship(String from, Effects effects) {
        Node node = node(from);
        node.kept = effects.kept() == null || effects.kept().equals(node.newest) ? effects.kept() : node.kept;
        for (Effects.Chunk chunk : effects.chunks()) {
            Node to = nodes.get(chunk.to());
            if (to != null && (chunk.meta().equals(node.newest) || chunk.meta().equals(node.kept))) {
                byte[] piece = new byte[(int) Math.min(CHUNK, chunk.size() - chunk.offset())];
                to.busyUntil = Math.max(now, to.busyUntil) + piece.length / to.rate;
                CRC32C crc = new CRC32C();
                crc.update(new byte[(int) chunk.size()]);
                to.inbox.add(new Flying(
                        to.busyUntil + delay,
                        sent++,
                        from,
                        new Message.SnapshotRequest(
                                chunk.term(),
                                chunk.round(),
                                chunk.meta(),
                                chunk.size(),
                                (int) crc.getValue(),
                                chunk.offset(),
                                piece)));
            }
        }
        RaftCore core = node.core;
        if (core.commit() - core.snapshot().index() >= snapshotEvery) {
            node.newest = new SnapshotMeta(core.commit(), core.termAt(core.commit()), core.configuration());
            node.waiting.add(new RaftEvent.SnapshotTaken(node.newest, snapshotBytes, core.commit()));
        }
    }

    private Node node(String id) {
        Node node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException(id + " does not run");
        }
        return node;
    }

    /** Returns the leader of the latest term. */
    String leader() {
        String found = "";
        long term = 0;
        for (Node node : nodes.values()) {
            if (node.core.role() == RaftCore.Role.LEADER && node.core.term() > term) {
                term = node.core.term();
                found = node.core.self;
            }
        }
        return found;
    }

    Set<String> members() {
        return new TreeSet<>(nodes.keySet());
    }

    RaftCore core(String id) {
        return node(id).core;
    }

    /** Returns the longest time without a decision since the last call, even if it still lasts. */
    long longestGap() {
        long gap = Math.max(longestGap, now - decidedAt);
        longestGap = 0;
        decidedAt = now;
        return gap;
    }

    /** Returns how many terms had a leader since the last call. */
    int elections() {
        int count = elections;
        elections = 0;
        return count;
    }
}
