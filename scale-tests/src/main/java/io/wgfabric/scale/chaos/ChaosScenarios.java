package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.ClockSkewInjector;
import io.wgfabric.simulation.netns.DiskFaultInjector;
import io.wgfabric.simulation.netns.LinkFaultInjector.BlockedLink;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;

/** The fault injection scenarios of the chaos tests. */
final class ChaosScenarios {
    private static final Path SUMMARY_DIRECTORY = Path.of("target", "chaos");
    private static final Duration THINK_TIME = Duration.ofMillis(15);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    private static final int SMALL_CLUSTER_SIZE = 3;
    private static final Duration BLACKHOLE_DURATION = Duration.ofSeconds(8);

    /**
     * How long a host stays isolated. JGroups suspects it after 6 s and closes its connections, and any blocking that
     * this causes appears only then.
     */
    private static final Duration ISOLATION_DURATION = Duration.ofSeconds(14);

    /**
     * The longest acceptable write outage: much longer than an election, even on a loaded machine, but shorter than the
     * fault.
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

    /** The run duration for which the first three minimum counts above are specified. Shorter runs scale them down. */
    private static final int REFERENCE_RUN_SECONDS = 40;

    private ChaosScenarios() {}

    /** Runs the workload under random faults of all types for the given duration. */
    static void randomFaults(int managers, Duration duration, long seed) throws InterruptedException {
        // Keep one host more than is ever in use, so that a replacement does not have to wait.
        int machines = 6;
        try (ChaosTestHarness campaign = new ChaosTestHarness(
                "chaos-" + managers, machines, seed, duration, thinkTime(duration), SUMMARY_DIRECTORY)) {
            RandomFaultScheduler nemesis =
                    new RandomFaultScheduler(campaign.cluster, campaign.recorder, duration, seed);
            List<FabricNode> hosts = campaign.cluster.spareHosts();
            hosts.forEach(host -> ClockSkewInjector.install(host.host()));
            campaign.start(managers, hosts, 2, nemesis::describeActiveFaults);
            campaign.outages.reset();
            nemesis.start(campaign.outages);
            Await.sleep(duration);
            Await.until(
                    "the minimum number of faults to be injected",
                    () -> nemesis.totalFaults() >= scaleToDuration(MIN_FAULTS, duration));
            nemesis.stop();
            campaign.awaitAcknowledged(scaleToDuration(
                    managers > SMALL_CLUSTER_SIZE ? MIN_OPS_FIVE_MANAGERS : MIN_OPS_THREE_MANAGERS, duration));
            campaign.stopAndCheck();
            campaign.putMetric("managers", managers);
            campaign.putMetric("faults", nemesis.faultCounts());
            campaign.putMetric(
                    "clocks",
                    ClockSkewInjector.library().isPresent() ? "shifted" : "not shifted: libfaketime is not installed");
            campaign.report();
        }
    }

    private static long scaleToDuration(int minimum, Duration duration) {
        return minimum * Math.min(duration.toSeconds(), REFERENCE_RUN_SECONDS) / REFERENCE_RUN_SECONDS;
    }

    /**
     * Returns a client's think time between requests. Long runs use a lower request rate, because request deduplication
     * and the audit log have limited capacity.
     */
    private static Duration thinkTime(Duration duration) {
        return duration.toSeconds() <= 300 ? THINK_TIME : Duration.ofMillis(80);
    }

    /** Repeatedly kills all managers at once with kill -9, under load. */
    static void killAll(int managers, int rounds, long seed) throws InterruptedException {
        Random random = new Random(seed);
        Duration plannedDuration = Duration.ofSeconds(6L * rounds);
        try (ChaosTestHarness campaign = new ChaosTestHarness(
                "kill-all-" + managers, managers, seed, plannedDuration, Duration.ofMillis(5), SUMMARY_DIRECTORY)) {
            List<FabricNode> hosts = campaign.cluster.spareHosts();
            List<Double> roundSeconds = new CopyOnWriteArrayList<>();
            campaign.start(managers, hosts, 2, () -> "round " + roundSeconds.size() + " of " + rounds);
            for (int round = 1; round <= rounds; round++) {
                long startNanos = System.nanoTime();
                campaign.awaitAcknowledged(campaign.recorder.ok.sum() + MIN_OPS_PER_ROUND);
                Await.sleep(Duration.ofMillis(random.nextInt(300)));
                hosts.forEach(host -> host.local().process().destroyForcibly());
                hosts.forEach(FabricNode::kill);
                hosts.forEach(FabricNode::relaunch);
                hosts.forEach(host -> campaign.cluster.awaitServing(host));
                campaign.workload.setPaused(true);
                campaign.workload.awaitIdle(RECOVERY_TIMEOUT);
                campaign.finalChecker.checkState();
                campaign.workload.setPaused(false);
                roundSeconds.add((System.nanoTime() - startNanos) / 1e9);
                if (!campaign.recorder.violations().isEmpty()) {
                    System.out.println("Violation found in round " + round);
                    break;
                }
            }
            campaign.stopAndCheck();
            campaign.putMetric("managers", managers);
            campaign.putMetric("rounds", roundSeconds.size());
            campaign.putMetric(
                    "secondsOfARound",
                    roundSeconds.stream()
                            .mapToDouble(Double::doubleValue)
                            .average()
                            .orElse(0));
            campaign.report();
        }
    }

    /** Injects a full disk and a failing disk, on the leader and on a follower. */
    static void diskFaults(long seed) throws InterruptedException {
        try (ChaosTestHarness campaign = new ChaosTestHarness(
                "disks", SMALL_CLUSTER_SIZE, seed, Duration.ofMinutes(2), Duration.ofMillis(10), SUMMARY_DIRECTORY)) {
            List<FabricNode> hosts = campaign.cluster.spareHosts();
            List<String> injected = new CopyOnWriteArrayList<>();
            hosts.forEach(host -> DiskFaultInjector.createDisk(host.host()));
            campaign.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> String.join(", ", injected));
            DiskFaultScenarios nemesis = new DiskFaultScenarios(campaign);
            for (boolean onLeader : new boolean[] {true, false}) {
                injected.add(nemesis.injectDiskFull(onLeader));
                injected.add(nemesis.injectDiskFailure(onLeader));
            }
            campaign.awaitAcknowledged(MIN_OPS_DISK_FAULTS);
            campaign.stopAndCheck();
            campaign.putMetric("faults", injected);
            campaign.report();
        }
    }

    /**
     * Blackholes all traffic from the other managers to a follower, including new connections, and checks that writes
     * do not stall.
     */
    static void blackhole(long seed) throws InterruptedException {
        try (ChaosTestHarness campaign = new ChaosTestHarness(
                "blackhole",
                SMALL_CLUSTER_SIZE,
                seed,
                Duration.ofMinutes(1),
                Duration.ofMillis(10),
                SUMMARY_DIRECTORY)) {
            List<FabricNode> hosts = campaign.cluster.spareHosts();
            campaign.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> "");
            FabricNode victim = campaign.cluster.selectVictim(false);
            List<BlockedLink> links = hosts.stream()
                    .filter(host -> !host.equals(victim))
                    .map(host -> new BlockedLink(host.host(), victim.host()))
                    .toList();
            campaign.outages.reset();
            campaign.cluster.linkFaults.block(links);
            // Reset the victim's connections, so that the other managers try to reconnect.
            String closedSockets = victim.host()
                    .runChecked("ss", "-K", "-t", "state", "established")
                    .out();
            if (!closedSockets.contains(":7800")) {
                campaign.recorder.recordViolation(
                        "'ss -K' closed no Raft connection; the kernel may not support it: " + closedSockets);
            }
            Await.sleep(BLACKHOLE_DURATION);
            campaign.awaitAcknowledged(MIN_OPS_BLACKHOLE);
            checkOutage(campaign, "a follower was blackholed");
            campaign.cluster.linkFaults.unblock(links);
            campaign.stopAndCheck();
            campaign.report();
        }
    }

    /** Isolates a follower and then the leader without closing any connection, and checks that writes do not stall. */
    static void isolateMembers(long seed) throws InterruptedException {
        try (ChaosTestHarness campaign = new ChaosTestHarness(
                "pulls", SMALL_CLUSTER_SIZE, seed, Duration.ofMinutes(1), Duration.ofMillis(10), SUMMARY_DIRECTORY)) {
            List<FabricNode> hosts = campaign.cluster.spareHosts();
            campaign.start(SMALL_CLUSTER_SIZE, hosts, 2, () -> "");
            for (boolean onLeader : new boolean[] {false, true}) {
                FabricNode victim = campaign.cluster.selectVictim(onLeader);
                campaign.outages.reset();
                campaign.cluster.linkFaults.setIsolated(victim.host(), true);
                Await.sleep(ISOLATION_DURATION);
                String metric = onLeader ? "leaderPulledOutageSeconds" : "followerPulledOutageSeconds";
                campaign.putMetric(
                        metric,
                        checkOutage(campaign, onLeader ? "the leader was isolated" : "a follower was isolated"));
                campaign.cluster.linkFaults.setIsolated(victim.host(), false);
                campaign.cluster.awaitServing(victim);
            }
            campaign.awaitAcknowledged(MIN_OPS_ISOLATION);
            campaign.stopAndCheck();
            campaign.report();
        }
    }

    private static double checkOutage(ChaosTestHarness campaign, String condition) {
        campaign.outages.finish();
        double outageSeconds = campaign.outages.longestSeconds();
        if (outageSeconds > MAX_OUTAGE_SECONDS) {
            campaign.recorder.recordViolation("no write was committed for " + outageSeconds + " s while " + condition);
        }
        return outageSeconds;
    }
}
