package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.RaftCore;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Ends a run: everything works again, and within bounded time there must be one leader, a new command committed, the
 * same state at all members, and the newest configuration at all agents.
 */
final class Healing {
    private static final int ROUNDS = 3_000;

    private final World world;
    private final SplittableRandom dice = new SplittableRandom(1);
    private final Rounds rounds;

    Healing(World world) {
        this.world = world;
        rounds = new Rounds(world, dice);
    }

    void await() {
        world.network().heal();
        for (SimulatedMember member : world.members()) {
            member.disk().failIn(0);
            member.start(0, dice);
        }
        world.tellConnected();
        long goal = -1;
        for (int round = 0; round < ROUNDS && (round % 64 != 0 || world.canRecover()); round++) {
            goal = round(round, goal);
            if (goal >= 0 && isSettled(goal) && world.fabric().agents().areCurrent()) {
                world.clients().finish();
                if (world.profile().whole()) {
                    world.fabric().finish(world);
                }
                return;
            }
        }
        if (!world.canRecover()) {
            return;
        }
        throw new Violation("no progress after all was well again:" + world.describe());
    }

    /**
     * Runs one round and returns the index that must be committed. Once there is a leader it gets a command, which sets
     * this goal.
     */
    private long round(int number, long before) {
        rounds.next();
        world.fabric().agents().round(world, dice);
        SimulatedMember leader = world.leader();
        SimulatedProcess leading = leader == null ? null : leader.process();
        if (leader == null || leading == null || !leading.isEstablished() || (before >= 0 && number % 100 != 99)) {
            return before;
        }
        leader.run(0, dice, process -> world.clients().submit(leader, process, dice, () -> {}));
        return world.raft().highest() + 1;
    }

    private boolean isSettled(long goal) {
        if (world.raft().highest() < goal) {
            return false;
        }
        int leaders = 0;
        @Nullable Long digest = null;
        for (SimulatedMember member : world.members()) {
            SimulatedProcess process = member.process();
            if (process == null) {
                if (member.isLost()) {
                    continue;
                }
                return false;
            }
            leaders += process.core().role() == RaftCore.Role.LEADER ? 1 : 0;
            if (process.applier().appliedIndex() < world.raft().highest()) {
                return false;
            }
            if (digest != null && digest != process.replica().digest()) {
                throw new Violation("members have applied the same and have different states:" + world.describe());
            }
            digest = process.replica().digest();
        }
        return leaders == 1;
    }
}
