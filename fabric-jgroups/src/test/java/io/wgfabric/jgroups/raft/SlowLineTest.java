package io.wgfabric.jgroups.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Members are behind slow lines: a snapshot takes much longer to arrive than the time until the next one. */
class SlowLineTest {

    /** Returns a mesh with 50 commands and a snapshot of 50 KB each second; on a slow line 10 KB arrive each second. */
    private static Mesh busy(long seed) {
        Mesh mesh = new Mesh(3, RaftSettings.standard(), 10, seed);
        mesh.takeSnapshots(50, 50_000);
        mesh.run(5_000);
        return mesh;
    }

    private static long behind(Mesh mesh, String id) {
        return mesh.core(mesh.leader()).commit() - mesh.core(id).commit();
    }

    @Test
    void newMembersJoin_alsoOneAfterTheOther() {
        Mesh mesh = busy(1);
        for (String id : List.of("x", "y")) {
            mesh.startEmpty(id);
            mesh.narrow(id, 10);
            mesh.run(2_000);
            assertEquals(0, mesh.core(id).commit(), "this line is not slow");
        }
        mesh.run(10_000);
        for (String id : List.of("x", "y")) {
            assertTrue(behind(mesh, id) < 20, id + " lacks " + behind(mesh, id) + " entries");
        }
    }

    /** Each piece that is not answered is repeated later than the one before, so that it does not clog a slow line. */
    @Test
    void whoWasAwayForLong_getsItsSnapshotAtOnce() {
        Mesh mesh = busy(3);
        String away = mesh.leader().equals("a") ? "b" : "a";
        mesh.pull(away);
        mesh.run(10_000);
        // Without this the leader would begin to send a newer snapshot at once.
        mesh.takeSnapshots(Long.MAX_VALUE, 50_000);
        mesh.run(60_000);
        assertTrue(mesh.core(mesh.leader()).baseIndex() > mesh.core(away).lastIndex(), "it needs no snapshot");
        mesh.reconnect();
        mesh.run(2_000);
        assertTrue(behind(mesh, away) < 20, away + " lacks " + behind(mesh, away) + " entries");
    }

    @Test
    void whatIsKeptForAMember_goesWhenTheMemberIsGone() {
        Mesh mesh = busy(2);
        mesh.startEmpty("x");
        mesh.narrow("x", 10);
        mesh.run(3_000);
        RaftCore leader = mesh.core(mesh.leader());
        long base = leader.baseIndex();
        mesh.kill("x");
        mesh.run(3_000);
        assertEquals(base, leader.baseIndex(), "it may come back");
        mesh.run(110 * RaftSettings.standard().electionMillis());
        assertTrue(
                leader.lastIndex() - leader.baseIndex() <= 110,
                "the log has " + leader.baseIndex() + ".." + leader.lastIndex());
    }
}
