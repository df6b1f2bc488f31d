package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.InterceptedCluster.Delivery;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jgroups.protocols.raft.RaftHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests clusters in which a disk loses what was not synced, or damages what was. */
@Tag("slow")
final class DiskDamageTest extends ClusterTestBase {
    private static final short PRE_VOTE_RESPONSE = 3007;

    private Path file(Member member, String name) {
        return cluster.directory(member.id()).resolve(name);
    }

    private static void damage(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes);
    }

    private static boolean grantsPreVote(Delivery delivery) {
        RaftHeader header = delivery.message().getHeader(InterceptedCluster.ELECTION_PROTOCOL_ID);
        return header != null && header.getMagicId() == PRE_VOTE_RESPONSE;
    }

    /** Figure 8 of the Raft paper, in which the entry that commits the older ones follows a stop entry. */
    @Test
    void powerFailureWhileAGenerationStartsLosesNoAcknowledgedCommand() throws Exception {
        Member leader = cluster.formAndAppend();
        Member follower = cluster.membersExcept(leader).get(0);
        Member rival = cluster.membersExcept(leader).get(1);
        long base = cluster.raft(leader).lastAppended();

        // Only the leader stores a command and a stop entry.
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        var command = leader.appendAsync("acknowledged", TIMEOUT);
        awaitUntil(() -> cluster.raft(leader).lastAppended() == base + 1);
        var unused = leader.log().removeVoter(rival.id(), TIMEOUT);
        awaitUntil(() -> cluster.raft(leader).lastAppended() == base + 2);

        // The rival leads the next term, stores its no-op entry alone, and crashes.
        cluster.drop(delivery -> delivery.involves(leader.id())
                || !delivery.entries().isEmpty()
                || (delivery.to().equals(follower.id()) && grantsPreVote(delivery)));
        awaitUntil(() -> cluster.raft(rival).lastAppended() > base);
        cluster.crash(rival);
        long rivalTerm = cluster.raft(follower).currentTerm();

        // The first leader returns, and commits everything with the follower.
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        awaitUntil(() -> cluster.raft(leader).currentTerm() > rivalTerm
                && leader.id().equals(follower.log().status().leader()));
        Path obstacle = Files.createDirectories(file(follower, DurableLog.MEMBER_FILE + ".new/obstacle"));
        cluster.heal();
        get(command);

        // The follower loses power just before it stores the first term of the new generation.
        awaitUntil(() -> follower.replica().haltCause() != null);
        cluster.crashAll();
        Files.delete(obstacle);
        Files.delete(file(follower, DurableLog.MEMBER_FILE + ".new"));
        Files.delete(file(follower, DurableLog.COMMIT_FILE));

        Member restarted = cluster.start(follower.id());
        cluster.start(rival.id());
        awaitUntil(() -> restarted.log().status().appliedIndex() >= base + 2);
        assertEquals(List.of("first", "acknowledged"), restarted.replica().commands());
    }

    @Test
    void followerThatLostItsLastEntryReceivesItAgainFromTheSameLeader() throws Exception {
        Member leader = cluster.formAndAppend();
        Member follower = cluster.membersExcept(leader).get(0);
        leader.append("second");
        awaitUntil(() -> follower.replica().size() == 2);
        cluster.crash(follower);
        Files.delete(file(follower, DurableLog.COMMIT_FILE));
        damage(file(follower, DurableLog.LOG_FILE));

        Member restarted = cluster.start(follower.id());

        awaitUntil(() -> restarted.replica().size() == 2);
    }

    @Test
    void damagedSnapshotIsReplacedWhenAnotherMemberNeedsIt() throws Exception {
        Member founder = cluster.start("a");
        founder.append("first");
        get(founder.log().snapshot());
        damage(file(founder, SnapshotFile.NAME));

        Member joiner = cluster.start("b");

        awaitUntil(() -> joiner.replica().size() == 1);
    }
}
