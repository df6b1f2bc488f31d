package io.wgfabric.jgroups.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests leader election scenarios. Section numbers refer to Ongaro's dissertation. */
class ElectionScenariosTest extends RaftScenarioTestBase {

    /**
     * Verifies that the first member alone is not a quorum after it takes a snapshot and restarts. The quorum is
     * computed from the voters, whether they come from the log or from a snapshot (section 4.1).
     */
    @Test
    void s01_bootstrapMemberAloneIsNoQuorumAfterSnapshotAndRestart() {
        cluster().bootstrap("A", "B", "C");
        cluster().write("before");
        cluster().member("A").snapshot();
        cluster().crash("A");
        cluster().isolate("A");
        cluster().elect("B", "C");
        cluster().restart("A");
        cluster().elect("A");
        ScenarioClientRequest minorityWrite = cluster().propose("A", "alone");
        ScenarioClientRequest majorityWrite = cluster().propose("B", "both");
        cluster().advance(1000);
        cluster().verify();
        assertFalse(minorityWrite.isAcknowledged());
        assertTrue(majorityWrite.isAcknowledged());
    }

    /**
     * Verifies that entries that never reached a quorum are not applied after a restart. The configuration is restored
     * from the log (section 4.1).
     */
    @Test
    void s02_unreplicatedSuffixIsNotAppliedAfterRestart() {
        cluster().bootstrap("A", "B", "C");
        cluster().write("before");
        cluster().hold("A", ANY, MessageType.APPEND);
        ScenarioClientRequest tail = cluster().propose("A", "tail");
        cluster().deliver();
        cluster().crash("A");
        cluster().isolate("A");
        cluster().restart("A");
        cluster().elect("A");
        cluster().advance(1000);
        assertFalse(cluster().member("A").appliedCommands().contains("tail"));
        cluster().dropHeld("A", ANY);
        cluster().elect("B", "C");
        assertTrue(cluster().write("both").isAcknowledged());
        cluster().verify();
        assertFalse(cluster().member("A").appliedCommands().contains("tail"));
        assertFalse(tail.isAcknowledged());
    }

    /** Verifies that a vote counts only in the term for which it was requested (section 3.4). */
    @Test
    void s03_lateVoteFromEarlierTermIsIgnored() {
        cluster().bootstrap("A", "B", "C");
        cluster().crash("A");
        cluster().restart("A");
        cluster().hold("A", "B", MessageType.VOTE);
        cluster().hold("B", "A", MessageType.VOTE_REQUEST);
        Runnable firstRound = () -> {
            cluster().release("B", "A", MessageType.VOTE_REQUEST);
            cluster().deliver();
        };
        Runnable meanwhile = () -> {
            assertEquals("C", cluster().elect("C", "A"));
            cluster().release("A", "B", MessageType.VOTE);
        };
        cluster().campaign(firstRound, "B", "A");
        cluster().campaign(meanwhile, "B", "A");
        cluster().verify();
    }

    /**
     * Verifies that no acknowledged entry is lost when a vote request races with an append request. One thread owns the
     * term, vote and log (section 3.6.1).
     */
    @Test
    void s04_voteRacingWithAppendLosesNoAcknowledgedEntry() {
        cluster().bootstrap("A", "B", "C");
        cluster().write("before");
        cluster().hold("A", ANY, MessageType.APPEND);
        cluster().hold("C", "B", MessageType.VOTE_REQUEST);
        cluster().propose("A", "raced");
        Runnable race = () -> {
            cluster().member("B").beforeAppend(() -> cluster().release("C", "B", MessageType.VOTE_REQUEST));
            cluster().release("A", "B", MessageType.APPEND);
            cluster().deliver();
            cluster().crash("A");
        };
        cluster().elect(race, "C", "B");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        cluster().write("after");
        cluster().verify();
    }

    /**
     * Verifies that a member votes at most once per term, whichever disk write a crash interrupts. Term and vote are
     * persisted before responding, and the term never decreases (sections 3.4 and 3.8).
     */
    @Test
    void s05_votesOncePerTermDespiteCrashAtAnyDiskWrite() {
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
        cluster().bootstrap("A", "B", "C");
        cluster().crash("A");
        cluster().restart("A");
        cluster().hold(ANY, "B", MessageType.VOTE_REQUEST);
        cluster().campaign(() -> {}, "C", "B");
        cluster().campaign(() -> {}, "A", "B");
        cluster().stopHolding();
        cluster().member("B").crashAt(operation);
        cluster().release("C", "B", MessageType.VOTE_REQUEST);
        if (cluster().isUp("B")) {
            cluster().crash("B");
        }
        cluster().restart("B");
        cluster().release("A", "B", MessageType.VOTE_REQUEST);
        cluster().deliver();
        cluster().verify();
    }

    private void checkSingleVoteDuringCatchUp(int operation) {
        cluster().bootstrap("A", "B", "C");
        cluster().isolate("B");
        cluster().write("older");
        cluster().crash("A");
        cluster().heal();
        cluster().member("B").crashAt(operation);
        cluster().elect("C", "B");
        cluster().advance(1200);
        if (cluster().isUp("B")) {
            cluster().crash("B");
        }
        cluster().restart("A");
        cluster().restart("B");
        cluster().elect("A", "B");
        cluster().verify();
    }

    /**
     * Verifies that an outdated voter configuration cannot let a minority elect a leader. A candidate needs a quorum of
     * its own latest configuration, not of a JGroups view (section 4.1).
     */
    @Test
    void s06_staleConfigurationCannotElectMinorityLeader() {
        cluster().bootstrap("A", "B", "C");
        cluster().isolate("B");
        cluster().advance(1000);
        cluster().join("D");
        cluster().join("E");
        cluster().start("F");
        cluster().write("before");
        cluster().heal();
        cluster().isolate("B", "C", "F");
        ScenarioClientRequest majority = cluster().propose("A", "majority");
        cluster().deliver();
        assertTrue(majority.isAcknowledged());
        String leader = cluster().elect("B", "C", "F");
        if (leader != null) {
            cluster().propose(leader, "minority");
        }
        cluster().verify();
    }

    /**
     * Verifies that a member whose term is higher than the leader's can rejoin the cluster. A request with a stale term
     * gets the current term in response, and elections do not depend on JGroups views (sections 3.3 and 9.6).
     */
    @Test
    void s17_memberWithHigherTermRejoins() {
        cluster().bootstrap("A", "B", "C");
        cluster().hold("C", "B", MessageType.VOTE_REQUEST);
        cluster().elect("C", "B");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        cluster().isolate("C");
        cluster().advance(1500);
        assertTrue(cluster().member("C").term() > cluster().member("A").term());
        cluster().heal();
        cluster().moveToFrontOfView("A");
        cluster().advance(1500);
        cluster().crash("B");
        cluster().expectProgress("without B");
        cluster().verify();
    }
}
