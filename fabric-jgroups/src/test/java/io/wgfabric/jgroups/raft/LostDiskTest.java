package io.wgfabric.jgroups.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.raft.Message.AppendRequest;
import io.wgfabric.jgroups.raft.Message.AppendResponse;
import io.wgfabric.jgroups.raft.Message.Readmit;
import io.wgfabric.jgroups.raft.Message.VoteRequest;
import io.wgfabric.jgroups.raft.Message.VoteResponse;
import io.wgfabric.jgroups.raft.RaftCore.Role;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A voter comes back under its id without its data: see {@link Probation}. */
class LostDiskTest {
    private static final RaftSettings SETTINGS = RaftSettings.standard().withFixedTiming(300, 60);
    private static final Configuration ABC = Configuration.of(List.of("a", "b", "c"));
    private static final Entry FOUNDING = Entry.configuration(1, 1, ABC);
    private static final Entry NOOP = Entry.noop(2, 2);
    private static final Entry COMMAND = new Entry(3, 2, Entry.Kind.COMMAND, 1, 1, new byte[] {1});

    private final RaftCore empty = new RaftCore("a", SETTINGS, bound -> 6, Restored.nothing());
    private long now;

    private Effects receive(String from, Message message) {
        return empty.step(now, List.of(new RaftEvent.Received(from, message)));
    }

    private static List<Message> to(String member, Effects effects) {
        List<Message> found = new ArrayList<>();
        effects.messages().stream().filter(send -> send.to().equals(member)).forEach(send -> found.add(send.message()));
        return found;
    }

    /** Takes the log of b, which leads in term 2; entry 3 is not committed yet. */
    private Effects catchUp() {
        return receive("b", new AppendRequest(2, 5, 0, 0, 2, List.of(FOUNDING, NOOP, COMMAND)));
    }

    @Test
    void itAcknowledgesOnlyWhatIsCommitted_andConfirmsNothing_andAsksForItsEntry() {
        Effects effects = catchUp();
        assertEquals(List.of(new Readmit(2, 7), new AppendResponse(2, 0, true, 2, 0)), to("b", effects));
        assertEquals(new Effects.HardState(2, null, true), effects.hardState());
    }

    @Test
    void itGivesNoVote_andDoesNotCampaign_beforeItsEntryIsCommittedAndOnDisk() {
        catchUp();
        empty.step(now, List.of(new RaftEvent.Persisted(3)));
        now += 10 * SETTINGS.electionMillis();
        assertTrue(empty.step(now, List.of()).messages().isEmpty());
        // The log of c is as up to date as this member's, but c may lack what this member's former run helped to
        // commit.
        assertEquals(
                List.of(new VoteResponse(3, false, false)),
                to("c", receive("c", new VoteRequest(3, false, false, 3, 2))));
        Entry own = new Entry(4, 4, Entry.Kind.NOOP, 7, 0, new byte[0]);
        Effects effects = receive("b", new AppendRequest(4, 0, 3, 2, 4, List.of(own)));
        assertNull(hardStateOff(effects), "it is not on disk");
        effects = empty.step(now, List.of(new RaftEvent.Persisted(4)));
        assertEquals(new Effects.HardState(4, null, false), effects.hardState());
        now += 10 * SETTINGS.electionMillis();
        empty.step(now, List.of());
        assertSame(Role.PRE_CANDIDATE, empty.role());
    }

    /** A refused command would be proposed again, and this one may be in the log already. */
    @Test
    void commandOfATermThatItsFormerRunMayHaveLed_isNotRefused() {
        catchUp();
        RaftEvent.Propose old = new RaftEvent.Propose(2, "c", 1, 1, new byte[] {1});
        assertTrue(empty.step(now, List.of(old)).refused().isEmpty());
        Entry own = new Entry(4, 2, Entry.Kind.NOOP, 7, 0, new byte[0]);
        receive("b", new AppendRequest(2, 0, 3, 2, 4, List.of(own)));
        empty.step(now, List.of(new RaftEvent.Persisted(4)));
        assertFalse(empty.probation.isOn());
        assertTrue(empty.step(now, List.of(old)).refused().isEmpty());
    }

    @Test
    void leaderThatNeedsItForAMajority_makesWayForOneThatDoesNot() {
        Mesh mesh = new Mesh(5, RaftSettings.standard(), 1, 7);
        mesh.run(2_000);
        String leader = mesh.leader();
        List<String> others = new ArrayList<>(mesh.members());
        others.remove(leader);
        String lost = others.remove(0);
        mesh.startEmpty(lost);
        for (String other : others) {
            mesh.cut(lost, other);
            mesh.cut(other, lost);
            if (!other.equals(others.get(0))) {
                mesh.cut(leader, other);
                mesh.cut(other, leader);
            }
        }
        mesh.run(5_000);
        mesh.longestGap();
        mesh.run(1_000);
        assertTrue(mesh.longestGap() < 500, "three voters reach each other");
    }

    private static Effects.@Nullable HardState hardStateOff(Effects effects) {
        Effects.HardState state = effects.hardState();
        return state == null || state.probation() ? null : state;
    }

    @Test
    void entryOfAnotherRun_doesNotCount() {
        catchUp();
        Entry other = new Entry(4, 2, Entry.Kind.NOOP, 8, 0, new byte[0]);
        receive("b", new AppendRequest(2, 0, 3, 2, 4, List.of(other)));
        assertNull(hardStateOff(empty.step(now, List.of(new RaftEvent.Persisted(4)))));
    }

    @Test
    void newMember_isAsGoodAsAnyBeforeItIsAdded() {
        Entry founding = Entry.configuration(1, 1, Configuration.of(List.of("b")));
        Effects effects = receive("b", new AppendRequest(2, 5, 0, 0, 2, List.of(founding, NOOP)));
        assertEquals(new Effects.HardState(2, null, false), effects.hardState());
        Entry added = Entry.configuration(3, 2, Configuration.of(List.of("a", "b")));
        effects = receive("b", new AppendRequest(2, 6, 2, 2, 2, List.of(added)));
        assertEquals(List.of(new AppendResponse(2, 6, true, 3, 0)), to("b", effects), "b needs it to commit");
    }

    @Test
    void itIsReadmitted_andThenAsGoodAsAnyOther() {
        Mesh mesh = new Mesh(3, RaftSettings.standard(), 1, 5);
        mesh.run(2_000);
        String leader = mesh.leader();
        String lost = leader.equals("a") ? "b" : "a";
        mesh.startEmpty(lost);
        mesh.run(1_000);
        assertFalse(mesh.core(lost).probation.isOn());
        mesh.longestGap();
        mesh.kill(leader);
        mesh.run(2_000);
        assertTrue(mesh.longestGap() < 1_000, "the other two go on, which needs its vote");
    }

    @Test
    void whileNoMajorityIsLeftWithoutIt_nothingIsDecided() {
        Mesh mesh = new Mesh(3, RaftSettings.standard(), 1, 6);
        mesh.run(2_000);
        String leader = mesh.leader();
        String lost = leader.equals("a") ? "b" : "a";
        String away = leader.equals("c") ? "b" : "c";
        mesh.pause(away, 5_000);
        mesh.startEmpty(lost);
        mesh.run(1_000);
        mesh.longestGap();
        mesh.run(3_000);
        assertEquals(3_000, mesh.longestGap());
        assertTrue(mesh.core(lost).probation.isOn());
        mesh.run(3_000);
        assertFalse(mesh.core(lost).probation.isOn());
        mesh.longestGap();
        mesh.run(1_000);
        assertTrue(mesh.longestGap() < 500);
    }
}
