package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.raft.RaftTestCluster.TestMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JGroupsRaftApiTest {

    @Test
    void raftProtocolMethodsWorkOnFollower(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            TestMember a = cluster.bootstrap("a");
            TestMember b = cluster.start("b");
            RAFT raft = b.log().raft();
            raft.addServer("b").get(10, TimeUnit.SECONDS);
            assertEquals(List.of("a", "b"), raft.members());
            assertEquals(2, raft.majority());
            byte[] result = raft.setAsync("xcommandx".getBytes(UTF_8), 1, 7).get(10, TimeUnit.SECONDS);
            assertArrayEquals("1".getBytes(UTF_8), result);
            assertEquals(List.of("command"), b.replica().commands());
            assertEquals("FOLLOWER", raft.role());
            await().atMost(RaftTestCluster.VIEW_TIMEOUT)
                    .until(() -> a.log().raft().getAddress().equals(raft.leader()));
            assertTrue(a.log().raft().isLeader());
            assertEquals(a.log().status().term(), raft.currentTerm());
            raft.removeServer("b").get(10, TimeUnit.SECONDS);
            awaitUntil(() -> b.hasRole(RaftMemberStatus.Role.LEARNER));
            a.log().raft().snapshot();
        }
    }

    @Test
    void memberHaltsWhenVoteCannotBePersisted(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            cluster.startVoters("a", "b").append("one");
            TestMember b = cluster.node("b");
            // Make the next vote write fail by putting a directory at the path of the temporary file.
            Files.createDirectories(directory.resolve("b").resolve("vote.tmp").resolve("in-the-way"));
            cluster.stop("a");
            awaitUntil(() -> b.replica().haltCause() != null);
            assertSame(RaftMemberStatus.Role.HALTED, b.log().status().role());
        }
    }
}
