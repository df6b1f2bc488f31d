package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests long-lasting symmetric and asymmetric network partitions. If a fully connected quorum remains, it must resume
 * committing within a few timeouts and then keep a stable leader.
 */
class LongLastingNetworkPartitionTest {
    private static final RaftSettings SETTINGS = RaftSettings.defaults();
    /**
     * The longest allowed outage. It is five election timeouts: two for the leader to step down, two for the others to
     * notice, and one for the election.
     */
    private static final long MAX_OUTAGE_MILLIS = 5 * SETTINGS.electionMillis();

    /** Returns whether a quorum is fully connected. Bit {@code i * members + j} is set if i can reach j. */
    private static boolean hasConnectedQuorum(int members, long links) {
        for (int subset = 0; subset < 1 << members; subset++) {
            if (2 * Integer.bitCount(subset) > members && isConnected(subset, members, links)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isConnected(int subset, int members, long links) {
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < members; j++) {
                boolean needed = i != j && (subset >> i & 1) == 1 && (subset >> j & 1) == 1;
                if (needed && (links >> (i * members + j) & 1) == 0) {
                    return false;
                }
            }
        }
        return true;
    }

    private static void check(int members, long links, long seed) {
        InMemoryRaftCluster cluster = new InMemoryRaftCluster(members, SETTINGS, 1, seed);
        cluster.run(1_500);
        cluster.getAndResetLongestOutage();
        List<String> ids = new ArrayList<>(cluster.members());
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < members; j++) {
                if ((links >> (i * members + j) & 1) == 0) {
                    cluster.cut(ids.get(i), ids.get(j));
                }
            }
        }
        String pattern = members + " members, links " + Long.toBinaryString(links) + ", seed " + seed;
        cluster.run(4_000);
        long outage = cluster.getAndResetLongestOutage();
        assertTrue(outage <= MAX_OUTAGE_MILLIS, pattern + ": no commits for " + outage + " ms");
        cluster.getAndResetElections();
        cluster.run(3_000);
        assertEquals(0, cluster.getAndResetElections(), pattern + ": leadership is unstable");
        outage = cluster.getAndResetLongestOutage();
        assertTrue(outage <= SETTINGS.electionMillis(), pattern + ": commits stalled after recovery");
    }

    private static long symmetric(int members, long pairs) {
        long links = 0;
        int pair = 0;
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < i; j++, pair++) {
                if ((pairs >> pair & 1) == 1) {
                    links |= 1L << (i * members + j) | 1L << (j * members + i);
                }
            }
        }
        return links;
    }

    private static long patternCount(int members) {
        return 1L << (members * (members - 1) / 2);
    }

    @Test
    void recoversFromEveryPartitionOfThreeOrFourMembers() {
        int checked = 0;
        for (int members = 3; members <= 4; members++) {
            for (long pairs = 0; pairs < patternCount(members); pairs++) {
                long links = symmetric(members, pairs);
                if (hasConnectedQuorum(members, links)) {
                    check(members, links, pairs);
                    checked++;
                }
            }
        }
        assertTrue(checked > 20, "too few patterns checked: " + checked);
    }

    @Test
    void recoversFromRandomPartitionsOfFiveMembers() {
        check(5, 50, (random, members) -> symmetric(members, random.nextLong(patternCount(members))));
    }

    @Test
    void recoversFromAsymmetricPartitions() {
        for (int members = 3; members <= 5; members++) {
            check(members, 25, LongLastingNetworkPartitionTest::randomOneWayCuts);
        }
    }

    private static long randomOneWayCuts(SplittableRandom random, int members) {
        long links = -1;
        for (int cuts = random.nextInt(2 * members); cuts >= 0; cuts--) {
            links &= ~(1L << random.nextInt(members * members));
        }
        return links;
    }

    private interface PatternGenerator {
        long links(SplittableRandom random, int members);
    }

    private static void check(int members, int patterns, PatternGenerator pattern) {
        SplittableRandom random = new SplittableRandom(members);
        for (int remaining = patterns; remaining > 0; ) {
            long links = pattern.links(random, members) & ((1L << (members * members)) - 1);
            if (hasConnectedQuorum(members, links)) {
                check(members, links, remaining--);
            }
        }
    }
}
