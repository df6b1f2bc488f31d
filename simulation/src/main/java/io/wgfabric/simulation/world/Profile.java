package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.RaftSettings;
import io.wgfabric.jgroups.stack.SnapshotPolicy;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The settings of a world. Each seed has its own mixture, since different mistakes show in different worlds.
 *
 * @param whole whether the state is a fabric with agents; otherwise commands are a few bytes and the state is a hash
 * @param weights how often each kind of action happens, relative to the sum of all weights
 * @param pending how many commands of its callers a member keeps waiting at most
 * @param pace the most milliseconds that pass before an action
 * @param crashRarity one step in this many ends its process before the step is done
 * @param lossRarity one message in this many is lost, and one comes twice
 * @param shuffleRarity one message in this many overtakes others
 */
public record Profile(
        boolean whole,
        int members,
        int founders,
        RaftSettings settings,
        SnapshotPolicy snapshots,
        long segmentBytes,
        int chunkBytes,
        int pending,
        Map<Action.Kind, Integer> weights,
        int pace,
        int crashRarity,
        int lossRarity,
        int shuffleRarity) {

    /**
     * Returns a profile in which all members are voters from the start, and nothing goes wrong unless it is made to.
     */
    static Profile calm(int members) {
        return new Profile(
                false,
                members,
                members,
                new RaftSettings(100, 3, 20, 16, 4_000, 3, 2_000, 1 << 20),
                new SnapshotPolicy(1_000, 1 << 20, 0),
                1 << 16,
                1_000,
                16,
                Map.of(),
                1,
                1,
                1,
                1);
    }

    static Profile of(boolean whole, SplittableRandom random) {
        int members = 3 + random.nextInt(3);
        int founders = !whole && random.nextInt(4) == 0 ? 1 + random.nextInt(2) : 3 + random.nextInt(members - 2);
        // The timeout is mostly fixed, since many elections are wanted here.
        RaftSettings settings = new RaftSettings(
                100,
                random.nextInt(4) == 0 ? 3 : 0,
                20,
                random.nextBoolean() ? 1 : 2 + random.nextInt(4),
                whole ? 4_000 : 200 + random.nextInt(300),
                3,
                whole ? 2_000 + random.nextInt(6_000) : 200 + random.nextInt(1_000),
                1 << 20);
        SnapshotPolicy snapshots =
                new SnapshotPolicy(4 + random.nextInt(60), 1 << 20, random.nextBoolean() ? 0 : random.nextInt(12));
        Map<Action.Kind, Integer> weights = new EnumMap<>(Action.Kind.class);
        weights.put(Action.Kind.DELIVER, 300);
        weights.put(Action.Kind.TICK, 90);
        weights.put(Action.Kind.SUBMIT, whole ? 60 : 40 + random.nextInt(80));
        weights.put(Action.Kind.READ, 25);
        weights.put(Action.Kind.CHANGE, random.nextInt(30));
        weights.put(Action.Kind.SNAPSHOT, random.nextInt(12));
        weights.put(Action.Kind.TRANSFER, random.nextInt(6));
        weights.put(Action.Kind.CRASH, random.nextInt(20));
        weights.put(Action.Kind.START, 25);
        weights.put(Action.Kind.CUT, random.nextInt(12));
        weights.put(Action.Kind.HEAL, 6);
        weights.put(Action.Kind.DISK_ERROR, random.nextInt(6));
        weights.put(Action.Kind.REPLACE, random.nextInt(3));
        weights.put(Action.Kind.WIPE, random.nextInt(4));
        weights.put(Action.Kind.CLOCK, whole ? 6 : 0);
        weights.put(Action.Kind.ENDURE, random.nextInt(4));
        weights.put(Action.Kind.ELECT, 8 + random.nextInt(40));
        weights.put(Action.Kind.LONE_LEADER, random.nextInt(30));
        weights.put(Action.Kind.AGENT, whole ? 80 : 0);
        return new Profile(
                whole,
                members,
                founders,
                settings,
                snapshots,
                400 + random.nextInt(8_000),
                whole ? 2_000 : 3 + random.nextInt(40),
                4 + random.nextInt(28),
                weights,
                2 + random.nextInt(14),
                10 + random.nextInt(120),
                6 + random.nextInt(60),
                2 + random.nextInt(8));
    }
}
