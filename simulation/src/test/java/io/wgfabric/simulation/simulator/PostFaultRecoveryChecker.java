package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.RaftCore;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the cluster recovers after all faults are removed at the end of a run. Within a bounded time there must
 * be one leader, a newly committed command, identical state on all members, and the latest netmap on all agents.
 */
final class PostFaultRecoveryChecker {
    private static final int MAX_ROUNDS = 3_000;

    private final SimulatedCluster cluster;
    private final SplittableRandom random = new SplittableRandom(1);
    private final RoundRobinScheduler scheduler;

    PostFaultRecoveryChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
        scheduler = new RoundRobinScheduler(cluster, random);
    }

    void check() {
        cluster.network.heal();
        for (SimulatedRaftMember member : cluster.members()) {
            member.disk().failAt(0);
            member.start(0, random);
        }
        cluster.notifyConnectivity();
        long targetIndex = -1;
        for (int round = 0; round < MAX_ROUNDS && (round % 64 != 0 || cluster.canRecover()); round++) {
            targetIndex = runRound(round, targetIndex);
            if (targetIndex >= 0 && isConverged(targetIndex) && cluster.workload.agents.areUpToDate()) {
                cluster.clients.checkFinalState();
                if (cluster.profile.fullStack()) {
                    cluster.workload.checkFinalState(cluster);
                }
                return;
            }
        }
        if (cluster.canRecover()) {
            throw new InvariantViolationException(
                    "cluster did not recover after all faults were removed:" + cluster.describe());
        }
    }

    /**
     * Runs one simulation round on all Raft members. Returns the log index that must be committed for the cluster to
     * count as recovered.
     */
    private long runRound(int round, long previousTarget) {
        scheduler.runRound();
        cluster.workload.agents.runRound(cluster, random);
        SimulatedRaftMember leader = cluster.leader();
        SimulatedProcess leaderProcess = leader == null ? null : leader.process();
        if (leader == null
                || leaderProcess == null
                || !leaderProcess.isEstablished()
                || (previousTarget >= 0 && round % 100 != 99)) {
            return previousTarget;
        }
        leader.run(0, random, process -> cluster.clients.submit(leader, process, random, () -> {}));
        return cluster.raftChecker.commitIndex() + 1;
    }

    private boolean isConverged(long targetIndex) {
        if (cluster.raftChecker.commitIndex() < targetIndex) {
            return false;
        }
        int leaders = 0;
        @Nullable Long digest = null;
        for (SimulatedRaftMember member : cluster.members()) {
            SimulatedProcess process = member.process();
            if (process == null) {
                if (member.isLost()) {
                    continue;
                }
                return false;
            }
            leaders += process.core.role() == RaftCore.Role.LEADER ? 1 : 0;
            if (process.applier.appliedIndex() < cluster.raftChecker.commitIndex()) {
                return false;
            }
            if (digest != null && digest != process.replica.digest()) {
                throw new InvariantViolationException(
                        "members applied the same entries but have different states:" + cluster.describe());
            }
            digest = process.replica.digest();
        }
        return leaders == 1;
    }
}
