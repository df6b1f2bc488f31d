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

/** The suites of faults, each for a time. */
final class Suites {
    private static final Path SUMMARIES = Path.of("target", "chaos");
    private static final Duration PAUSE = Duration.ofMillis(15);
    private static final Duration BACK_LIMIT = Duration.ofMinutes(3);

    private static final int SMALL = 3;
    private static final Duration BLACKHOLE = Duration.ofSeconds(8);

    /**
     * The time for which a machine is pulled. JGroups misses it after 6 s, and closes its connections: what that blocks
     * shows only then.
     */
    private static final Duration PULLED = Duration.ofSeconds(14);

    /**
     * The shortest outage that counts: far longer than an election takes, on a busy machine too, and shorter than a
     * machine is away.
     */
    private static final double NOTICEABLE_SECONDS = 4;

    // A suite goes on until it has as many faults and acknowledged operations as it has on a quiet machine, on average
    // or more. So a busy machine tests no less.
    private static final int LEAST_FAULTS = 7;
    private static final int LEAST_AMONG_THREE = 1_700;
    private static final int LEAST_AMONG_FIVE = 2_830;
    private static final int LEAST_IN_A_ROUND = 43;
    private static final int LEAST_WITH_BAD_DISKS = 2_500;
    private static final int LEAST_WITH_BLACKHOLE = 345;
    private static final int LEAST_WITH_PULLS = 650;

    /** The length of the runs that the first three of these numbers are from; a shorter one needs its share. */
    private static final int QUIET_SECONDS = 40;

    private Suites() {}

    /** Does everything at random, for a time. */
    static void everything(int managers, Duration length, long seed) throws InterruptedException {
        // One machine more than ever are in use, so that a replacement does not wait.
        int machines = 6;
        try (Campaign campaign = new Campaign("chaos-" + managers, machines, seed, length, pause(length), SUMMARIES)) {
            Nemesis nemesis = new Nemesis(campaign.cluster, campaign.ledger, length, seed);
            List<FabricNode> hosts = campaign.cluster.free();
            hosts.forEach(host -> ClockSkewInjector.install(host.host()));
            campaign.start(managers, hosts, 2, nemesis::active);
            campaign.outages.restart();
            nemesis.start(campaign.outages);
            Await.sleep(length);
            Await.until("enough faults have begun", () -> nemesis.total() >= share(LEAST_FAULTS, length));
            nemesis.stop();
            campaign.awaitAcknowledged(share(managers > SMALL ? LEAST_AMONG_FIVE : LEAST_AMONG_THREE, length));
            campaign.conclude();
            campaign.figure("managers", managers);
            campaign.figure("faults", nemesis.counts());
            campaign.figure(
                    "clocks", ClockSkewInjector.library().isPresent() ? "shifted" : "not shifted: no libfaketime");
            campaign.report();
        }
    }

    private static long share(int least, Duration length) {
        return least * Math.min(length.toSeconds(), QUIET_SECONDS) / QUIET_SECONDS;
    }

    /**
     * Returns the pause of a client between two requests. A long run asks less often: what is remembered of requests
     * and of the audit chain has its limits.
     */
    private static Duration pause(Duration length) {
        return length.toSeconds() <= 300 ? PAUSE : Duration.ofMillis(80);
    }

    /** Kills all managers at once with kill -9, again and again, under load. */
    static void killAll(int managers, int rounds, long seed) throws InterruptedException {
        Random random = new Random(seed);
        Duration planned = Duration.ofSeconds(6L * rounds);
        try (Campaign campaign =
                new Campaign("kill-all-" + managers, managers, seed, planned, Duration.ofMillis(5), SUMMARIES)) {
            List<FabricNode> hosts = campaign.cluster.free();
            List<Double> seconds = new CopyOnWriteArrayList<>();
            campaign.start(managers, hosts, 2, () -> "round " + seconds.size() + " of " + rounds);
            for (int round = 1; round <= rounds; round++) {
                long began = System.nanoTime();
                campaign.awaitAcknowledged(campaign.ledger.ok.sum() + LEAST_IN_A_ROUND);
                Await.sleep(Duration.ofMillis(random.nextInt(300)));
                hosts.forEach(host -> host.local().process().destroyForcibly());
                hosts.forEach(FabricNode::kill);
                hosts.forEach(FabricNode::relaunch);
                hosts.forEach(host -> campaign.cluster.awaitServing(host));
                campaign.workload.quiet(true);
                campaign.workload.awaitIdle(BACK_LIMIT);
                campaign.verification.state();
                campaign.workload.quiet(false);
                seconds.add((System.nanoTime() - began) / 1e9);
                if (!campaign.ledger.violations().isEmpty()) {
                    System.out.println("in round " + round);
                    break;
                }
            }
            campaign.conclude();
            campaign.figure("managers", managers);
            campaign.figure("rounds", seconds.size());
            campaign.figure(
                    "secondsOfARound",
                    seconds.stream().mapToDouble(Double::doubleValue).average().orElse(0));
            campaign.report();
        }
    }

    /** Tests a disk that is full, and one that fails: on the leader and on another. */
    static void disks(long seed) throws InterruptedException {
        try (Campaign campaign =
                new Campaign("disks", SMALL, seed, Duration.ofMinutes(2), Duration.ofMillis(10), SUMMARIES)) {
            List<FabricNode> hosts = campaign.cluster.free();
            List<String> done = new CopyOnWriteArrayList<>();
            hosts.forEach(host -> DiskFaultInjector.createDisk(host.host()));
            campaign.start(SMALL, hosts, 2, () -> String.join(", ", done));
            DiskFaults faults = new DiskFaults(campaign);
            for (boolean leader : new boolean[] {true, false}) {
                done.add(faults.full(leader));
                done.add(faults.failing(leader));
            }
            campaign.awaitAcknowledged(LEAST_WITH_BAD_DISKS);
            campaign.conclude();
            campaign.figure("faults", done);
            campaign.report();
        }
    }

    /** Tests a member that swallows everything that is sent to it, connections too: nobody may wait for it. */
    static void blackhole(long seed) throws InterruptedException {
        try (Campaign campaign =
                new Campaign("blackhole", SMALL, seed, Duration.ofMinutes(1), Duration.ofMillis(10), SUMMARIES)) {
            List<FabricNode> hosts = campaign.cluster.free();
            campaign.start(SMALL, hosts, 2, () -> "");
            FabricNode victim = campaign.cluster.victim(false);
            List<BlockedLink> cuts = hosts.stream()
                    .filter(host -> !host.equals(victim))
                    .map(host -> new BlockedLink(host.host(), victim.host()))
                    .toList();
            campaign.outages.restart();
            campaign.cluster.links.block(cuts);
            // The others hear that their connections are closed, and try to connect again.
            String closed = victim.host()
                    .runChecked("ss", "-K", "-t", "state", "established")
                    .out();
            if (!closed.contains(":7800")) {
                campaign.ledger.violation("this kernel closes no connections for ss -K: " + closed);
            }
            Await.sleep(BLACKHOLE);
            campaign.awaitAcknowledged(LEAST_WITH_BLACKHOLE);
            judgeOutage(campaign, "could not be reached");
            campaign.cluster.links.unblock(cuts);
            campaign.conclude();
            campaign.report();
        }
    }

    /** Takes a follower off the network, and then the leader: no connection is closed, and nobody may wait for it. */
    static void pulls(long seed) throws InterruptedException {
        try (Campaign campaign =
                new Campaign("pulls", SMALL, seed, Duration.ofMinutes(1), Duration.ofMillis(10), SUMMARIES)) {
            List<FabricNode> hosts = campaign.cluster.free();
            campaign.start(SMALL, hosts, 2, () -> "");
            for (boolean ofLeader : new boolean[] {false, true}) {
                FabricNode victim = campaign.cluster.victim(ofLeader);
                campaign.outages.restart();
                campaign.cluster.links.setIsolated(victim.host(), true);
                Await.sleep(PULLED);
                String what = ofLeader ? "leaderPulledOutageSeconds" : "followerPulledOutageSeconds";
                campaign.figure(what, judgeOutage(campaign, ofLeader ? "led and vanished" : "followed and vanished"));
                campaign.cluster.links.setIsolated(victim.host(), false);
                campaign.cluster.awaitServing(victim);
            }
            campaign.awaitAcknowledged(LEAST_WITH_PULLS);
            campaign.conclude();
            campaign.report();
        }
    }

    private static double judgeOutage(Campaign campaign, String what) {
        campaign.outages.end();
        double longest = campaign.outages.longest();
        if (longest > NOTICEABLE_SECONDS) {
            campaign.ledger.violation("for " + longest + " s nothing was decided while one of three " + what);
        }
        return longest;
    }
}
