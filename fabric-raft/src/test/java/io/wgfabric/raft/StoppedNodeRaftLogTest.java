package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static io.wgfabric.raft.RaftTestCluster.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.raft.RaftTestCluster.TestMember;
import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("integration")
class StoppedNodeRaftLogTest {
    @TempDir
    Path tempDir;

    @SuppressWarnings("NullAway.Init")
    private RaftTestCluster cluster;

    @BeforeEach
    void setUp() {
        cluster = new RaftTestCluster(tempDir);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    private StoppedNodeRaftLog openOffline(String id) throws IOException {
        return StoppedNodeRaftLog.open(tempDir.resolve(id), cluster.name(), id);
    }

    private static CommandRecordingReplica replay(StoppedNodeRaftLog log) throws IOException {
        CommandRecordingReplica recorder = new CommandRecordingReplica();
        log.replay(recorder);
        return recorder;
    }

    private TestMember startAlone(String id, long epoch) {
        TestMember node = cluster.start(id, builder -> builder.epoch(epoch));
        awaitUntil(node::isLeader);
        return node;
    }

    /** Writes a command directly to disk, as if the leader had crashed before any follower acknowledged it. */
    private void writeUncommitted(String id, String command) throws IOException {
        try (WriteAheadLog wal = WriteAheadLog.open(tempDir.resolve(id), WriteAheadLog.owner(cluster.name(), id))) {
            PersistentRaftState state = wal.persistentState();
            RaftEntry last = state.entries().get(state.entries().size() - 1);
            RaftEntry next = new RaftEntry(
                    last.index() + 1, last.term(), RaftEntry.Kind.COMMAND, last.origin(), 99, command.getBytes(UTF_8));
            wal.append(List.of(next), state.commitIndex());
        }
    }

    @Test
    void recoveryKeepsUncommittedEntries() throws Exception {
        cluster.startVoters("a", "b", "c").append("one");
        List.of("a", "b", "c").forEach(cluster::stop);
        writeUncommitted("a", "two");

        try (StoppedNodeRaftLog log = openOffline("a")) {
            assertEquals(Set.of("a", "b", "c"), log.voters());
            assertEquals(List.of("one", "two"), replay(log).commands());
            log.forceSingleVoter();
            log.forceSingleVoter();
            assertEquals(Set.of("a"), log.voters());
        }
        TestMember restarted = startAlone("a", 2);

        assertEquals("3", restarted.append("three"));
        assertEquals(List.of("one", "two", "three"), restarted.replica().commands());
        assertEquals(Set.of("a"), restarted.log().status().voters());
    }

    @Test
    void membersOfDifferentEpochsDoNotConnect() throws Exception {
        cluster.startVoters("a", "b", "c").append("one");
        List.of("a", "b", "c").forEach(cluster::stop);
        try (StoppedNodeRaftLog log = openOffline("a")) {
            log.forceSingleVoter();
        }
        TestMember a = startAlone("a", 2);
        TestMember b = cluster.start("b");
        a.append("two");
        TestMember d = cluster.start("d", builder -> builder.epoch(2));
        a.addVoter("d");
        ReplicatedLogException failure = failure(b.appendAsync("lost", Duration.ofSeconds(2)), 10);

        assertEquals(ReplicatedLogException.Outcome.NOT_APPLIED, failure.outcome());
        assertFalse(b.connected().contains("a"));
        assertFalse(a.connected().contains("b"));
        assertTrue(d.connected().contains("a"));
        assertFalse(b.replica().commands().contains("two"));
        d.barrier();
        assertEquals(List.of("one", "two"), d.replica().commands());
    }

    @Test
    void logCreatedFromSnapshotReplicatesToNewMember() throws Exception {
        CommandRecordingReplica source = new CommandRecordingReplica();
        source.apply(1, "old".getBytes(UTF_8));
        byte[] state = source.snapshot().get();
        StoppedNodeRaftLog.create(tempDir.resolve("a"), cluster.name(), "a", state);

        TestMember a = startAlone("a", 2);
        a.append("new");
        TestMember b = cluster.start("b", builder -> builder.epoch(2));
        a.addVoter("b");
        b.barrier();

        assertEquals(List.of("old", "new"), b.replica().commands());
        cluster.stop("b");
        assertThrows(
                IllegalStateException.class,
                () -> StoppedNodeRaftLog.create(tempDir.resolve("b"), cluster.name(), "b", state));
    }

    @Test
    void rejectsLogInUseOrOwnedByAnotherMember() throws Exception {
        cluster.bootstrap("a");

        assertTrue(StoppedNodeRaftLog.exists(tempDir.resolve("a")));
        assertFalse(StoppedNodeRaftLog.exists(tempDir.resolve("z")));
        assertThrows(IOException.class, () -> openOffline("a"));
        cluster.stop("a");
        assertThrows(IOException.class, () -> StoppedNodeRaftLog.open(tempDir.resolve("a"), cluster.name(), "b"));
    }
}
