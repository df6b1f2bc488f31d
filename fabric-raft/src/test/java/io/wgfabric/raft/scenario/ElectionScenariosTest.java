package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests leader election scenarios. Section numbers refer to Ongaro's dissertation. */
class ElectionScenariosTest extends RaftScenarioTestBase {

    /**
     * Verifies that a member still needs a quorum after restarting from a snapshot. The quorum is computed from the
     * voters, whether they come from the log or a snapshot (section 4.1).
     */
    @Test
    void bootstrapMemberAloneIsNoQuorumAfterSnapshotAndRestart() {
        cluster.bootstrap("A", "B", "C");
        cluster.write("before");
        cluster.member("A").snapshot();
        cluster.crash("A");
        cluster.isolate("A");
        cluster.elect("B", "C");
        cluster.restart("A");
        cluster.elect("A");
        ScenarioClientRequest minorityWrite = cluster.propose("A", "alone");
        ScenarioClientRequest majorityWrite = cluster.propose("B", "both");
        cluster.advance(1000);
        cluster.verify();
        assertFalse(minorityWrite.isAcknowledged());
        assertTrue(majorityWrite.isAcknowledged());
    }

    /** Tests that a restarted member cannot commit entries alone. It restores the voters from its log (section 4.1). */
    @Test
    void unreplicatedSuffixIsNotAppliedAfterRestart() {
        cluster.bootstrap("A", "B", "C");
        cluster.write("before");
        cluster.hold("A", ANY, MessageType.APPEND);
        ScenarioClientRequest tail = cluster.proposeAndDeliver("A", "tail");
        cluster.crash("A");
        cluster.isolate("A");
        cluster.restart("A");
        cluster.elect("A");
        cluster.advance(1000);
        assertFalse(cluster.member("A").appliedCommands().contains("tail"));
        cluster.dropHeld("A", ANY);
        cluster.elect("B", "C");
        assertTrue(cluster.write("both").isAcknowledged());
        cluster.verify();
        assertFalse(cluster.member("A").appliedCommands().contains("tail"));
        assertFalse(tail.isAcknowledged());
    }

    @Test
    void lateVoteFromEarlierTermIsIgnored() {
        cluster.bootstrap("A", "B", "C");
        cluster.crash("A");
        cluster.restart("A");
        cluster.hold("A", "B", MessageType.VOTE);
        cluster.hold("B", "A", MessageType.VOTE_REQUEST);
        Runnable firstRound = () -> {
            cluster.release("B", "A", MessageType.VOTE_REQUEST);
            cluster.deliver();
        };
        Runnable meanwhile = () -> {
            assertEquals("C", cluster.elect("C", "A"));
            cluster.release("A", "B", MessageType.VOTE);
        };
        cluster.campaign(firstRound, "B", "A");
        cluster.campaign(meanwhile, "B", "A");
        cluster.verify();
    }

    /**
     * Tests that a vote racing with an append loses no acknowledged entry. The vote cannot overtake the append, because
     * one thread owns the term, vote and log (section 3.6.1).
     */
    @Test
    void voteRacingWithAppendLosesNoAcknowledgedEntry() {
        cluster.bootstrap("A", "B", "C");
        cluster.write("before");
        cluster.hold("A", ANY, MessageType.APPEND);
        cluster.hold("C", "B", MessageType.VOTE_REQUEST);
        cluster.propose("A", "raced");
        Runnable race = () -> {
            cluster.member("B").beforeAppend(() -> cluster.release("C", "B", MessageType.VOTE_REQUEST));
            cluster.release("A", "B", MessageType.APPEND);
            cluster.deliver();
            cluster.crash("A");
        };
        cluster.elect(race, "C", "B");
        cluster.dropAllHeld();
        cluster.write("after");
        cluster.verify();
    }

    /**
     * Tests that a member votes only once per term despite crashes. It persists its term and vote before responding,
     * and its term never decreases (sections 3.4 and 3.8).
     */
    @Test
    void votesOncePerTermDespiteCrashAtAnyDiskWrite() {
        for (int operation = 0; operation < 6; operation++) {
            resetCluster(operation);
            checkSingleVoteDuringCatchUp(operation);
        }
        for (int operation = 0; operation < 3; operation++) {
            resetCluster(10 + operation);
            checkSingleVoteWithTwoCandidates(operation);
        }
    }

    private void checkSingleVoteWithTwoCandidates(int operation) {
        cluster.bootstrap("A", "B", "C");
        cluster.crash("A");
        cluster.restart("A");
        cluster.hold(ANY, "B", MessageType.VOTE_REQUEST);
        cluster.campaign(() -> {}, "C", "B");
        cluster.campaign(() -> {}, "A", "B");
        cluster.stopHolding();
        cluster.member("B").crashAt(operation);
        cluster.release("C", "B", MessageType.VOTE_REQUEST);
        cluster.crashIfUp("B");
        cluster.restart("B");
        cluster.release("A", "B", MessageType.VOTE_REQUEST);
        cluster.deliver();
        cluster.verify();
    }

    private void checkSingleVoteDuringCatchUp(int operation) {
        cluster.bootstrap("A", "B", "C");
        cluster.isolate("B");
        cluster.write("older");
        cluster.crash("A");
        cluster.heal();
        cluster.member("B").crashAt(operation);
        cluster.elect("C", "B");
        cluster.advance(1200);
        cluster.crashIfUp("B");
        cluster.restart("A");
        cluster.restart("B");
        cluster.elect("A", "B");
        cluster.verify();
    }

    /**
     * A candidate needs votes from a majority of its latest Raft configuration. A majority of the reachable members is
     * not enough (section 4.1).
     */
    @Test
    void staleConfigurationCannotElectMinorityLeader() {
        cluster.bootstrap("A", "B", "C");
        cluster.isolate("B");
        cluster.advance(1000);
        cluster.join("D");
        cluster.join("E");
        cluster.start("F");
        cluster.write("before");
        cluster.heal();
        cluster.isolate("B", "C", "F");
        ScenarioClientRequest majority = cluster.proposeAndDeliver("A", "majority");
        assertTrue(majority.isAcknowledged());
        String leader = cluster.elect("B", "C", "F");
        if (leader != null) {
            cluster.propose(leader, "minority");
        }
        cluster.verify();
    }

    /**
     * Tests that a member with a higher term can rejoin the cluster. A request with an old term is answered with the
     * current term (sections 3.3 and 9.6).
     */
    @Test
    void memberWithHigherTermRejoins() {
        cluster.bootstrap("A", "B", "C");
        cluster.hold("C", "B", MessageType.VOTE_REQUEST);
        cluster.elect("C", "B");
        cluster.dropAllHeld();
        cluster.isolate("C");
        cluster.advance(1500);
        assertTrue(cluster.member("C").term() > cluster.member("A").term());
        cluster.heal();
        cluster.advance(1500);
        cluster.crash("B");
        cluster.expectProgress("without B");
        cluster.verify();
    }
}
