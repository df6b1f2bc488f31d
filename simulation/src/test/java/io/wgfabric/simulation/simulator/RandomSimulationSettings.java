package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.RaftSettings;
import io.wgfabric.raft.node.SnapshotPolicy;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The cluster configuration and fault rates of one simulation run. Each seed gets a different mix, because different
 * bugs appear under different conditions.
 *
 * @param fullStack whether to run the real state machine and agents instead of opaque commands and a hash state
 * @param weights the relative frequency of each kind of action
 * @param maxPending the maximum number of pending client commands per member
 * @param maxStepMillis the upper bound on the simulated milliseconds before each action
 * @param crashOneIn one in this many steps crashes its process partway through
 * @param lossOneIn one in this many messages is dropped, and one is duplicated
 * @param reorderOneIn one in this many messages is reordered
 */
public record RandomSimulationSettings(
        boolean fullStack,
        int members,
        int initialVoters,
        RaftSettings settings,
        SnapshotPolicy snapshots,
        long segmentBytes,
        int chunkBytes,
        int maxPending,
        Map<SimulationAction.Kind, Integer> weights,
        int maxStepMillis,
        int crashOneIn,
        int lossOneIn,
        int reorderOneIn) {

    /**
     * Returns a simulation profile without random faults. All members start as voters. Tests can still inject faults.
     */
    static RandomSimulationSettings faultFree(int members) {
        RaftSettings settings = new RaftSettings(100, 3, 20, 16, 4_000, 3, 2_000, 1 << 20);
        SnapshotPolicy snapshots = new SnapshotPolicy(1_000, 1 << 20, 0);
        return new RandomSimulationSettings(
                false, members, members, settings, snapshots, 1 << 16, 1_000, 16, Map.of(), 1, 1, 1, 1);
    }

    static RandomSimulationSettings random(boolean fullStack, SplittableRandom random) {
        int members = 3 + random.nextInt(3);
        int initialVoters =
                !fullStack && random.nextInt(4) == 0 ? 1 + random.nextInt(2) : 3 + random.nextInt(members - 2);
        // Mostly use a fixed election timeout, to provoke many elections.
        RaftSettings settings = new RaftSettings(
                100,
                random.nextInt(4) == 0 ? 3 : 0,
                20,
                random.nextBoolean() ? 1 : 2 + random.nextInt(4),
                fullStack ? 4_000 : 200 + random.nextInt(300),
                3,
                fullStack ? 2_000 + random.nextInt(6_000) : 200 + random.nextInt(1_000),
                1 << 20);
        SnapshotPolicy snapshots =
                new SnapshotPolicy(4 + random.nextInt(60), 1 << 20, random.nextBoolean() ? 0 : random.nextInt(12));
        Map<SimulationAction.Kind, Integer> weights = new EnumMap<>(SimulationAction.Kind.class);
        weights.put(SimulationAction.Kind.DELIVER, 300);
        weights.put(SimulationAction.Kind.TICK, 90);
        weights.put(SimulationAction.Kind.SUBMIT, fullStack ? 60 : 40 + random.nextInt(80));
        weights.put(SimulationAction.Kind.READ, 25);
        weights.put(SimulationAction.Kind.CHANGE_VOTERS, random.nextInt(30));
        weights.put(SimulationAction.Kind.SNAPSHOT, random.nextInt(12));
        weights.put(SimulationAction.Kind.TRANSFER, random.nextInt(6));
        weights.put(SimulationAction.Kind.CRASH, random.nextInt(20));
        weights.put(SimulationAction.Kind.START, 25);
        weights.put(SimulationAction.Kind.PARTITION, random.nextInt(12));
        weights.put(SimulationAction.Kind.HEAL, 6);
        weights.put(SimulationAction.Kind.DISK_ERROR, random.nextInt(6));
        weights.put(SimulationAction.Kind.REPLACE, random.nextInt(3));
        weights.put(SimulationAction.Kind.WIPE, random.nextInt(4));
        weights.put(SimulationAction.Kind.CLOCK, fullStack ? 6 : 0);
        weights.put(SimulationAction.Kind.LONG_PARTITION, random.nextInt(4));
        weights.put(SimulationAction.Kind.ELECT, 8 + random.nextInt(40));
        weights.put(SimulationAction.Kind.ISOLATED_LEADER, random.nextInt(30));
        weights.put(SimulationAction.Kind.AGENT, fullStack ? 80 : 0);
        return new RandomSimulationSettings(
                fullStack,
                members,
                initialVoters,
                settings,
                snapshots,
                400 + random.nextInt(8_000),
                fullStack ? 2_000 : 3 + random.nextInt(40),
                4 + random.nextInt(28),
                weights,
                2 + random.nextInt(14),
                10 + random.nextInt(120),
                6 + random.nextInt(60),
                2 + random.nextInt(8));
    }
}
