package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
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
 * Injects random faults into the managers. Faults overlap, mostly affect a minority, and are healed after a bounded
 * time. The schedule depends only on the seed and on which manager is leader at each point. Runs from {@link #start} to
 * {@link #stop}.
 */
final class RandomFaultScheduler {
    private static final int MIN_CLUSTER_SIZE = 3;
    private static final int MAX_CLUSTER_SIZE = 5;

    private enum FaultType {
        KILL(true, false),
        KILL_LEADER(true, false),
        PAUSE(true, false),
        PAUSE_LEADER(true, false),
        ISOLATE(true, false),
        ISOLATE_LEADER(true, false),
        PARTITION(true, false),
        PARTITION_LEADER(true, false),
        BLOCK_OUTGOING(true, false),
        BLOCK_INCOMING(true, false),
        BLOCK_LINK(true, false),
        BLOCK_LINK_LONG(true, false),
        SLOW(false, false),
        CLOCK(false, false),
        HANG_DISK(true, false),
        HANG_DISK_LEADER(true, false),
        SWAP_ADDRESSES(true, true),
        CHANGE_ADDRESS(true, false),
        CHANGE_ALL_ADDRESSES(true, true),
        EMPTY_DISK(true, false),
        OLD_DISK(true, false),
        REPLACE(true, false),
        REPLACE_AND_KILL(true, true),
        RESIZE(false, false),
        KILL_MAJORITY(true, true),
        PAUSE_MAJORITY(true, true),
        PARTITION_MAJORITY(true, true);

        /** Whether this fault makes the affected managers unavailable. They then do not count toward the quorum. */
        final boolean takesVictimsDown;

        final boolean affectsMajority;

        FaultType(boolean takesVictimsDown, boolean affectsMajority) {
            this.takesVictimsDown = takesVictimsDown;
            this.affectsMajority = affectsMajority;
        }

        boolean changesMembership() {
            return this == EMPTY_DISK || this == OLD_DISK || this == REPLACE || this == RESIZE;
        }

        String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private record ActiveFault(FaultType type, Set<NodeDriver> victims) {}

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;
    private final Random random;
    private final Path logFile;
    private final FaultInjector injector;
    private final MembershipFaultInjector membership;
    private final List<ActiveFault> activeFaults = new CopyOnWriteArrayList<>();
    private final List<Thread> faultThreads = new CopyOnWriteArrayList<>();
    private final Semaphore membershipPermit = new Semaphore(1);
    private final Map<String, Integer> faultCounts = new TreeMap<>();
    private final Thread thread = new Thread(this::run, "chaos-nemesis");
    private volatile @Nullable WriteOutageTracker outages;
    private volatile boolean stopped;

    RandomFaultScheduler(ChaosCluster cluster, ChaosHistoryRecorder recorder, Duration runDuration, long seed) {
        this.cluster = cluster;
        this.recorder = recorder;
        random = new Random(seed);
        logFile = cluster.fabric.logDirectory().resolve("nemesis.log");
        injector = new FaultInjector(cluster, runDuration);
        membership = new MembershipFaultInjector(cluster, recorder);
        thread.setDaemon(true);
    }

    void start(WriteOutageTracker tracker) {
        outages = tracker;
        thread.start();
    }

    /** Stops injecting faults and waits until all active faults have been healed. */
    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        for (Thread faultThread : faultThreads) {
            faultThread.join();
        }
    }

    String describeActiveFaults() {
        return activeFaults.stream()
                .map(fault -> fault.type().label() + " "
                        + fault.victims().stream()
                                .map(NodeDriver::name)
                                .sorted()
                                .collect(Collectors.joining("+")))
                .collect(Collectors.joining(", "));
    }

    synchronized Map<String, Integer> faultCounts() {
        return new TreeMap<>(faultCounts);
    }

    synchronized int totalFaults() {
        return faultCounts.values().stream().mapToInt(Integer::intValue).sum();
    }

    private synchronized void countFault(FaultType type) {
        faultCounts.merge(type.label(), 1, Integer::sum);
    }

    private void run() {
        // Even the shortest run has an isolation. The old disk comes before the first manager can be replaced.
        List<FaultType> pending = new ArrayList<>(List.of(FaultType.ISOLATE, FaultType.OLD_DISK));
        while (!stopped) {
            if (pending.isEmpty()) {
                pending.addAll(List.of(FaultType.values()));
                Collections.shuffle(pending, random);
            }
            // Defer faults that cannot run now instead of skipping them, so that all types occur equally often.
            for (int i = 0; i < pending.size(); i++) {
                if (tryStartFault(pending.get(i))) {
                    pending.remove(i);
                    break;
                }
            }
            FaultInjector.sleep(300 + random.nextInt(1_500));
        }
    }

    private boolean tryStartFault(FaultType type) {
        boolean changesAddress = type == FaultType.CHANGE_ADDRESS || type == FaultType.CHANGE_ALL_ADDRESSES;
        if ((changesAddress && !FaultInjector.RARE_FAULTS)
                || (type == FaultType.CLOCK && ClockSkewInjector.library().isEmpty())) {
            return true;
        }
        if ((type.changesMembership() || type.affectsMajority) && !membershipPermit.tryAcquire()) {
            return false;
        }
        List<NodeDriver> members;
        ActiveFault fault;
        synchronized (activeFaults) {
            members = cluster.members();
            Set<NodeDriver> victims = selectVictims(type, members, affectedNodes());
            if (victims.isEmpty() && type != FaultType.RESIZE) {
                releaseMembershipPermit(type);
                return false;
            }
            fault = new ActiveFault(type, victims);
            activeFaults.add(fault);
        }
        updateQuorumHealth();
        countFault(type);
        long seed = random.nextLong();
        Thread faultThread = new Thread(() -> runFault(fault, members, new Random(seed)), "chaos-" + type.label());
        faultThread.setDaemon(true);
        faultThreads.add(faultThread);
        faultThread.start();
        return true;
    }

    private void releaseMembershipPermit(FaultType type) {
        if (type.changesMembership() || type.affectsMajority) {
            membershipPermit.release();
        }
    }

    private Set<NodeDriver> affectedNodes() {
        return activeFaults.stream().flatMap(fault -> fault.victims().stream()).collect(Collectors.toSet());
    }

    private Set<NodeDriver> selectVictims(FaultType type, List<NodeDriver> members, Set<NodeDriver> affected) {
        int minority = (members.size() - 1) / 2;
        if (type.affectsMajority) {
            if (!affected.isEmpty()) {
                return Set.of();
            }
            List<NodeDriver> shuffled = new ArrayList<>(members);
            Collections.shuffle(shuffled, random);
            int count = switch (type) {
                case CHANGE_ALL_ADDRESSES -> members.size();
                case SWAP_ADDRESSES, REPLACE_AND_KILL -> 2;
                default -> minority + 1 + random.nextInt(members.size() - minority);
            };
            return Collections.unmodifiableSet(new LinkedHashSet<>(shuffled.subList(0, count)));
        }
        if (affected.size() >= minority) {
            return Set.of();
        }
        boolean targetsLeader = type.label().endsWith("-leader");
        List<NodeDriver> candidates =
                targetsLeader ? cluster.leader().map(List::of).orElse(List.of()) : members;
        if (type == FaultType.OLD_DISK) {
            candidates = membership.founder().map(List::of).orElse(members);
        }
        List<NodeDriver> unaffected =
                candidates.stream().filter(host -> !affected.contains(host)).toList();
        return unaffected.isEmpty() || type == FaultType.RESIZE
                ? Set.of()
                : Set.of(unaffected.get(random.nextInt(unaffected.size())));
    }

    private void runFault(ActiveFault fault, List<NodeDriver> members, Random faultRandom) {
        log("Injecting " + fault.type().label() + " on " + fault.victims());
        List<NodeDriver> victims = List.copyOf(fault.victims());
        try {
            switch (fault.type()) {
                case KILL, KILL_LEADER, KILL_MAJORITY -> injector.kill(fault.victims(), faultRandom);
                case PAUSE, PAUSE_LEADER, PAUSE_MAJORITY -> injector.pause(fault.victims(), faultRandom);
                case ISOLATE, ISOLATE_LEADER -> injector.isolate(fault.victims(), faultRandom);
                case PARTITION, PARTITION_LEADER, PARTITION_MAJORITY ->
                    injector.partition(fault.victims(), members, true, true, faultRandom);
                case BLOCK_OUTGOING -> injector.partition(fault.victims(), members, true, false, faultRandom);
                case BLOCK_INCOMING -> injector.partition(fault.victims(), members, false, true, faultRandom);
                case BLOCK_LINK -> injector.partitionPair(fault.victims(), members, false, faultRandom);
                case BLOCK_LINK_LONG -> injector.partitionPair(fault.victims(), members, true, faultRandom);
                case SLOW -> injector.degradeNetwork(fault.victims(), faultRandom);
                case CLOCK -> injector.skewClocks(fault.victims(), faultRandom);
                case CHANGE_ADDRESS, CHANGE_ALL_ADDRESSES -> injector.changeAddresses(fault.victims());
                case SWAP_ADDRESSES -> injector.swapAddresses(fault.victims());
                case HANG_DISK, HANG_DISK_LEADER -> injector.hangDisk(victims.get(0), faultRandom);
                case EMPTY_DISK -> membership.loseDisk(victims.get(0));
                case OLD_DISK -> membership.returnWithOldDisk(victims.get(0));
                case REPLACE -> membership.replace(victims.get(0));
                case REPLACE_AND_KILL -> membership.replaceAndKill(victims.get(0), victims.get(1));
                case RESIZE -> resize();
            }
        } catch (TestClusterException e) {
            recorder.recordViolation(
                    "cannot heal fault " + fault.type().label() + " on " + fault.victims() + ": " + e.getMessage());
        } catch (RuntimeException e) {
            e.printStackTrace(System.out);
            recorder.recordViolation("test harness error: " + e);
        } finally {
            activeFaults.remove(fault);
            releaseMembershipPermit(fault.type());
            updateQuorumHealth();
            log("Finished " + fault.type().label() + " on " + fault.victims());
        }
    }

    private void resize() {
        if (cluster.members().size() >= MAX_CLUSTER_SIZE) {
            while (cluster.members().size() > MIN_CLUSTER_SIZE) {
                decommissionOne();
                FaultInjector.sleep(100);
            }
            return;
        }
        while (cluster.members().size() < MAX_CLUSTER_SIZE) {
            cluster.join(cluster.spareHosts().get(0));
            updateQuorumHealth();
        }
    }

    /** Removes one healthy manager from the cluster. A manager with an injected fault might be unable to exit. */
    private void decommissionOne() {
        ActiveFault removal;
        synchronized (activeFaults) {
            Set<NodeDriver> affected = affectedNodes();
            Optional<NodeDriver> candidate = cluster.members().stream()
                    .filter(host -> !affected.contains(host))
                    .findFirst();
            if (candidate.isEmpty()) {
                return;
            }
            removal = new ActiveFault(FaultType.RESIZE, Set.of(candidate.get()));
            activeFaults.add(removal);
        }
        try {
            removal.victims().forEach(membership::decommission);
        } finally {
            activeFaults.remove(removal);
            updateQuorumHealth();
        }
    }

    /** Reports to the outage tracker whether a quorum is up and connected. */
    private void updateQuorumHealth() {
        WriteOutageTracker tracker = outages;
        if (tracker == null) {
            return;
        }
        Set<NodeDriver> down = activeFaults.stream()
                .filter(fault -> fault.type().takesVictimsDown)
                .flatMap(fault -> fault.victims().stream())
                .collect(Collectors.toSet());
        List<NodeDriver> members = cluster.members();
        long up = members.stream().filter(host -> !down.contains(host)).count();
        tracker.setHasQuorum(up >= members.size() / 2 + 1);
    }

    private void log(String message) {
        TestFileUtils.append(logFile, Instant.now() + " " + message + "\n");
    }
}
