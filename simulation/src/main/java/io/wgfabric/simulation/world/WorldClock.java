package io.wgfabric.simulation.world;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.state.CommandEnvelope;
import io.wgfabric.core.state.FabricState;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.jgroups.raft.RaftCore;
import io.wgfabric.jgroups.stack.RaftFrame;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The time as one run of a manager knows it: by the wall clock of its machine, which may be wrong, and by what the
 * others tell. What it writes into envelopes must agree with {@code ReplicatedFabric}.
 */
final class WorldClock {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    /** The pause between two messages about the time. Real managers wait longer, but a world lasts for seconds. */
    private static final long TELL_MILLIS = 100;

    private final World world;
    private final SimulatedMember member;
    private final SimulatedProcess process;
    private final ClusterClock agreed;
    private long toldAt = -TELL_MILLIS;

    WorldClock(World world, SimulatedMember member, SimulatedProcess process) {
        this.world = world;
        this.member = member;
        this.process = process;
        agreed = new ClusterClock(this::own, () -> truth(world), this::status, this::broadcast);
    }

    /** Returns the time that a correct clock shows. */
    static Instant truth(World world) {
        return START.plusMillis(world.now());
    }

    /**
     * Returns the time of the machine's clock. The clock of an only voter is right: there is nothing to compare it
     * with.
     */
    private Instant own() {
        boolean alone = process.core().configuration().voters().size() < 2;
        return alone ? truth(world) : truth(world).plus(member.wallError());
    }

    private LogStatus status() {
        RaftCore core = process.core();
        boolean leads = core.role() == RaftCore.Role.LEADER;
        return new LogStatus(
                member.id(),
                leads ? LogStatus.Role.LEADER : LogStatus.Role.FOLLOWER,
                core.leader(),
                core.term(),
                core.commitIndex(),
                core.commitIndex(),
                core.configuration().voters(),
                world.ids());
    }

    private void broadcast(byte[] datagram) {
        for (String other : world.ids()) {
            if (!other.equals(member.id())) {
                process.send(other, new RaftFrame.Datagram(datagram));
            }
        }
    }

    void tick() {
        if (world.now() - toldAt >= TELL_MILLIS) {
            toldAt = world.now();
            agreed.broadcastTime();
        }
    }

    void told(String from, RaftFrame.Datagram datagram) {
        agreed.receive(from, datagram.bytes());
    }

    CommandEnvelope stamp(Actor actor, RequestId request, Command command) {
        FabricState state = process.replica().state();
        Cluster cluster = state.cluster();
        if (cluster == null || cluster.level() < FeatureLevels.CLUSTER_TIME) {
            return new CommandEnvelope(agreed.instant().truncatedTo(ChronoUnit.MILLIS), actor, request, command);
        }
        agreed.advanceUptime(state.uptime());
        Instant time = agreed.clusterTime().orElse(CommandEnvelope.UNKNOWN_TIME).truncatedTo(ChronoUnit.MILLIS);
        return new CommandEnvelope(time, actor, request, command, agreed.uptime());
    }
}
