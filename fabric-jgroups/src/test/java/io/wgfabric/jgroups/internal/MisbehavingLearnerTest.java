package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.AppendResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a member with a valid certificate but without a vote cannot harm the voters. */
@Tag("slow")
final class MisbehavingLearnerTest extends ClusterTestBase {
    /** Makes a new learner send a message to the only voter, and returns that voter once it has received it. */
    private Member receiveFromLearner(Message message) throws Exception {
        Member voter = cluster.start("a");
        voter.append("first");
        Member learner = cluster.start("b");
        learner.read();
        cluster.raft(learner).down(message.setDest(cluster.raft(voter).getAddress()));
        assertEquals(2, learner.append("second"));
        return voter;
    }

    @Test
    void termOfALearnerIsNotAdopted() throws Exception {
        long lastTermOfGeneration = (2L << Integer.SIZE) - 1;
        var response = new AppendEntriesResponse(lastTermOfGeneration, new AppendResult(AppendResult.Result.OK, 0));

        Member voter = receiveFromLearner(new EmptyMessage().putHeader(InterceptedCluster.RAFT_PROTOCOL_ID, response));

        assertTrue(cluster.raft(voter).currentTerm() < lastTermOfGeneration);
    }

    @Test
    void fetchOfANegativeIndexIsRejected() throws Exception {
        ByteBuffer fetch = ByteBuffer.allocate(1 + 5 * Long.BYTES).put((byte) 2);
        fetch.putLong(1).putLong(0).putLong(-1);

        Member voter = receiveFromLearner(new BytesMessage(null, fetch.array()));

        assertEquals(1, voter.log().rejectedMessageCount());
    }

    @Test
    void headerOfAnotherProtocolIsRejected() throws Exception {
        Message datagram = new BytesMessage(null, new byte[1]).putHeader((short) 99, new PingHeader());

        assertEquals(1, receiveFromLearner(datagram).log().rejectedMessageCount());
    }

    @Test
    void payloadThatClaimsToBeLongerThanItsMessageIsRejected() throws Exception {
        Message datagram = new BytesMessage(null, new byte[1]) {
            @Override
            public void writePayload(DataOutput out) throws IOException {
                out.writeInt(Integer.MAX_VALUE);
            }
        };

        assertEquals(1, receiveFromLearner(datagram).log().rejectedMessageCount());
    }

    @Test
    void memberOfAnotherRecoveryCannotReplaceTheState() throws Exception {
        StoppedRaftLog.create(cluster.directory("x"), TestCluster.NAME, "x", null);
        try (StoppedRaftLog log = StoppedRaftLog.open(cluster.directory("x"), TestCluster.NAME, "x")) {
            for (int generation = 0; generation < 20; generation++) {
                log.forceSingleVoter();
            }
        }
        Member foreign = cluster.start("x");
        foreign.append("foreign");
        get(foreign.log().snapshot());
        cluster.stop("x");
        cluster.form("a", "b").append("first");
        cluster.crashAll();

        // Without a leader, a member fetches from any other that is in a later generation.
        Member leaderless = cluster.start("a");
        cluster.start("x");
        awaitUntil(() -> leaderless.log().rejectedMessageCount() > 2);
        cluster.awaitLeader(List.of(leaderless, cluster.start("b")));

        assertEquals(List.of("first"), leaderless.read());
    }

    @Test
    void learnerThatHasStoppedRespondingIsNotPromoted() throws Exception {
        Member voter = cluster.start("a");
        voter.append("first");
        cluster.start("b").read();
        cluster.isolate("b");

        failure(voter.log().addVoter("b", SHORT_TIMEOUT));

        assertEquals(2, voter.append("second"));
        assertEquals(Set.of("a"), voter.log().status().voters());
    }
}
