package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.node.PendingRaftQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Applies simulation actions to a simulated cluster. An action that is not currently possible is a no-op. */
final class SimulationActionExecutor {
    private final SimulatedCluster cluster;
    private final RandomSimulationSettings profile;

    SimulationActionExecutor(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.profile = cluster.profile;
    }

    void execute(SimulationAction action) {
        SplittableRandom random = new SplittableRandom(action.seed());
        cluster.trace.add(action.kind().name());
        cluster.advanceTime(random.nextInt(profile.maxStepMillis()));
        switch (action.kind()) {
            case DELIVER -> deliver(cluster.randomMember(random), cluster.ids(), random);
            case TICK -> tick(cluster.randomMember(random), random);
            case SUBMIT -> submit(random);
            case READ -> runOnLiveMember(random, (member, process) -> cluster.clients.read(member, process));
            case CHANGE_VOTERS -> changeMembership(random);
            case SNAPSHOT -> runOnLiveMember(random, (member, process) -> process.takeSnapshot());
            case TRANSFER -> transferLeadership(random);
            case CRASH -> crash(random);
            case START -> start(random);
            case PARTITION -> partition(random);
            case HEAL -> heal();
            case DISK_ERROR -> cluster.randomMember(random).disk().failAt(1 + random.nextInt(6));
            case REPLACE -> cluster.replace(cluster.randomMember(random), random);
            case WIPE -> cluster.wipe(cluster.randomMember(random), random);
            case CLOCK -> skewClock(random);
            case LONG_PARTITION -> checkLivenessUnderPartition(random);
            case ELECT -> forceElection(random);
            case ISOLATED_LEADER -> isolateLeader(random);
            case AGENT -> cluster.workload.agents.runRandomAction(cluster, random);
        }
    }

    private int randomCrashPoint(SplittableRandom random) {
        return random.nextInt(profile.crashOneIn()) == 0 ? 1 + random.nextInt(14) : 0;
    }

    private void deliver(SimulatedRaftMember member, Set<String> senders, SplittableRandom random) {
        if (!member.isUp()) {
            return;
        }
        int count = 1 + random.nextInt(4);
        member.run(0, random, process -> {
            for (int i = 0; i < count; i++) {
                boolean reorder = random.nextInt(profile.reorderOneIn()) == 0;
                boolean duplicate = random.nextInt(profile.lossOneIn()) == 0;
                boolean drop = random.nextInt(profile.lossOneIn()) == 0;
                SimulatedNetwork.InFlightMessage message =
                        cluster.network.poll(member.id(), senders, random, reorder, duplicate);
                if (message != null && !drop) {
                    process.receive(message);
                }
            }
        });
        cluster.step(member, randomCrashPoint(random), random);
    }

    private void tick(SimulatedRaftMember member, SplittableRandom random) {
        member.run(0, random, SimulatedProcess::tick);
        cluster.step(member, randomCrashPoint(random), random);
    }

    private void submit(SplittableRandom random) {
        SimulatedRaftMember leader = cluster.leader();
        SimulatedRaftMember target = leader != null && random.nextInt(3) > 0 ? leader : cluster.randomMember(random);
        int count = 1 + random.nextInt(3);
        target.run(0, random, process -> {
            for (int i = 0; i < count; i++) {
                cluster.clients.submit(target, process, random, () -> {});
            }
        });
        cluster.step(target, randomCrashPoint(random), random);
    }

    private void runOnLiveMember(SplittableRandom random, BiConsumer<SimulatedRaftMember, SimulatedProcess> action) {
        SimulatedRaftMember member = cluster.randomLiveMember(random);
        if (member != null) {
            member.run(0, random, process -> action.accept(member, process));
            cluster.step(member, randomCrashPoint(random), random);
        }
    }

    /** Requests a membership change. Like a careful operator, removes a voter only if a live majority remains. */
    private void changeMembership(SplittableRandom random) {
        SimulatedRaftMember target = cluster.randomMember(random);
        boolean add = random.nextInt(3) > 0;
        runOnLiveMember(random, (member, process) -> requestMembershipChange(process, target, add));
    }

    private void requestMembershipChange(SimulatedProcess process, SimulatedRaftMember target, boolean add) {
        VoterConfiguration remaining = process.core.configuration().without(target.id());
        long intactVoters =
                remaining.voters().stream().filter(cluster::isIntact).count();
        int minVoters = profile.fullStack() ? 2 : 0; // a single voter would leave only one clock
        if (add && !target.isLost()) {
            cluster.clients.changeMembership(process, PendingRaftQuery.Kind.ADD_VOTER, target.id());
        } else if (!add
                && intactVoters >= remaining.quorumSize()
                && remaining.voters().size() >= minVoters) {
            cluster.clients.changeMembership(process, PendingRaftQuery.Kind.REMOVE_VOTER, target.id());
        }
    }

    private void transferLeadership(SplittableRandom random) {
        SimulatedRaftMember leader = cluster.leader();
        if (leader != null) {
            String target =
                    random.nextBoolean() ? null : cluster.randomMember(random).id();
            leader.run(0, random, process -> process.offer(new RaftEvent.TransferLeadership(target)));
            cluster.step(leader, randomCrashPoint(random), random);
        }
    }

    private void crash(SplittableRandom random) {
        SimulatedRaftMember member = cluster.randomMember(random);
        if (!member.isLost()) {
            member.crash(random.nextBoolean(), random);
        }
    }

    private void start(SplittableRandom random) {
        SimulatedRaftMember member = cluster.randomMember(random);
        for (int i = 0; i < 3 && (member.isUp() || member.isLost()); i++) {
            member = cluster.randomMember(random);
        }
        if (!member.isUp() && !member.isLost()) {
            member.start(random.nextInt(6) == 0 ? 1 + random.nextInt(10) : 0, random);
            cluster.clients.runPendingChecks();
            cluster.notifyConnectivity();
        }
    }

    /** Creates a random network partition. It cuts off a group of members or blocks one direction of a single link. */
    private void partition(SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            String from = cluster.randomMember(random).id();
            cluster.network.block(from, cluster.randomMember(random).id());
        } else {
            Set<String> group = randomSubset(random);
            boolean blockInbound = random.nextInt(4) > 0;
            boolean blockOutbound = !blockInbound || random.nextInt(4) > 0;
            for (String inside : group) {
                for (String outside : cluster.ids()) {
                    if (!group.contains(outside)) {
                        if (blockOutbound) {
                            cluster.network.block(inside, outside);
                        }
                        if (blockInbound) {
                            cluster.network.block(outside, inside);
                        }
                    }
                }
            }
        }
        cluster.notifyConnectivity();
    }

    private Set<String> randomSubset(SplittableRandom random) {
        Set<String> ids = new TreeSet<>();
        for (String id : cluster.ids()) {
            if (random.nextBoolean()) {
                ids.add(id);
            }
        }
        return ids;
    }

    private void heal() {
        cluster.network.heal();
        cluster.notifyConnectivity();
    }

    /** Checks that a fully connected majority makes progress during a partition. Other links are blocked at random. */
    private void checkLivenessUnderPartition(SplittableRandom random) {
        List<String> candidates = new ArrayList<>(cluster.ids());
        candidates.removeIf(id -> !cluster.isIntact(id));
        Set<String> connected = new TreeSet<>();
        while (!cluster.isQuorum(connected::contains)) {
            if (candidates.isEmpty()) {
                return;
            }
            connected.add(candidates.remove(random.nextInt(candidates.size())));
        }
        cluster.network.heal();
        boolean oneWay = random.nextBoolean();
        int density = random.nextInt(9);
        for (String from : cluster.ids()) {
            for (String to : cluster.ids()) {
                boolean bothConnected = connected.contains(from) && connected.contains(to);
                if (!bothConnected && random.nextInt(8) < density) {
                    cluster.network.block(from, to);
                    if (!oneWay) {
                        cluster.network.block(to, from);
                    }
                }
            }
        }
        for (SimulatedRaftMember member : cluster.members()) {
            if (connected.contains(member.id())) {
                member.disk().failAt(0);
                member.start(0, random);
            }
        }
        cluster.notifyConnectivity();
        new LivenessChecker(cluster, connected, random).check(random.nextInt(4) == 0);
    }

    /** Randomly skews the first Raft member's wall clock. The other clocks stay correct, to form a majority. */
    private void skewClock(SplittableRandom random) {
        SimulatedRaftMember member = cluster.members().iterator().next();
        member.setClockSkew(Duration.ZERO);
        if (random.nextInt(4) > 0 && cluster.workload.usesClusterTime()) {
            long maxSkewSeconds = 1L << random.nextInt(31); // from one second to decades
            member.setClockSkew(
                    Duration.ofSeconds((random.nextBoolean() ? 1 : -1) * (1 + random.nextLong(maxSkewSeconds))));
        }
    }

    /**
     * Forces one Raft member to start an election. Only some members receive its messages. The election may not
     * complete.
     */
    private void forceElection(SplittableRandom random) {
        SimulatedRaftMember candidate = cluster.randomMember(random);
        for (int i = 0; i < 4 && !candidate.durable().configuration().contains(candidate.id()); i++) {
            candidate = cluster.randomMember(random); // prefer a voter
        }
        if (!candidate.isUp()) {
            candidate.start(0, random);
            cluster.notifyConnectivity();
        }
        SimulatedRaftMember oldLeader = cluster.leader();
        List<String> group = electionGroup(candidate, oldLeader, random);
        long electionTimeout = profile.settings().electionMillis();
        cluster.advanceTime(electionTimeout + random.nextLong(electionTimeout));
        tick(candidate, random);
        exchangeMessages(group, 4 + random.nextInt(40), candidate, random);
        if (isLeader(candidate)) {
            proposeInIsolation(candidate, random.nextBoolean() ? group : randomGroupWith(candidate, random), random);
            if (oldLeader != null && oldLeader != candidate && random.nextBoolean()) {
                attemptStaleRead(oldLeader, group, random);
            }
        }
    }

    /**
     * Attempts a stale read from a deposed leader. The new leader commits first; the old one may not know that it was
     * deposed.
     */
    private void attemptStaleRead(SimulatedRaftMember oldLeader, List<String> group, SplittableRandom random) {
        exchangeMessages(group, 16, null, random);
        oldLeader.run(0, random, process -> cluster.clients.read(oldLeader, process));
        cluster.step(oldLeader, 0, random);
    }

    /** Picks the members that take part in an election. They are a random subset, or a quorum without the leader. */
    private List<String> electionGroup(
            SimulatedRaftMember candidate, @Nullable SimulatedRaftMember leader, SplittableRandom random) {
        List<String> group = new ArrayList<>(randomSubset(random));
        SimulatedProcess process = candidate.process();
        if (process != null && random.nextInt(3) > 0) {
            VoterConfiguration voters = process.core.configuration();
            group = new ArrayList<>(voters.voters());
            group.remove(candidate.id());
            if (leader != null) {
                group.remove(leader.id());
            }
            while (group.size() >= voters.quorumSize() && !group.isEmpty()) {
                group.remove(random.nextInt(group.size()));
            }
        }
        group.remove(candidate.id());
        group.add(candidate.id());
        return group;
    }

    private static boolean isLeader(SimulatedRaftMember member) {
        SimulatedProcess process = member.process();
        return process != null && process.core.role() == RaftCore.Role.LEADER;
    }

    /** Delivers messages among the given members. Stops when none remain or the candidate becomes leader. */
    private void exchangeMessages(
            List<String> group, int maxDeliveries, @Nullable SimulatedRaftMember candidate, SplittableRandom random) {
        Set<String> senders = new TreeSet<>(group);
        int idle = 0;
        for (int i = 0; i < maxDeliveries && idle < 8; i++) {
            SimulatedRaftMember member = cluster.member(group.get(random.nextInt(group.size())));
            if (member != null && member.isUp() && cluster.network.pendingCount(member.id()) > 0) {
                idle = 0;
                deliver(member, senders, random);
            } else {
                idle++;
            }
            if (candidate != null && isLeader(candidate)) {
                return;
            }
        }
    }

    private void isolateLeader(SplittableRandom random) {
        SimulatedRaftMember leader = cluster.leader();
        if (leader != null) {
            proposeInIsolation(leader, randomGroupWith(leader, random), random);
        }
    }

    private List<String> randomGroupWith(SimulatedRaftMember leader, SplittableRandom random) {
        List<String> group = new ArrayList<>();
        group.add(leader.id());
        for (int i = random.nextInt(4); i > 0; i--) {
            group.add(cluster.randomMember(random).id());
        }
        return group;
    }

    /**
     * Submits requests to a leader that is cut off from most followers. They are commands and membership changes. The
     * leader may then be crashed.
     */
    private void proposeInIsolation(SimulatedRaftMember leader, List<String> group, SplittableRandom random) {
        leader.run(0, random, process -> {
            for (int i = random.nextInt(3); i > 0; i--) {
                cluster.clients.submit(leader, process, random, () -> {});
            }
            for (int i = Math.max(0, random.nextInt(5) - 2); i > 0; i--) {
                requestMembershipChange(process, cluster.randomMember(random), random.nextInt(3) > 0);
            }
        });
        cluster.step(leader, 0, random);
        exchangeMessages(group, random.nextInt(3) * random.nextInt(14), null, random);
        if (random.nextInt(3) == 0) {
            leader.crash(random.nextBoolean(), random);
        }
    }
}
