package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.LogException;
import io.wgfabric.jgroups.raft.PersistentState;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("integration")
class OfflineLogTest {
    @TempDir
    Path tempDir;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @BeforeEach
    void setUp() {
        cluster = new TestCluster(tempDir);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    private OfflineLog openOffline(String id) throws IOException {
        return OfflineLog.open(tempDir.resolve(id), cluster.name(), id);
    }

    private static RecordingReplica replay(OfflineLog log) throws IOException {
        RecordingReplica recorder = new RecordingReplica();
        log.replay(recorder);
        return recorder;
    }

    private TestCluster.TestMember startAlone(String id, long epoch) {
        TestCluster.TestMember node = cluster.start(id, builder -> builder.epoch(epoch));
        await().atMost(TestCluster.TIMEOUT).until(node::isLeader);
        return node;
    }

    /** Writes a command directly to disk, as if the leader had crashed before any follower acknowledged it. */
    private void writeUncommitted(String id, String command) throws IOException {
        try (WriteAheadLog wal = WriteAheadLog.open(tempDir.resolve(id), WriteAheadLog.owner(cluster.name(), id))) {
            PersistentState state = wal.persistentState();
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

        try (OfflineLog log = openOffline("a")) {
            assertEquals(Set.of("a", "b", "c"), log.voters());
            assertEquals(List.of("one", "two"), replay(log).commands());
            log.forceSingleVoter();
            log.forceSingleVoter();
            assertEquals(Set.of("a"), log.voters());
        }
        TestCluster.TestMember restarted = startAlone("a", 2);

        assertEquals("3", restarted.append("three"));
        assertEquals(List.of("one", "two", "three"), restarted.replica().commands());
        assertEquals(Set.of("a"), restarted.log().status().voters());
    }

    @Test
    void membersOfDifferentEpochsDoNotConnect() throws Exception {
        cluster.startVoters("a", "b", "c").append("one");
        List.of("a", "b", "c").forEach(cluster::stop);
        try (OfflineLog log = openOffline("a")) {
            log.forceSingleVoter();
        }
        TestCluster.TestMember a = startAlone("a", 2);
        TestCluster.TestMember b = cluster.start("b");
        a.append("two");
        TestCluster.TestMember d = cluster.start("d", builder -> builder.epoch(2));
        a.addVoter("d");
        LogException failure = assertThrows(LogException.class, () -> {
            try {
                b.log()
                        .append("lost".getBytes(UTF_8), Duration.ofSeconds(2))
                        .toCompletableFuture()
                        .get(10, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                throw e.getCause();
            }
        });

        assertEquals(LogException.Outcome.NOT_APPLIED, failure.outcome());
        assertFalse(b.log().status().connected().contains("a"));
        assertFalse(a.log().status().connected().contains("b"));
        assertTrue(d.log().status().connected().contains("a"));
        assertFalse(b.replica().commands().contains("two"));
        d.barrier();
        assertEquals(List.of("one", "two"), d.replica().commands());
    }

    @Test
    void logCreatedFromSnapshotReplicatesToNewMember() throws Exception {
        RecordingReplica source = new RecordingReplica();
        source.apply(1, "old".getBytes(UTF_8));
        OfflineLog.create(
                tempDir.resolve("a"), cluster.name(), "a", source.snapshot().get());

        TestCluster.TestMember a = startAlone("a", 2);
        a.append("new");
        TestCluster.TestMember b = cluster.start("b", builder -> builder.epoch(2));
        a.addVoter("b");
        b.barrier();

        assertEquals(List.of("old", "new"), b.replica().commands());
        cluster.stop("b");
        assertThrows(
                IllegalStateException.class,
                () -> OfflineLog.create(
                        tempDir.resolve("b"),
                        cluster.name(),
                        "b",
                        source.snapshot().get()));
    }

    @Test
    void rejectsLogInUseOrOwnedByAnotherMember() throws Exception {
        cluster.bootstrap("a");

        assertTrue(OfflineLog.exists(tempDir.resolve("a")));
        assertFalse(OfflineLog.exists(tempDir.resolve("z")));
        assertThrows(IOException.class, () -> openOffline("a"));
        cluster.stop("a");
        assertThrows(IOException.class, () -> OfflineLog.open(tempDir.resolve("a"), cluster.name(), "b"));
    }
}
