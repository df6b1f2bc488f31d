package io.wgfabric.jgroups.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.raft.RaftCore.Role;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests how long a cluster is without a leader, and how often it changes its leader, on good and on bad lines and
 * machines.
 */
class TimingTest {
    private static final RaftSettings SETTINGS = RaftSettings.standard();
    private static final RaftSettings FIXED = SETTINGS.withFixedTiming(300, 60);
    private static final int SEEDS = 12;

    /** The longest outage of all seeds after the leader was killed. */
    private static long worstOutage(int members, long delay) {
        long worst = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Mesh mesh = new Mesh(members, SETTINGS, delay, seed);
            mesh.run(5_000);
            assertNotEquals("", mesh.leader(), "seed " + seed);
            mesh.longestGap();
            mesh.kill(mesh.leader());
            mesh.run(5_000);
            worst = Math.max(worst, mesh.longestGap());
        }
        return worst;
    }

    @Test
    void killedLeader_isReplacedWithinTwoShortestTimeouts() {
        long limit = 2 * SETTINGS.electionMillis() + 50;
        assertTrue(worstOutage(3, 1) <= limit);
        assertTrue(worstOutage(5, 1) <= limit);
    }

    @Test
    void leaderAtRest_showsItselfThreeTimesInATimeout_andIsReplacedAsSoon() {
        Mesh mesh = new Mesh(3, SETTINGS, 1, 1);
        mesh.run(2_000);
        mesh.write(false);
        mesh.elections();
        long young = mesh.messagesIn(2_400);
        mesh.run(1_000);
        long resting = mesh.messagesIn(2_400);

        // Each heartbeat is two requests and two answers.
        assertTrue(young >= 4 * 2_400 / 75, young + " messages just after a command");
        assertTrue(resting <= 4 * 2_400 / 100, resting + " messages at rest");
        mesh.run(60_000);
        assertEquals(0, mesh.elections());

        mesh.kill(mesh.leader());
        mesh.run(2 * SETTINGS.electionMillis() + 50);
        assertEquals(1, mesh.elections());
    }

    @Test
    void onLongLines_itTakesAsMuchLongerAsTheMessages() {
        long worst = worstOutage(3, 75);
        assertTrue(worst <= 1_500, "150 ms there and back: " + worst + " ms");
        worst = worstOutage(3, 250);
        assertTrue(worst <= 5_000, "500 ms there and back: " + worst + " ms");
    }

    private static int electionsOnAStarvedMachine(RaftSettings settings) {
        Mesh mesh = new Mesh(3, settings, 2, 1);
        SplittableRandom random = new SplittableRandom(1);
        mesh.run(3_000);
        mesh.elections();
        for (long minutes = 5 * 60_000; minutes > 0; ) {
            for (String id : mesh.members()) {
                if (random.nextInt(10) == 0) {
                    mesh.pause(id, random.nextInt(800));
                }
            }
            long millis = 100L + random.nextInt(200);
            mesh.run(millis);
            minutes -= millis;
        }
        return mesh.elections();
    }

    @Test
    void whereMembersDoNotAlwaysRun_leadersStay() {
        int fixed = electionsOnAStarvedMachine(FIXED);
        int following = electionsOnAStarvedMachine(SETTINGS);
        assertTrue(fixed >= 10, "the machine is not starved: " + fixed);
        assertTrue(4 * following <= fixed, following + " elections in five minutes, " + fixed + " with a fixed timing");
    }

    /** Each upgrade hands the lead over; if members learned patience from it, the next outages would be longer. */
    @Test
    void leaderThatWasHandedTheLead_andIsLostSoon_teachesNoPatience() {
        Mesh mesh = new Mesh(5, SETTINGS, 1, 4);
        mesh.run(5_000);
        String first = mesh.leader();
        mesh.handOver();
        mesh.run(500);
        assertNotEquals(first, mesh.leader());
        mesh.kill(mesh.leader());
        mesh.run(1_500);
        assertNotEquals("", mesh.leader());
        for (String id : mesh.members()) {
            assertEquals(SETTINGS.electionMillis(), mesh.core(id).electionMillis(), id);
        }
    }

    @Test
    void timeoutComesBack_whenTheMachineIsCalm() {
        Mesh mesh = new Mesh(3, SETTINGS, 1, 3);
        mesh.run(3_000);
        for (int i = 0; i < 20; i++) {
            mesh.pause(mesh.leader(), 280);
            mesh.run(500);
        }
        assertTrue(mesh.members().stream().anyMatch(id -> mesh.core(id).electionMillis() > SETTINGS.electionMillis()));
        mesh.run(200 * SETTINGS.electionMillis());
        for (String id : mesh.members()) {
            assertEquals(SETTINGS.electionMillis(), mesh.core(id).electionMillis(), id);
        }
    }

    /** A process that was stopped for long hears its leader first; with a fixed timing it campaigns at once. */
    @Test
    void timeInWhichTheProcessDidNotRun_isNoSilenceOfTheLeader() {
        for (RaftSettings settings : List.of(SETTINGS, FIXED)) {
            Restored disk = new Restored(
                    1,
                    null,
                    false,
                    SnapshotMeta.NONE,
                    0,
                    0,
                    0,
                    List.of(Entry.configuration(1, 1, Configuration.of(List.of("a", "b", "c")))),
                    1);
            RaftCore core = new RaftCore("a", settings, bound -> 0, disk);
            core.step(0, List.of(new RaftEvent.Received("b", new Message.AppendRequest(2, 0, 1, 1, 1, List.of()))));
            core.step(60_000, List.of());
            assertSame(settings.equals(FIXED) ? Role.PRE_CANDIDATE : Role.FOLLOWER, core.role());
        }
    }
}
