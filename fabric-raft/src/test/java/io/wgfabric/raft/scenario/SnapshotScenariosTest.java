package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import org.junit.jupiter.api.Test;

/** Tests snapshot and log compaction scenarios. Section numbers refer to Ongaro's dissertation. */
class SnapshotScenariosTest extends RaftScenarioTestBase {

    /**
     * Tests that log compaction on the leader does not truncate a follower's log. If compaction discarded the term of
     * the preceding entry, the leader must send a snapshot instead of guessing.
     */
    @Test
    void leaderCompactionDoesNotTruncateFollowerLog() {
        cluster.bootstrap("A", "B", "C");
        cluster.hold(ANY, "A", MessageType.RESPONSE);
        ScenarioClientRequest one = cluster.propose("A", "one");
        ScenarioClientRequest two = cluster.propose("A", "two");
        cluster.deliver();
        cluster.release(ANY, "A", MessageType.RESPONSE);
        cluster.stopHolding();
        cluster.hold("A", "B", MessageType.APPEND);
        ScenarioClientRequest three = cluster.proposeAndDeliver("A", "three");
        assertTrue(one.isAcknowledged() && two.isAcknowledged() && three.isAcknowledged());
        cluster.stopHolding();
        cluster.dropHeld("A", "B");
        cluster.member("A").snapshot();
        cluster.hold("A", "B", MessageType.SNAPSHOT);
        cluster.advance(2500);
        cluster.expectStored("B", one, two);
        cluster.crash("A");
        cluster.dropAllHeld();
        cluster.elect("B", "C");
        cluster.verify();
    }

    @Test
    void delayedDuplicateSnapshotDoesNotRollBackState() {
        cluster.bootstrap("A", "B", "C");
        cluster.isolate("B");
        cluster.advance(100);
        cluster.write("one");
        cluster.member("A").snapshot();
        cluster.advance(100);
        cluster.heal();
        cluster.isolate("C");
        cluster.hold("A", "B", MessageType.SNAPSHOT);
        cluster.advance(3500);
        cluster.releaseFirst("A", "B", MessageType.SNAPSHOT);
        cluster.stopHolding();
        cluster.deliver();
        ScenarioClientRequest two = cluster.propose("A", "two");
        cluster.advance(200);
        assertTrue(two.isAcknowledged());
        cluster.release("A", "B", MessageType.SNAPSHOT);
        cluster.crash("A");
        cluster.heal();
        cluster.elect("B", "C");
        cluster.verify();
    }

    /**
     * Tests that installing a snapshot is atomic across crashes. If the snapshot and the log disagree after a crash,
     * the snapshot takes precedence (section 5.1).
     */
    @Test
    void snapshotInstallIsAtomicAcrossCrashes() {
        int operation = 0;
        boolean crashed = true;
        for (; crashed && operation < 40; operation++) {
            resetCluster(operation);
            cluster.bootstrap("A", "B", "C");
            cluster.write("one");
            cluster.advance(2200);
            cluster.isolate("C");
            cluster.write("two");
            cluster.write("three");
            cluster.member("A").snapshot();
            cluster.heal();
            cluster.member("C").crashAt(operation);
            cluster.advance(2500);
            crashed = !cluster.isUp("C");
            if (crashed) {
                cluster.restart("C");
            }
            cluster.verify();
        }
        assertTrue(operation > 3 && !crashed, "unexpected number of crash points: " + operation);
    }

    @Test
    void entriesAfterInstalledSnapshotSurviveRestart() {
        cluster.bootstrap("A");
        cluster.write("one");
        cluster.write("two");
        cluster.write("three");
        cluster.member("A").snapshot();
        cluster.join("B");
        cluster.join("C");
        cluster.write("four");
        cluster.advance(2200);
        cluster.crash("A");
        cluster.crash("B");
        cluster.crash("C");
        cluster.restart("B");
        cluster.restart("C");
        cluster.elect("B", "C");
        cluster.verify();
    }
}
