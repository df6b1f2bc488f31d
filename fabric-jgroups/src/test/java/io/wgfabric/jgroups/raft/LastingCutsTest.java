package io.wgfabric.jgroups.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Lines that are cut for long, in one direction or both. If a majority is left whose members all reach each other, it
 * decides again within a few timeouts, and then one leader stays.
 */
class LastingCutsTest {
    private static final RaftSettings SETTINGS = RaftSettings.standard();
    /**
     * The longest time without a decision: a leader without answers notices after two timeouts, the others after up to
     * two, and then they elect.
     */
    private static final long MOST = 5 * SETTINGS.electionMillis();

    /** @param lines which of the lines from i to j work, as bits i * members + j */
    private static boolean hasConnectedMajority(int members, long lines) {
        for (int some = 0; some < 1 << members; some++) {
            if (2 * Integer.bitCount(some) > members && isConnected(some, members, lines)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isConnected(int some, int members, long lines) {
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < members; j++) {
                boolean needed = i != j && (some >> i & 1) == 1 && (some >> j & 1) == 1;
                if (needed && (lines >> (i * members + j) & 1) == 0) {
                    return false;
                }
            }
        }
        return true;
    }

    private static void check(int members, long lines, long seed) {
        Mesh mesh = new Mesh(members, SETTINGS, 1, seed);
        mesh.run(1_500);
        mesh.longestGap();
        List<String> ids = new ArrayList<>(mesh.members());
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < members; j++) {
                if ((lines >> (i * members + j) & 1) == 0) {
                    mesh.cut(ids.get(i), ids.get(j));
                }
            }
        }
        String pattern = members + " members, lines " + Long.toBinaryString(lines) + ", seed " + seed;
        mesh.run(4_000);
        long gap = mesh.longestGap();
        assertTrue(gap <= MOST, pattern + ": nothing was decided for " + gap + " ms");
        mesh.elections();
        mesh.run(3_000);
        assertEquals(0, mesh.elections(), pattern + ": leaders come and go");
        assertTrue(mesh.longestGap() <= SETTINGS.electionMillis(), pattern + ": nothing is decided for a while");
    }

    private static long symmetric(int members, long pairs) {
        long lines = 0;
        int pair = 0;
        for (int i = 0; i < members; i++) {
            for (int j = 0; j < i; j++, pair++) {
                if ((pairs >> pair & 1) == 1) {
                    lines |= 1L << (i * members + j) | 1L << (j * members + i);
                }
            }
        }
        return lines;
    }

    private static long patterns(int members) {
        return 1L << (members * (members - 1) / 2);
    }

    @Test
    void everyPatternOfThreeAndFourMembers() {
        int checked = 0;
        for (int members = 3; members <= 4; members++) {
            for (long pairs = 0; pairs < patterns(members); pairs++) {
                long lines = symmetric(members, pairs);
                if (hasConnectedMajority(members, lines)) {
                    check(members, lines, pairs);
                    checked++;
                }
            }
        }
        assertTrue(checked > 20, "patterns: " + checked);
    }

    @Test
    void patternsOfFiveMembers() {
        check(5, 50, (random, members) -> symmetric(members, random.nextLong(patterns(members))));
    }

    @Test
    void linesThatWorkInOneDirectionOnly() {
        for (int members = 3; members <= 5; members++) {
            check(members, 25, LastingCutsTest::fewCuts);
        }
    }

    private static long fewCuts(SplittableRandom random, int members) {
        long lines = -1;
        for (int cuts = random.nextInt(2 * members); cuts >= 0; cuts--) {
            lines &= ~(1L << random.nextInt(members * members));
        }
        return lines;
    }

    private interface Pattern {
        long lines(SplittableRandom random, int members);
    }

    private static void check(int members, int patterns, Pattern pattern) {
        SplittableRandom random = new SplittableRandom(members);
        for (int left = patterns; left > 0; ) {
            long lines = pattern.lines(random, members) & ((1L << (members * members)) - 1);
            if (hasConnectedMajority(members, lines)) {
                check(members, lines, left--);
            }
        }
    }
}
