package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests membership change scenarios. Section numbers refer to Ongaro's dissertation. */
class MembershipScenariosTest extends RaftScenarioTestBase {

    @Test
    void acknowledgmentFromRemovedMemberDoesNotCount() {
        cluster.bootstrap("A", "B", "C", "D", "E");
        cluster.hold(ANY, "A", MessageType.RESPONSE);
        cluster.changeMembership("A", "E", false);
        cluster.deliver();
        cluster.hold("A", "B", MessageType.APPEND);
        cluster.hold("A", "C", MessageType.APPEND);
        ScenarioClientRequest later = cluster.proposeAndDeliver("A", "later");
        cluster.release("E", "A", MessageType.RESPONSE);
        cluster.release("B", "A", MessageType.RESPONSE);
        cluster.release("D", "A", MessageType.RESPONSE);
        cluster.crash("E");
        assertFalse(cluster.member("A").voters().contains("E"));
        cluster.verify();
        assertTrue(later.isAcknowledged());
    }

    /**
     * Tests that a new leader commits a pending membership change before starting another. It must also commit an entry
     * of its own term first (Raft dissertation section 4.1).
     */
    @Test
    void newLeaderCommitsPendingAdditionBeforeRemoval() {
        cluster.bootstrap("A", "B", "C");
        cluster.start("D");
        cluster.write("for D");
        cluster.advance(2200);
        cluster.hold("A", "D", MessageType.APPEND);
        cluster.hold(ANY, "A", MessageType.RESPONSE);
        cluster.changeMembership("A", "D", true);
        cluster.deliver();
        cluster.crash("A");
        cluster.dropAllHeld();
        assertEquals("B", cluster.elect("B", "C", "D"));
        cluster.changeMembership("B", "A", false);
        cluster.deliver();
        cluster.hold("B", "C", MessageType.APPEND);
        cluster.runUntil(() -> !cluster.member("B").voters().contains("A")
                || cluster.changeMembership("B", "A", false).isAcknowledged());
        ScenarioClientRequest write = cluster.propose("B", "one");
        cluster.advance(2200);
        assertTrue(write.isAcknowledged());
        cluster.isolate("B", "D");
        cluster.restart("A");
        String otherLeader = cluster.elect("A", "C");
        if (otherLeader != null) {
            cluster.propose(otherLeader, "two");
        }
        cluster.advance(2200);
        cluster.verify();
    }

    /**
     * Tests that a newly added member becomes leader when no other member can. D has the most recent log but is not a
     * voter according to it. A cannot be elected without D, and B lacks entries that A has, so D must lead briefly.
     * Section 4.2.2 describes the same for a leader that is being removed.
     */
    @Test
    void newMemberWithMostRecentLogUnblocksElection() {
        cluster.bootstrap("A", "B", "C");
        cluster.start("D");
        cluster.write("before");
        cluster.advance(2200);
        cluster.hold("A", ANY);
        cluster.changeMembership("A", "D", true);
        cluster.deliver();
        cluster.dropHeld("A", ANY);
        cluster.hold("C", "B", MessageType.APPEND);
        assertEquals("C", cluster.elect("C", "B"));
        cluster.isolate("C", "D");
        cluster.advance(100);
        cluster.crash("C");
        cluster.stopHolding();
        cluster.heal();
        cluster.advance(2200);
        cluster.expectProgress("without C");
        cluster.verify();
    }

    /**
     * Tests that the cluster stays available after the leader removes itself. The leader hands over leadership, and
     * stops once the others know it left (section 4.2.2).
     */
    @Test
    void clusterStaysAvailableAfterLeaderRemovesItself() {
        cluster.bootstrap("A", "B", "C");
        leaveAndStop("A");
        cluster.elect("B", "C");
        cluster.expectProgress("with two voters");
        cluster.advance(2200);
        String leader = cluster.leader();
        assertTrue(leader != null);
        leaveAndStop(leader);
        cluster.expectProgress("with one voter");
        cluster.verify();
    }

    private void leaveAndStop(String id) {
        ScenarioClientRequest request = cluster.leave(id);
        assertTrue(request.isAcknowledged(), request.toString());
        cluster.crash(id);
    }

    @Test
    void learnerCatchesUpUnderLoad() {
        cluster.bootstrap("A");
        cluster.write("one");
        cluster.write("two");
        cluster.start("B");
        for (int i = 0; i < 100; i++) {
            cluster.propose("A", "load " + i);
            cluster.advance(100);
        }
        cluster.expectReplicating("B");
        cluster.verify();
    }
}
