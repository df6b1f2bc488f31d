package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.contract.CommandRecordingReplica;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the creation of a cluster, and its recovery from one member. */
@Tag("slow")
final class StoppedRaftLogTest extends ClusterTestBase {
    private List<String> recover(String id) throws IOException {
        var replica = new CommandRecordingReplica();
        try (var log = StoppedRaftLog.open(cluster.directory(id), TestCluster.NAME, id)) {
            log.replay(replica);
            log.forceSingleVoter();
            assertEquals(Set.of(id), log.voters());
        }
        cluster.configure((member, builder) -> builder.epoch(member.equals(id) || member.equals("new") ? 2 : 1));
        return replica.commands();
    }

    @Test
    void recoveryKeepsUncommittedCommandsAndCanBeRepeated() throws Exception {
        Member leader = cluster.formAndAppend();
        get(leader.log().snapshot());
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        long last = cluster.raft(leader).lastAppended();
        var unused = leader.appendAsync("uncommitted", TIMEOUT);
        awaitUntil(() -> cluster.raft(leader).lastAppended() > last);
        cluster.crashAll();
        cluster.heal();

        assertEquals(List.of("first", "uncommitted"), recover(leader.id()));
        assertEquals(List.of("first", "uncommitted"), recover(leader.id()));

        assertEquals(3, cluster.start(leader.id()).append("alone"));
        get(cluster.start("new").log().addVoter("new", TIMEOUT));
        assertEveryMemberReads(List.of("first", "uncommitted", "alone"));
    }

    @Test
    void recoveryDropsWhatFollowsAPendingStopEntry() throws Exception {
        Member leader = cluster.formAndAppend();
        RAFT raft = cluster.raft(leader);
        long last = raft.lastAppended();
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        var unused =
                leader.log().removeVoter(cluster.membersExcept(leader).get(0).id(), TIMEOUT);
        awaitUntil(() -> raft.lastAppended() > last);
        var unusedCommand = leader.appendAsync("after the stop entry", TIMEOUT);
        awaitUntil(() -> raft.lastAppended() > last + 1);
        cluster.crashAll();

        assertEquals(List.of("first"), recover(leader.id()));

        assertEquals(List.of("first"), cluster.start(leader.id()).read());
    }

    @Test
    void membersOfAnEarlierEpochCannotConnect() throws Exception {
        cluster.formAndAppend();
        cluster.crashAll();
        recover("b");
        Member recovered = cluster.start("b");

        Member old = cluster.start("c");

        awaitUntil(() -> recovered.log().rejectedMessageCount() > 0);
        assertEquals(Set.of("c"), old.log().status().connected());
        assertEquals(2, recovered.append("second"));
    }

    @Test
    void clusterCreatedFromStateReplicatesItToNewMembers() throws Exception {
        var source = new CommandRecordingReplica();
        source.apply(1, "restored".getBytes(UTF_8));
        StoppedRaftLog.create(
                cluster.directory("b"), TestCluster.NAME, "b", source.snapshot().get());

        cluster.start("b").append("second");
        get(cluster.start("c").log().addVoter("c", TIMEOUT));

        assertEveryMemberReads(List.of("restored", "second"));
    }

    @Test
    void refusesDirectoryThatIsInUseOrNotEmptyOrOfAnotherMember() throws Exception {
        Path directory = cluster.directory("a");
        assertTrue(StoppedRaftLog.exists(directory));
        assertFalse(StoppedRaftLog.exists(cluster.directory("b")));
        assertContains(
                assertThrows(IOException.class, () -> StoppedRaftLog.create(directory, TestCluster.NAME, "a", null)),
                "already contains a Raft log");
        assertContains(
                assertThrows(IOException.class, () -> StoppedRaftLog.open(directory, "other", "a")),
                "belongs to member a of cluster test");
        cluster.start("a");
        assertContains(
                assertThrows(IOException.class, () -> StoppedRaftLog.open(directory, TestCluster.NAME, "a")),
                "already in use");
    }
}
