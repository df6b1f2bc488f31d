package io.wgfabric.raft.scenario;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests Raft under disk failures and process pauses. Section numbers refer to Ongaro's dissertation. */
class RaftFaultScenariosTest extends RaftScenarioTestBase {

    /** Tests that a leader discards a partial write after its disk fills up. See Raft dissertation section 3.8. */
    @Test
    @Tag("host")
    void partialWriteOnFullDiskIsDiscarded() throws IOException {
        try (DiskFullTestMount disk = DiskFullTestMount.mount(cluster.directory("A"))) {
            cluster.bootstrap("A", "B", "C");
            cluster.write("one");
            cluster.write("two");
            disk.fill();
            cluster.proposeAndDeliver("A", "x".repeat(3 * DiskFullTestMount.PAGE_BYTES));
            disk.free();
            if (cluster.isUp("A")) {
                cluster.proposeAndDeliver("A", "three");
                cluster.advance(1000);
                cluster.crash("A");
            }
            cluster.elect("B", "C");
            cluster.restart("A");
            cluster.verify();
            cluster.close();
        }
    }

    @Test
    void leaderWithFailedDiskIsReplaced() {
        cluster.bootstrap("A", "B", "C");
        cluster.write("one");
        // Interrupting the thread closes the file channel, so this write and all later ones fail.
        cluster.member("A").beforeAppend(() -> Thread.currentThread().interrupt());
        cluster.propose("A", "two");
        Thread.interrupted();
        cluster.deliver();
        cluster.expectProgress("three");
        if (!cluster.isUp("A")) {
            cluster.restart("A");
        }
        cluster.verify();
    }

    /**
     * Tests that a paused leader serves no stale reads. A leader serves a read only after a quorum has reconfirmed its
     * leadership (section 6.4).
     */
    @Test
    void pausedLeaderServesNoStaleReads() {
        cluster.bootstrap("A", "B", "C");
        cluster.write("before");
        cluster.hold("A", ANY, MessageType.APPEND);
        cluster.proposeAndDeliver("A", "cut off");
        cluster.pause("A");
        cluster.elect("B", "C");
        for (int i = 0; i < 10; i++) {
            cluster.write("second " + i);
            cluster.advance(1000);
        }
        cluster.resume("A");
        cluster.read("A");
        cluster.stopHolding();
        cluster.release("A", ANY);
        cluster.advance(1000);
        cluster.verify();
    }

    @Test
    void readWithoutQuorumAcknowledgesNoWrite() {
        cluster.bootstrap("A", "B", "C");
        cluster.crash("B");
        cluster.crash("C");
        cluster.propose("A", "alone");
        cluster.read("A");
        cluster.deliver();
        cluster.crash("A");
        cluster.restart("B");
        cluster.restart("C");
        cluster.elect("B", "C");
        cluster.verify();
    }
}
