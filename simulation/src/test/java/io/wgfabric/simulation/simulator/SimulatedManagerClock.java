package io.wgfabric.simulation.simulator;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.model.CommandEnvelope;
import io.wgfabric.core.state.model.FabricState;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.node.RaftFrame;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The clock of one simulated manager. It combines a possibly skewed wall clock with the other managers' time reports.
 * It must timestamp commands as {@code FabricStateReplica} does.
 */
final class SimulatedManagerClock {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    /** How often a manager broadcasts its clock reading. Shorter than in production, as runs last only seconds. */
    private static final long BROADCAST_INTERVAL_MILLIS = 100;

    private final SimulatedCluster cluster;
    private final SimulatedRaftMember member;
    private final SimulatedProcess process;
    private final ClusterClock clusterClock;
    private long lastBroadcastMillis = -BROADCAST_INTERVAL_MILLIS;

    SimulatedManagerClock(SimulatedCluster cluster, SimulatedRaftMember member, SimulatedProcess process) {
        this.cluster = cluster;
        this.member = member;
        this.process = process;
        clusterClock = new ClusterClock(this::wallTime, () -> trueTime(cluster), this::status, this::broadcast);
    }

    static Instant trueTime(SimulatedCluster cluster) {
        return START.plusMillis(cluster.now());
    }

    /** Returns the member's wall clock time. A sole voter's clock is never skewed, since nothing could correct it. */
    private Instant wallTime() {
        boolean soleVoter = process.core.configuration().voters().size() < 2;
        return soleVoter ? trueTime(cluster) : trueTime(cluster).plus(member.clockSkew());
    }

    private RaftMemberStatus status() {
        RaftCore core = process.core;
        boolean isLeader = core.role() == RaftCore.Role.LEADER;
        return new RaftMemberStatus(
                member.id(),
                isLeader ? RaftMemberStatus.Role.LEADER : RaftMemberStatus.Role.FOLLOWER,
                core.leader(),
                core.term(),
                core.commitIndex(),
                core.commitIndex(),
                core.configuration().voters(),
                cluster.ids());
    }

    private void broadcast(byte[] datagram) {
        for (String other : cluster.ids()) {
            if (!other.equals(member.id())) {
                process.send(other, new RaftFrame.Datagram(datagram));
            }
        }
    }

    void tick() {
        if (cluster.now() - lastBroadcastMillis >= BROADCAST_INTERVAL_MILLIS) {
            lastBroadcastMillis = cluster.now();
            clusterClock.tick();
        }
    }

    void receive(String from, RaftFrame.Datagram datagram) {
        clusterClock.receive(from, datagram.bytes());
    }

    CommandEnvelope createEnvelope(Actor actor, RequestId request, Command command) {
        FabricState state = process.replica.state();
        Cluster clusterState = state.cluster();
        if (clusterState == null || clusterState.level() < FeatureLevels.CLUSTER_TIME) {
            return new CommandEnvelope(clusterClock.instant().truncatedTo(ChronoUnit.MILLIS), actor, request, command);
        }
        clusterClock.advanceUptime(state.uptime());
        Instant time =
                clusterClock.clusterTime().orElse(CommandEnvelope.UNKNOWN_TIME).truncatedTo(ChronoUnit.MILLIS);
        return new CommandEnvelope(time, actor, request, command, clusterClock.uptime());
    }
}
