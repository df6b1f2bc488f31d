package io.wgfabric.raft.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.raft.LoopbackRaftClusterConfig;
import io.wgfabric.raft.RaftMemberProcess;
import io.wgfabric.raft.RaftReplicatedLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests failure handling with complete Raft members on loopback addresses. Covers the layers above the Raft core:
 * threads, command forwarding and halting.
 */
class RaftNodeFailureScenariosTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int COMMANDS = 300;

    private final LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("live");

    private RaftReplicatedLog startMember(String id, Path directory, CommandRecordingReplica replica) {
        RaftReplicatedLog log = members.newLog(id, directory);
        log.start(replica);
        return log;
    }

    private static void awaitLeader(RaftReplicatedLog log, String leader) {
        await().atMost(TIMEOUT).until(() -> leader.equals(log.status().leader()));
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    @Tag("host")
    void leaderWithFullDiskHaltsAndRecoversConsistently(@TempDir Path directory) throws Exception {
        CommandRecordingReplica replicaOfB = new CommandRecordingReplica();
        try (DiskFullTestMount disk = DiskFullTestMount.mount(directory.resolve("a"));
                RaftReplicatedLog b = startMember("b", directory, replicaOfB);
                RaftReplicatedLog c = startMember("c", directory, new CommandRecordingReplica())) {
            CommandRecordingReplica replicaOfA = new CommandRecordingReplica();
            try (RaftReplicatedLog a = startMember("a", directory, replicaOfA)) {
                awaitLeader(b, "a");
                awaitLeader(c, "a");
                get(a.addVoter("b", TIMEOUT));
                get(a.addVoter("c", TIMEOUT));
                get(a.append("one".getBytes(UTF_8), TIMEOUT));
                disk.fill();
                ExecutionException failure = assertThrows(
                        ExecutionException.class,
                        () -> get(a.append(new byte[3 * DiskFullTestMount.PAGE_BYTES], TIMEOUT)));
                ReplicatedLogException cause = assertInstanceOf(ReplicatedLogException.class, failure.getCause());
                assertSame(Outcome.UNKNOWN, cause.outcome());
                await().atMost(TIMEOUT).until(() -> replicaOfA.haltCause() != null);
                assertSame(RaftMemberStatus.Role.HALTED, a.status().role());
                get(b.append("two".getBytes(UTF_8), TIMEOUT));
            }
            disk.free();
            CommandRecordingReplica restartedReplica = new CommandRecordingReplica();
            try (RaftReplicatedLog a = startMember("a", directory, restartedReplica)) {
                get(a.barrier(TIMEOUT));
                get(b.barrier(TIMEOUT));
                assertEquals(replicaOfB.commands(), restartedReplica.commands());
            }
        }
    }

    @Test
    void forwardedCommandsCompleteAtMostOnceAfterLeaderCrash(@TempDir Path directory) throws Exception {
        CommandRecordingReplica replicaOfB = new CommandRecordingReplica();
        CommandRecordingReplica replicaOfC = new CommandRecordingReplica();
        try (RaftMemberProcess a = members.startProcess("a", directory);
                RaftReplicatedLog b = startMember("b", directory, replicaOfB);
                RaftReplicatedLog c = startMember("c", directory, replicaOfC)) {
            awaitLeader(b, "a");
            awaitLeader(c, "a");
            get(c.addVoter("b", TIMEOUT));
            get(c.addVoter("c", TIMEOUT));
            List<CompletableFuture<byte[]>> futures = new ArrayList<>();
            for (int i = 0; i < COMMANDS; i++) {
                futures.add(
                        c.append(Integer.toString(i).getBytes(UTF_8), TIMEOUT).toCompletableFuture());
                if (i == COMMANDS / 2) {
                    a.kill();
                }
            }
            List<String> acknowledged = new ArrayList<>();
            for (int i = 0; i < COMMANDS; i++) {
                if (hasSucceeded(futures.get(i))) {
                    acknowledged.add(Integer.toString(i));
                }
            }
            get(b.barrier(TIMEOUT));
            get(c.barrier(TIMEOUT));
            List<String> applied = replicaOfC.commands();
            assertEquals(replicaOfB.commands(), applied);
            assertTrue(applied.containsAll(acknowledged));
            assertTrue(acknowledged.size() > COMMANDS / 2, "too few commands acknowledged: " + acknowledged.size());
            for (String command : applied) {
                assertEquals(1, Collections.frequency(applied, command), command);
            }
        }
    }

    private static boolean hasSucceeded(CompletableFuture<byte[]> future) throws Exception {
        try {
            get(future);
            return true;
        } catch (ExecutionException failure) {
            assertInstanceOf(ReplicatedLogException.class, failure.getCause());
            return false;
        }
    }
}
