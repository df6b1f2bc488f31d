package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests scenarios in which divergent Raft logs must converge. Section numbers refer to Ongaro's dissertation. */
class LogRepairScenariosTest extends RaftScenarioTestBase {

    /** Gives member A log entries that no other member has, then elects member B as the leader. */
    private void createStaleSuffix(String... tail) {
        cluster.bootstrap("A", "B", "C");
        cluster.hold("A", ANY, MessageType.APPEND);
        for (String command : tail) {
            cluster.propose("A", command);
        }
        cluster.deliver();
        cluster.isolate("A");
        cluster.dropAllHeld();
        assertEquals("B", cluster.elect("B", "C"));
        cluster.heal();
    }

    /** Tests that a heartbeat does not make a follower commit stale entries. See Raft dissertation section 3.5. */
    @Test
    void heartbeatDoesNotCommitOldLeadersSuffix() {
        createStaleSuffix("tail");
        cluster.advance(3000);
        cluster.hold("B", "A", MessageType.APPEND);
        ScenarioClientRequest written = cluster.proposeAndDeliver("B", "written");
        assertTrue(written.isAcknowledged());
        cluster.stopHolding();
        cluster.advance(3000);
        cluster.release("B", "A");
        cluster.crash("B");
        cluster.verify();
    }

    @Test
    void resentBatchReplacesConflictingSuffix() {
        cluster.bootstrap("A", "B", "C");
        cluster.hold(ANY, "A", MessageType.RESPONSE);
        cluster.proposeAndDeliver("A", "head");
        cluster.hold("A", ANY, MessageType.APPEND);
        cluster.proposeAndDeliver("A", "tail");
        cluster.isolate("A");
        cluster.dropAllHeld();
        assertEquals("B", cluster.elect("B", "C"));
        cluster.heal();
        cluster.hold("B", "C", MessageType.APPEND);
        cluster.advance(3000);
        cluster.hold("B", "A", MessageType.APPEND);
        ScenarioClientRequest written = cluster.proposeAndDeliver("B", "written");
        cluster.stopHolding();
        cluster.dropHeld("B", "A");
        cluster.hold("B", "C", MessageType.APPEND);
        cluster.advance(3000);
        assertTrue(written.isAcknowledged());
        cluster.crash("B");
        cluster.dropAllHeld();
        cluster.elect("A", "C");
        cluster.verify();
    }

    /**
     * Tests that a follower does not commit stale log entries. It first verifies its entries up to the leader's commit
     * index (section 3.5).
     */
    @Test
    void higherCommitIndexDoesNotCommitStaleSuffix() {
        createStaleSuffix("tail");
        cluster.hold("B", "A", MessageType.APPEND);
        cluster.advance(100);
        ScenarioClientRequest written = cluster.proposeAndDeliver("B", "written");
        assertTrue(written.isAcknowledged());
        cluster.stopHolding();
        cluster.dropHeld("B", "A");
        cluster.read("B");
        cluster.deliver();
        cluster.verify();
    }

    /**
     * Tests that a leader crash before its own log write loses no acknowledged entry. A follower must not truncate its
     * log on a mismatch, nor acknowledge more than the request covered (section 3.5).
     */
    @Test
    void leaderCrashBeforeLocalAppendLosesNoAcknowledgedEntry() {
        cluster.bootstrap("A", "B", "C");
        cluster.hold("A", "C", MessageType.APPEND);
        cluster.member("A").crashAt(0);
        cluster.proposeAndDeliver("A", "stale");
        cluster.restart("A");
        cluster.dropAllHeld();
        assertEquals("A", cluster.elect("A", "C"));
        cluster.hold("B", "A", MessageType.RESPONSE);
        cluster.advance(1200);
        cluster.hold("A", ANY, MessageType.APPEND);
        cluster.proposeAndDeliver("A", "written");
        cluster.release("B", "A", MessageType.RESPONSE);
        cluster.stopHolding();
        cluster.dropHeld("A", ANY);
        cluster.hold("A", "C", MessageType.APPEND);
        cluster.proposeAndDeliver("A", "next");
        cluster.crash("A");
        cluster.dropAllHeld();
        cluster.elect("B", "C");
        cluster.verify();
    }

    /**
     * A heartbeat response must not acknowledge the follower's whole log. It confirms entries only up to the request's
     * previous log index (section 3.5).
     */
    @Test
    void heartbeatResponseDoesNotAcknowledgeWholeLog() {
        createStaleSuffix("tail 1", "tail 2", "tail 3");
        cluster.hold("B", "A", MessageType.ENTRIES);
        cluster.hold("B", "C", MessageType.APPEND);
        cluster.advance(1000);
        ScenarioClientRequest written = cluster.propose("B", "written");
        cluster.advance(400);
        assertFalse(written.isAcknowledged());
        cluster.verify();
    }
}
