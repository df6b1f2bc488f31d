package io.wgfabric.simulation.simulator;

import java.util.Set;
import java.util.SplittableRandom;

/**
 * Checks that Raft makes progress during a network partition. If a majority of the voters is up and fully connected, a
 * new command must commit within {@link #COMMIT_TIMEOUTS} election timeouts and leadership must then be stable,
 * whichever other links are blocked. This requires PreVote, the leader lease and CheckQuorum together (Raft
 * dissertation, sections 9.6, 4.2.3 and 6.2).
 */
final class LivenessChecker {
    /**
     * The time limit for a commit, in election timeouts. It allows two for a leader to step down and the rest for split
     * votes.
     */
    static final int COMMIT_TIMEOUTS = 20;

    static final int STABILITY_TIMEOUTS = 12;
    /**
     * The number of leader changes tolerated while the cluster should be stable. That period starts once a command has
     * committed. A member with a higher term may still force one.
     */
    static final int MAX_LEADER_CHANGES = 1;

    private static final int ROUNDS_BETWEEN_COMMANDS = 8;

    private final SimulatedCluster cluster;
    private final Set<String> connected;
    private final SplittableRandom random;
    private final RoundRobinScheduler scheduler;
    private boolean committed;

    /** @param connected the members that are up and fully connected */
    LivenessChecker(SimulatedCluster cluster, Set<String> connected, SplittableRandom random) {
        this.cluster = cluster;
        this.connected = connected;
        this.random = random;
        scheduler = new RoundRobinScheduler(cluster, random);
    }

    void check(boolean checkStability) {
        cluster.members().forEach(member -> member.setClockAccurate(true));
        long startMillis = cluster.now();
        long initialCommitIndex = cluster.raftChecker.commitIndex();
        for (int round = 0; !committed; round++) {
            if (cluster.now() - startMillis > COMMIT_TIMEOUTS * electionTimeout()) {
                fail("no command was committed within " + COMMIT_TIMEOUTS + " election timeouts");
                break;
            }
            runRound(round);
        }
        int elections = cluster.raftChecker.unplannedElections();
        long committedAtMillis = cluster.now();
        for (int round = 0;
                checkStability && cluster.now() - committedAtMillis < STABILITY_TIMEOUTS * electionTimeout();
                round++) {
            runRound(round);
        }
        int leaderChanges = cluster.raftChecker.unplannedElections() - elections;
        // A leader that is removed from the configuration steps down, which causes a legitimate election.
        if (leaderChanges > MAX_LEADER_CHANGES && cluster.raftChecker.lastConfigIndex() <= initialCommitIndex) {
            fail("leader changed " + leaderChanges + " times within " + STABILITY_TIMEOUTS + " election timeouts");
        }
        cluster.members().forEach(member -> member.setClockAccurate(false));
    }

    /** Returns the longest of the connected members' adaptive election timeouts. */
    private long electionTimeout() {
        long max = 0;
        for (SimulatedRaftMember member : cluster.members()) {
            SimulatedProcess process = member.process();
            if (process != null && connected.contains(member.id())) {
                max = Math.max(max, process.core.electionMillis());
            }
        }
        return max;
    }

    private void runRound(int round) {
        scheduler.runRound();
        SimulatedRaftMember leader = cluster.leader();
        if (leader != null && round % ROUNDS_BETWEEN_COMMANDS == 0) {
            leader.run(0, random, process -> cluster.clients.submit(leader, process, random, () -> committed = true));
        }
    }

    /**
     * Reports a liveness violation. Does nothing if the connected members are no longer a quorum after a membership
     * change.
     */
    private void fail(String message) {
        if (cluster.isQuorum(connected::contains)) {
            throw new InvariantViolationException(
                    message + ", although " + connected + " are connected:" + cluster.describe());
        }
    }
}
