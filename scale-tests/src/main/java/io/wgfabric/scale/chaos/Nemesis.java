package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.ClockSkewInjector;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Does harm at random, several kinds at once but mostly to a minority, and heals each after a bounded time. Its actions
 * follow from the seed and from who leads when. Runs from {@link #start} to {@link #stop}.
 */
final class Nemesis {
    private static final int SMALL = 3;
    private static final int LARGE = 5;

    /** The kinds of harm. */
    private enum Kind {
        KILL(true, false),
        KILL_LEADER(true, false),
        PAUSE(true, false),
        PAUSE_LEADER(true, false),
        PULL(true, false),
        PULL_LEADER(true, false),
        CUT_OFF(true, false),
        CUT_OFF_LEADER(true, false),
        CUT_OUTGOING(true, false),
        CUT_INCOMING(true, false),
        CUT_LINE(true, false),
        CUT_LINE_FOR_LONG(true, false),
        SLOW(false, false),
        CLOCK(false, false),
        MOVE(true, false),
        MOVE_ALL(true, true),
        EMPTY_DISK(true, false),
        REPLACE(true, false),
        RESIZE(false, false),
        KILL_MAJORITY(true, true),
        PAUSE_MAJORITY(true, true),
        CUT_MAJORITY(true, true);

        /** Whether its victims count as down. */
        final boolean down;

        final boolean majority;

        Kind(boolean down, boolean majority) {
            this.down = down;
            this.majority = majority;
        }

        boolean changesMembers() {
            return this == EMPTY_DISK || this == REPLACE || this == RESIZE;
        }

        String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private record Active(Kind kind, Set<FabricNode> victims) {}

    private final Quorum cluster;
    private final Ledger ledger;
    private final Random random;
    private final Path log;
    private final Harm harm;
    private final List<Active> active = new CopyOnWriteArrayList<>();
    private final List<Thread> healing = new CopyOnWriteArrayList<>();
    private final Semaphore membership = new Semaphore(1);
    private final Map<String, Integer> counts = new TreeMap<>();
    private final Thread thread = new Thread(this::run, "chaos-nemesis");
    private volatile @Nullable WriteGaps outages;
    private volatile boolean stopped;

    /** @param length the length of the whole run */
    Nemesis(Quorum cluster, Ledger ledger, Duration length, long seed) {
        this.cluster = cluster;
        this.ledger = ledger;
        random = new Random(seed);
        log = cluster.fabric.logDirectory().resolve("nemesis.log");
        harm = new Harm(cluster, length);
        thread.setDaemon(true);
    }

    void start(WriteGaps told) {
        outages = told;
        thread.start();
    }

    /** Begins nothing more, and returns when all is healed. */
    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        for (Thread each : healing) {
            each.join();
        }
    }

    /** Returns the faults of now, for people. */
    String active() {
        return active.stream()
                .map(each -> each.kind().text() + " "
                        + each.victims().stream().map(FabricNode::name).sorted().collect(Collectors.joining("+")))
                .collect(Collectors.joining(", "));
    }

    /** Returns how often each kind was done. */
    synchronized Map<String, Integer> counts() {
        return new TreeMap<>(counts);
    }

    /** Returns how many faults have begun. */
    synchronized int total() {
        return counts.values().stream().mapToInt(Integer::intValue).sum();
    }

    private synchronized void count(Kind kind) {
        counts.merge(kind.text(), 1, Integer::sum);
    }

    private void run() {
        // A pull is the first of all, so that the shortest run has one.
        List<Kind> next = new ArrayList<>(List.of(Kind.PULL));
        while (!stopped) {
            if (next.isEmpty()) {
                next.addAll(List.of(Kind.values()));
                Collections.shuffle(next, random);
            }
            // A kind that cannot be done now is for later, so every kind comes as often as every other.
            for (int i = 0; i < next.size(); i++) {
                if (begin(next.get(i))) {
                    next.remove(i);
                    break;
                }
            }
            Harm.sleep(300 + random.nextInt(1_500));
        }
    }

    private boolean begin(Kind kind) {
        boolean moves = kind == Kind.MOVE || kind == Kind.MOVE_ALL;
        if ((moves && !Harm.RARE)
                || (kind == Kind.CLOCK && ClockSkewInjector.library().isEmpty())) {
            return true;
        }
        if ((kind.changesMembers() || kind.majority) && !membership.tryAcquire()) {
            return false;
        }
        List<FabricNode> members;
        Active fault;
        synchronized (active) {
            members = cluster.members();
            Set<FabricNode> victims = victims(kind, members, affected());
            if (victims.isEmpty() && kind != Kind.RESIZE) {
                release(kind);
                return false;
            }
            fault = new Active(kind, victims);
            active.add(fault);
        }
        health();
        count(kind);
        long seed = random.nextLong();
        Thread healer = new Thread(() -> harm(fault, members, new Random(seed)), "chaos-" + kind.text());
        healer.setDaemon(true);
        healing.add(healer);
        healer.start();
        return true;
    }

    /** Lets the next change of members begin. There is one at a time, and none waits for a majority that is down. */
    private void release(Kind kind) {
        if (kind.changesMembers() || kind.majority) {
            membership.release();
        }
    }

    private Set<FabricNode> affected() {
        return active.stream().flatMap(each -> each.victims().stream()).collect(Collectors.toSet());
    }

    private Set<FabricNode> victims(Kind kind, List<FabricNode> members, Set<FabricNode> affected) {
        int minority = (members.size() - 1) / 2;
        if (kind.majority) {
            if (!affected.isEmpty()) {
                return Set.of();
            }
            List<FabricNode> shuffled = new ArrayList<>(members);
            Collections.shuffle(shuffled, random);
            int count =
                    kind == Kind.MOVE_ALL ? members.size() : minority + 1 + random.nextInt(members.size() - minority);
            return new HashSet<>(shuffled.subList(0, count));
        }
        if (affected.size() >= minority) {
            return Set.of();
        }
        boolean leader = kind.text().endsWith("-leader");
        List<FabricNode> possible = leader ? cluster.leader().map(List::of).orElse(List.of()) : members;
        List<FabricNode> free =
                possible.stream().filter(host -> !affected.contains(host)).toList();
        return free.isEmpty() || kind == Kind.RESIZE ? Set.of() : Set.of(free.get(random.nextInt(free.size())));
    }

    private void harm(Active fault, List<FabricNode> members, Random dice) {
        note("begin " + fault.kind().text() + " " + fault.victims());
        try {
            switch (fault.kind()) {
                case KILL, KILL_LEADER, KILL_MAJORITY -> harm.kill(fault.victims(), dice);
                case PAUSE, PAUSE_LEADER, PAUSE_MAJORITY -> harm.pause(fault.victims(), dice);
                case PULL, PULL_LEADER -> harm.pull(fault.victims(), dice);
                case CUT_OFF, CUT_OFF_LEADER, CUT_MAJORITY -> harm.cutOff(fault.victims(), members, true, true, dice);
                case CUT_OUTGOING -> harm.cutOff(fault.victims(), members, true, false, dice);
                case CUT_INCOMING -> harm.cutOff(fault.victims(), members, false, true, dice);
                case CUT_LINE -> harm.cutLine(fault.victims(), members, false, dice);
                case CUT_LINE_FOR_LONG -> harm.cutLine(fault.victims(), members, true, dice);
                case SLOW -> harm.slow(fault.victims(), dice);
                case CLOCK -> harm.shiftClock(fault.victims(), dice);
                case MOVE, MOVE_ALL -> harm.move(fault.victims());
                case EMPTY_DISK -> emptyDisk(fault.victims());
                case REPLACE -> replace(fault.victims());
                case RESIZE -> resize();
            }
        } catch (LabException e) {
            ledger.violation(fault.kind().text() + " " + fault.victims() + " cannot be healed: " + e.getMessage());
        } catch (RuntimeException e) {
            e.printStackTrace(System.out);
            ledger.violation("the test itself failed: " + e);
        } finally {
            active.remove(fault);
            release(fault.kind());
            health();
            note("end " + fault.kind().text() + " " + fault.victims());
        }
    }

    /**
     * Empties the disks of managers. One that lost its disk must not act under its old id: it cannot start, and comes
     * back as another.
     */
    private void emptyDisk(Set<FabricNode> victims) {
        for (FabricNode host : victims) {
            host.kill();
            TestFiles.deleteRecursively(host.host().dataDirectory());
            host.relaunch();
            if (host.machine().awaitExit() == 0) {
                ledger.violation(host + " started from an empty disk");
            }
            cluster.remove(host);
            host.wipe();
            cluster.join(host);
        }
    }

    private void replace(Set<FabricNode> victims) {
        for (FabricNode host : victims) {
            retire(host);
            List<FabricNode> free = cluster.free();
            cluster.join(free.get(0));
        }
    }

    private void retire(FabricNode host) {
        cluster.remove(host);
        int status = host.machine().awaitExit();
        if (status != 1) {
            ledger.violation(host + " was removed and ended with status " + status + "; see "
                    + host.local().logFile());
        }
        host.wipe();
    }

    private void resize() {
        List<FabricNode> members = cluster.members();
        if (members.size() >= LARGE) {
            while (cluster.members().size() > SMALL) {
                retireOne();
                Harm.sleep(100);
            }
            return;
        }
        while (cluster.members().size() < LARGE) {
            cluster.join(cluster.free().get(0));
            health();
        }
    }

    /** Removes a manager, but none that has another fault now: it could not stop, and would be waited for. */
    private void retireOne() {
        Active leaving;
        synchronized (active) {
            Set<FabricNode> busy = affected();
            Optional<FabricNode> next = cluster.members().stream()
                    .filter(host -> !busy.contains(host))
                    .findFirst();
            if (next.isEmpty()) {
                return;
            }
            leaving = new Active(Kind.RESIZE, Set.of(next.get()));
            active.add(leaving);
        }
        try {
            leaving.victims().forEach(this::retire);
        } finally {
            active.remove(leaving);
            health();
        }
    }

    /** Tells whether a majority is up and connected. */
    private void health() {
        WriteGaps told = outages;
        if (told == null) {
            return;
        }
        Set<FabricNode> down = active.stream()
                .filter(each -> each.kind().down)
                .flatMap(each -> each.victims().stream())
                .collect(Collectors.toSet());
        List<FabricNode> members = cluster.members();
        long up = members.stream().filter(host -> !down.contains(host)).count();
        told.health(up >= members.size() / 2 + 1);
    }

    private void note(String what) {
        TestFiles.append(log, Instant.now() + " " + what + "\n");
    }
}
