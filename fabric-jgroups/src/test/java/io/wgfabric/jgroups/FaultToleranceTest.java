package io.wgfabric.jgroups;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FaultToleranceTest {
    @TempDir
    Path directory;

    private LoopbackCluster cluster;
    private Member leader;
    private Member follower;
    private Member third;

    @BeforeEach
    void form() throws Exception {
        cluster = new LoopbackCluster(LoopbackCluster.Engine.HARDENED, directory);
        cluster.form();
        leader = cluster.awaitLeader();
        follower = cluster.others(leader).get(0);
        third = cluster.others(leader).get(1);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ReplicatedLogException failure(CompletionStage<?> request) {
        return assertInstanceOf(
                ReplicatedLogException.class,
                assertThrows(ExecutionException.class, () -> get(request)).getCause());
    }

    @Test
    void memberThatLostItsDiskDoesNotElectLeaderWithoutAcknowledgedCommand() throws Exception {
        cluster.stop(third);
        leader.append("on two disks");
        cluster.stopAll();
        Files.move(directory.resolve(follower.id()), directory.resolve("lost"));

        Member lagging = cluster.start(third.id());
        Member blank = cluster.start(follower.id());
        long term = lagging.log().status().term();
        awaitUntil(() -> lagging.log().status().term() >= term + 2); // a whole round has ended
        assertTrue(failure(lagging.log().barrier(Duration.ofMillis(100))).isNoQuorum());

        Member returned = cluster.start(leader.id());
        assertEquals(List.of("first", "on two disks"), blank.read());
        cluster.stop(returned);
        assertEquals(List.of("first", "on two disks"), lagging.read());
    }

    @Test
    void commandPendingAtLostLeaderIsAppliedOnceByItsSuccessor() throws Exception {
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        RAFT raft = cluster.protocol(leader, RAFT.class);
        long last = raft.lastAppended();
        CompletableFuture<byte[]> pending = follower.appendAsync("pending", TIMEOUT);
        awaitUntil(() -> raft.lastAppended() > last);

        cluster.stop(leader);
        cluster.drop(delivery -> false);

        get(pending);
        assertEquals(List.of("first", "pending"), cluster.start(leader.id()).read());
    }

    @Test
    void memberCanProposeRightAfterInstallingSnapshotOfNewTerm() throws Exception {
        cluster.stop(leader);
        follower.append("second");
        for (Member member : List.of(follower, third)) {
            awaitUntil(() -> member.replica().size() == 2);
            get(member.log().snapshot());
        }

        Member restored = cluster.start(leader.id());

        assertEquals(3, restored.append("third"));
        assertEquals(1, restored.replica().restoreCount());
    }

    @Test
    void leaderWithFailingDiskHaltsAndIsReplacedAlthoughItsChannelStaysInTheView() throws Exception {
        Files.createDirectories(directory.resolve(leader.id()).resolve(DurableLog.LOG_FILE + ".new/obstacle"));

        failure(leader.log().snapshot());

        awaitUntil(() -> leader.replica().haltCause() != null);
        assertSame(RaftMemberStatus.Role.HALTED, leader.log().status().role());
        assertEquals(2, follower.append("second"));
        assertEquals(3, cluster.channel(follower).getView().size());
    }

    @Test
    void memberWithHigherTermRejoins() throws Exception {
        RAFT raft = cluster.protocol(follower, RAFT.class);
        raft.setLeaderAndTerm(null, raft.currentTerm() + 5);

        assertEquals(2, follower.append("second"));
    }

    @Test
    void requestsFailWithNoQuorumOnceTheMajorityIsGone() {
        cluster.stop(follower);
        cluster.stop(third);
        awaitUntil(() -> leader.log().status().leader() == null);

        assertTrue(failure(leader.appendAsync("waits", Duration.ofHours(1))).isNoQuorum());
        assertTrue(leader.appendAsync("does not wait", Duration.ofHours(1)).isCompletedExceptionally());
    }

    @Test
    void memberHaltsWhenTheApplicationDisconnectsItsChannel() {
        cluster.channel(follower).disconnect();

        awaitUntil(() -> follower.replica().haltCause() != null);
        assertSame(RaftMemberStatus.Role.HALTED, follower.log().status().role());
    }
}
