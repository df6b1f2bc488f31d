package io.wgfabric.jgroups.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests scenarios in which divergent Raft logs must converge. Section numbers refer to Ongaro's dissertation. */
class LogRepairScenariosTest extends RaftScenarioTestBase {

    /** Gives member A log entries that no other member has, then elects member B as the leader. */
    private void createStaleSuffix(String... tail) {
        cluster().bootstrap("A", "B", "C");
        cluster().hold("A", ANY, MessageType.APPEND);
        for (String command : tail) {
            cluster().propose("A", command);
        }
        cluster().deliver();
        cluster().isolate("A");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        assertEquals("B", cluster().elect("B", "C"));
        cluster().heal();
    }

    /**
     * Verifies that a heartbeat does not commit unreplicated entries left by an earlier leader. The acknowledged index
     * and the commit index cover only what a request has verified (section 3.5).
     */
    @Test
    void s07_heartbeatDoesNotCommitOldLeadersSuffix() {
        createStaleSuffix("tail");
        cluster().advance(3000);
        cluster().hold("B", "A", MessageType.APPEND);
        ScenarioClientRequest written = cluster().propose("B", "written");
        cluster().deliver();
        assertTrue(written.isAcknowledged());
        cluster().stopHolding();
        cluster().advance(3000);
        cluster().release("B", "A");
        cluster().crash("B");
        cluster().verify();
    }

    /** Verifies that every entry in a resent batch is checked for conflicts, not just the first (section 3.5). */
    @Test
    void s08_resentBatchReplacesConflictingSuffix() {
        cluster().bootstrap("A", "B", "C");
        cluster().hold(ANY, "A", MessageType.RESPONSE);
        cluster().propose("A", "head");
        cluster().deliver();
        cluster().hold("A", ANY, MessageType.APPEND);
        cluster().propose("A", "tail");
        cluster().deliver();
        cluster().isolate("A");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        assertEquals("B", cluster().elect("B", "C"));
        cluster().heal();
        cluster().hold("B", "C", MessageType.APPEND);
        cluster().advance(3000);
        cluster().hold("B", "A", MessageType.APPEND);
        ScenarioClientRequest written = cluster().propose("B", "written");
        cluster().deliver();
        cluster().stopHolding();
        cluster().dropHeld("B", "A");
        cluster().hold("B", "C", MessageType.APPEND);
        cluster().advance(3000);
        assertTrue(written.isAcknowledged());
        cluster().crash("B");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        cluster().elect("A", "C");
        cluster().verify();
    }

    /**
     * Verifies that a higher commit index from the leader does not make a follower commit stale entries. The follower
     * first verifies the entries up to that index (section 3.5).
     */
    @Test
    void s09_higherCommitIndexDoesNotCommitStaleSuffix() {
        createStaleSuffix("tail");
        cluster().hold("B", "A", MessageType.APPEND);
        cluster().advance(100);
        ScenarioClientRequest written = cluster().propose("B", "written");
        cluster().deliver();
        assertTrue(written.isAcknowledged());
        cluster().stopHolding();
        cluster().dropHeld("B", "A");
        cluster().read("B");
        cluster().deliver();
        cluster().verify();
    }

    /**
     * Verifies that no acknowledged entry is lost if the leader crashes before appending to its own log. A log mismatch
     * does not truncate, and a response refers only to its own request (section 3.5).
     */
    @Test
    void s10_leaderCrashBeforeLocalAppendLosesNoAcknowledgedEntry() {
        cluster().bootstrap("A", "B", "C");
        cluster().hold("A", "C", MessageType.APPEND);
        cluster().member("A").crashAt(0);
        cluster().propose("A", "stale");
        cluster().deliver();
        cluster().restart("A");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        assertEquals("A", cluster().elect("A", "C"));
        cluster().hold("B", "A", MessageType.RESPONSE);
        cluster().advance(1200);
        cluster().hold("A", ANY, MessageType.APPEND);
        cluster().propose("A", "written");
        cluster().deliver();
        cluster().release("B", "A", MessageType.RESPONSE);
        cluster().stopHolding();
        cluster().dropHeld("A", ANY);
        cluster().hold("A", "C", MessageType.APPEND);
        cluster().propose("A", "next");
        cluster().deliver();
        cluster().crash("A");
        cluster().stopHolding();
        cluster().dropHeld(ANY, ANY);
        cluster().elect("B", "C");
        cluster().verify();
    }

    /**
     * Verifies that a heartbeat response acknowledges only the entries that the heartbeat has matched. These end at the
     * heartbeat's previous index (section 3.5).
     */
    @Test
    void t24_heartbeatResponseDoesNotAcknowledgeWholeLog() {
        createStaleSuffix("tail 1", "tail 2", "tail 3");
        cluster().hold("B", "A", MessageType.ENTRIES);
        cluster().hold("B", "C", MessageType.APPEND);
        cluster().advance(1000);
        ScenarioClientRequest written = cluster().propose("B", "written");
        cluster().advance(400);
        assertFalse(written.isAcknowledged());
        cluster().verify();
    }
}
