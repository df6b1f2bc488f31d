package io.wgfabric.simulation.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a fully connected Raft majority makes progress during partial network partitions. */
class PartitionLivenessTest {
    private static final int ONE_WAY_PATTERNS = 300;

    @ParameterizedTest
    @CsvSource({"3, 7", "4, 23", "5, 636"})
    void majorityMakesProgressUnderEverySymmetricPartition(int members, int expectedPatterns) {
        int links = members * (members - 1) / 2;
        int checked = 0;
        for (int pattern = 0; pattern < 1 << links; pattern++) {
            boolean[][] blocked = new boolean[members][members];
            int link = 0;
            for (int a = 0; a < members; a++) {
                for (int b = 0; b < a; b++) {
                    boolean isBlocked = (pattern >> link++ & 1) == 1;
                    blocked[a][b] = isBlocked;
                    blocked[b][a] = isBlocked;
                }
            }
            checked += checkPattern(pattern, blocked) ? 1 : 0;
        }
        assertEquals(expectedPatterns, checked);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void majorityMakesProgressUnderAsymmetricPartitions(int members) {
        int checked = 0;
        for (int seed = 0; seed < ONE_WAY_PATTERNS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int density = 1 + random.nextInt(5);
            boolean[][] blocked = new boolean[members][members];
            for (boolean[] row : blocked) {
                for (int to = 0; to < members; to++) {
                    row[to] = random.nextInt(10) < density;
                }
            }
            checked += checkPattern(seed, blocked) ? 1 : 0;
        }
        assertTrue(checked > ONE_WAY_PATTERNS / 4, "only " + checked + " partition patterns left a connected majority");
    }

    @Test
    void livenessCheckFailsWhenNothingCommits() {
        SimulatedCluster cluster = newCluster(1, 3);
        for (String id : cluster.ids()) {
            cluster.network.block(id, "m0");
            cluster.network.block(id, "m1");
        }
        LivenessChecker checker = new LivenessChecker(cluster, cluster.ids(), new SplittableRandom(1));
        assertThrows(InvariantViolationException.class, () -> checker.check(false));
    }

    private static SimulatedCluster newCluster(long seed, int members) {
        return new SimulatedCluster(
                new SimulationScenario(seed, RandomSimulationSettings.faultFree(members), List.of()));
    }

    /**
     * Checks that the cluster makes progress when the given links are blocked. Skips the check and returns false if no
     * connected majority remains.
     */
    private static boolean checkPattern(long seed, boolean[][] blocked) {
        Set<String> connected = connectedMajority(blocked);
        if (connected.isEmpty()) {
            return false;
        }
        SimulatedCluster cluster = newCluster(seed, blocked.length);
        SplittableRandom random = new SplittableRandom(seed);
        new LivenessChecker(cluster, cluster.ids(), random).check(false); // elect a leader before the partition
        for (int from = 0; from < blocked.length; from++) {
            for (int to = 0; to < blocked.length; to++) {
                if (blocked[from][to]) {
                    cluster.network.block("m" + from, "m" + to);
                }
            }
        }
        cluster.notifyConnectivity();
        try {
            new LivenessChecker(cluster, connected, random).check(true);
        } catch (InvariantViolationException violation) {
            String pattern = "partition pattern " + seed + " with " + blocked.length + " members: ";
            throw new AssertionError(pattern + violation.getMessage(), violation);
        }
        return true;
    }

    private static Set<String> connectedMajority(boolean[][] blocked) {
        for (int mask = 0; mask < 1 << blocked.length; mask++) {
            if (2 * Integer.bitCount(mask) > blocked.length && isConnected(mask, blocked)) {
                Set<String> majority = new TreeSet<>();
                for (int member = 0; member < blocked.length; member++) {
                    if ((mask >> member & 1) == 1) {
                        majority.add("m" + member);
                    }
                }
                return majority;
            }
        }
        return Set.of();
    }

    private static boolean isConnected(int mask, boolean[][] blocked) {
        for (int from = 0; from < blocked.length; from++) {
            for (int to = 0; to < blocked.length; to++) {
                if (from != to && blocked[from][to] && (mask >> from & 1) == 1 && (mask >> to & 1) == 1) {
                    return false;
                }
            }
        }
        return true;
    }
}
