package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector.BlockedLink;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The fault injection scenarios of the chaos tests. */
final class ChaosScenarios {
    private static final Duration THINK_TIME = Duration.ofMillis(15);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    private static final int SMALL_CLUSTER_SIZE = 3;
    private static final Duration BLACKHOLE_DURATION = Duration.ofSeconds(8);

    /** How long a host stays isolated. Well beyond the time after which the others close its connections. */
    private static final Duration ISOLATION_DURATION = Duration.ofSeconds(14);

    /**
     * The longest time for which the cluster may be unavailable for writes. It is much longer than a Raft election, but
     * shorter than an injected fault.
     */
    private static final double MAX_OUTAGE_SECONDS = 4;

    // A scenario runs until it has at least as many faults and acknowledged operations as an average run on an idle
    // machine, so a loaded machine tests just as much.
    private static final int MIN_FAULTS = 7;
    private static final int MIN_OPS_THREE_MANAGERS = 1_700;
    private static final int MIN_OPS_FIVE_MANAGERS = 2_830;
    private static final int MIN_OPS_PER_ROUND = 43;
    private static final int MIN_OPS_DISK_FAULTS = 2_500;
    private static final int MIN_OPS_BLACKHOLE = 345;
    private static final int MIN_OPS_ISOLATION = 650;

    /**
     * The duration of a full-length chaos test run. Shorter runs require proportionally fewer faults and operations.
     */
    private static final int REFERENCE_RUN_SECONDS = 40;

    private ChaosScenarios() {}

    /** Runs the workload under random faults of all types for the given duration. */
    static void randomFaults(int managers, Duration duration, long seed) throws InterruptedException {
        // Keep one host more than is ever in use, so that a replacement does not have to wait.
        int machines = 6;
        boolean shiftsClocks = ClockSkewInjector.library().isPresent();
        try (var harness = new ChaosTestHarness("chaos-" + managers, machines, seed, duration, thinkTime(duration))) {
            var faults = new RandomFaultScheduler(harness.cluster, harness.recorder, duration, seed);
            List<NodeDriver> hosts = harness.cluster.spareHosts();
            if (shiftsClocks) {
                hosts.forEach(host -> ClockSkewInjector.install(host.host()));
            }
            hosts.forEach(host -> DiskFaultInjector.createDisk(host.host(), MembershipFaultInjector.DISK_MEBIBYTES));
            harness.start(managers, hosts, 2, faults::describeActiveFaults);
            harness.outages.reset();
            faults.start(harness.outages);
            Await.sleep(duration);
            Await.until(
                    "the minimum number of faults to be injected",
                    () -> faults.totalFaults() >= scaleToDuration(MIN_FAULTS, duration));
            faults.stop();
            Await.until("a replayed JWT to be refused", () -> harness.recorder.refusedWorkloadJoins.sum() > 0);
            harness.awaitAcknowledged(scaleToDuration(
                    managers > SMALL_CLUSTER_SIZE ? MIN_OPS_FIVE_MANAGERS : MIN_OPS_THREE_MANAGERS, duration));
            harness.stopAndCheck();
            harness.putMetric("managers", managers);
            harness.putMetric("faults", faults.faultCounts());
            harness.putMetric("clocks", shiftsClocks ? "shifted" : "not shifted: requires libfaketime");
            harness.report();
        }
    }

    private static long scaleToDuration(int minimum, Duration duration) {
        return minimum * Math.min(duration.toSeconds(), REFERENCE_RUN_SECONDS) / REFERENCE_RUN_SECONDS;
    }

    /** Returns a client's pause between requests. Long runs go slower so as not to overflow the audit log. */
    private static Duration thinkTime(Duration duration) {
        return duration.toSeconds() <= 300 ? THINK_TIME : Duration.ofMillis(80);
    }

    /** Repeatedly kills all managers at once with kill -9, under load. */
    static void killAll(int managers, int rounds, long seed) throws InterruptedException {
        Random random = new Random(seed);
        Duration plannedDuration = Duration.ofSeconds(6L * rounds);
        try (var harness =
                new ChaosTestHarness("kill-all-" + managers, managers, seed, plannedDuration, Duration.ofMillis(5))) {
            List<NodeDriver> hosts = harness.cluster.spareHosts();
            List<Double> roundSeconds = new CopyOnWriteArrayList<>();
            harness.start(managers, hosts, 2, () -> "round " + roundSeconds.size() + " of " + rounds);
            for (int round = 1; round <= rounds; round++) {
                long startNanos = System.nanoTime();
                harness.awaitAcknowledged(harness.recorder.ok.sum() + MIN_OPS_PER_ROUND);
                Await.sleep(Duration.ofMillis(random.nextInt(300)));
                hosts.forEach(host -> host.local().process().destroyForcibly());
                hosts.forEach(NodeDriver::kill);
                hosts.forEach(NodeDriver::relaunch);
                hosts.forEach(host -> harness.cluster.awaitServing(host));
                harness.workload.setPaused(true);
                harness.workload.awaitIdle(RECOVERY_TIMEOUT);
                harness.finalChecker.checkState();
                harness.workload.setPaused(false);
                roundSeconds.add((System.nanoTime() - startNanos) / 1e9);
                if (!harness.recorder.violations().isEmpty()) {
                    System.out.println("Violation found in round " + round);
                    break;
                }
            }
            harness.stopAndCheck();
            harness.putMetric("managers", managers);
            harness.putMetric("rounds", roundSeconds.size());
            double meanSeconds = roundSeconds.stream().collect(Collectors.averagingDouble(Double::doubleValue));
            harness.putMetric("secondsPerRound", meanSeconds);
            harness.report();
        }
    }

    /** Injects a full disk and a failing disk, on the leader and on a follower. */
    static void diskFaults(long seed) throws InterruptedException {
        try (ChaosTestHarness harness = smallCluster("disks", seed, Duration.ofMinutes(2))) {
            List<NodeDriver> hosts = harness.cluster.spareHosts();
            List<String> injected = new CopyOnWriteArrayList<>();
            hosts.forEach(host -> DiskFaultInjector.createDisk(host.host()));
            harness.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> String.join(", ", injected));
            DiskFaultScenarios faults = new DiskFaultScenarios(harness);
            for (boolean onLeader : new boolean[] {true, false}) {
                injected.add(faults.injectDiskFull(onLeader));
                injected.add(faults.injectDiskFailure(onLeader));
            }
            harness.awaitAcknowledged(MIN_OPS_DISK_FAULTS);
            harness.stopAndCheck();
            harness.putMetric("faults", injected);
            harness.report();
        }
    }

    /**
     * Checks that writes continue while one follower is unreachable. Drops all packets from the other managers to that
     * follower.
     */
    static void blackhole(long seed) throws InterruptedException {
        try (ChaosTestHarness harness = smallCluster("blackhole", seed, Duration.ofMinutes(1))) {
            List<NodeDriver> hosts = harness.cluster.spareHosts();
            harness.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> "");
            NodeDriver victim = harness.cluster.selectVictim(false);
            List<BlockedLink> links = hosts.stream()
                    .filter(host -> !host.equals(victim))
                    .map(host -> new BlockedLink(host.host(), victim.host()))
                    .toList();
            harness.outages.reset();
            harness.cluster.linkFaults.block(links);
            // Reset the victim's connections, so that the other managers try to reconnect.
            String closedSockets = victim.host()
                    .runChecked("ss", "-K", "-t", "state", "established")
                    .out();
            if (!closedSockets.contains(":7800")) {
                harness.recorder.recordViolation(
                        "'ss -K' closed no Raft connection; the kernel may not support it: " + closedSockets);
            }
            Await.sleep(BLACKHOLE_DURATION);
            harness.awaitAcknowledged(MIN_OPS_BLACKHOLE);
            checkOutage(harness, "a follower was blackholed");
            harness.cluster.linkFaults.unblock(links);
            harness.stopAndCheck();
            harness.report();
        }
    }

    /**
     * Checks that writes continue while one manager is cut off from the network. Isolates a follower and then the
     * leader, without closing any connection.
     */
    static void isolateMembers(long seed) throws InterruptedException {
        try (ChaosTestHarness harness = smallCluster("isolation", seed, Duration.ofMinutes(1))) {
            List<NodeDriver> hosts = harness.cluster.spareHosts();
            harness.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> "");
            for (boolean onLeader : new boolean[] {false, true}) {
                NodeDriver victim = harness.cluster.selectVictim(onLeader);
                harness.outages.reset();
                harness.cluster.linkFaults.setIsolated(victim.host(), true);
                Await.sleep(ISOLATION_DURATION);
                String metric = onLeader ? "leaderIsolatedOutageSeconds" : "followerIsolatedOutageSeconds";
                String condition = onLeader ? "the leader was isolated" : "a follower was isolated";
                harness.putMetric(metric, checkOutage(harness, condition));
                harness.cluster.linkFaults.setIsolated(victim.host(), false);
                harness.cluster.awaitServing(victim);
            }
            harness.awaitAcknowledged(MIN_OPS_ISOLATION);
            harness.stopAndCheck();
            harness.report();
        }
    }

    private static ChaosTestHarness smallCluster(String name, long seed, Duration plannedDuration) {
        return new ChaosTestHarness(name, SMALL_CLUSTER_SIZE, seed, plannedDuration, Duration.ofMillis(10));
    }

    private static double checkOutage(ChaosTestHarness harness, String condition) {
        harness.outages.finish();
        double outageSeconds = harness.outages.longestSeconds();
        if (outageSeconds > MAX_OUTAGE_SECONDS) {
            harness.recorder.recordViolation("no write was committed for " + outageSeconds + " s while " + condition);
        }
        return outageSeconds;
    }
}
