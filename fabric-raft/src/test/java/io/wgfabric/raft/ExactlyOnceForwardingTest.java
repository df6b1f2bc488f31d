package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.TIMEOUT;
import static io.wgfabric.raft.RaftTestCluster.failure;
import static io.wgfabric.raft.RaftTestCluster.get;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.replica.FabricStateReplica;
import io.wgfabric.core.state.InternalCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that forwarded commands are applied exactly once when the leader is killed while they are in flight. */
@Tag("integration")
class ExactlyOnceForwardingTest {
    private static final int COMMANDS = 400;
    private static final Actor SYSTEM = Actor.system("test");

    @Test
    void retryAfterLeaderCrashReturnsOriginalOutcome(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("once");
        try (RaftMemberProcess a = members.startProcess("a", directory);
                FabricStateReplica b = FabricStateReplica.open(members.newLog("b", directory), InstantSource.system());
                FabricStateReplica c =
                        FabricStateReplica.open(members.newLog("c", directory), InstantSource.system())) {
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> "a".equals(b.log().status().leader()));
            get(b.log().addVoter("b", TIMEOUT));
            get(b.log().addVoter("c", TIMEOUT));
            get(b.submit(SYSTEM, new RequestId("bootstrap"), bootstrap()));
            List<CompletableFuture<CommandOutcome>> firstAttempts = new ArrayList<>();
            for (int i = 0; i < COMMANDS; i++) {
                firstAttempts.add(createToken(b, i));
                if (i == COMMANDS / 2) {
                    firstAttempts.get(0).get(15, TimeUnit.SECONDS);
                    a.kill();
                }
            }
            int completed = 0;
            for (int i = 0; i < COMMANDS; i++) {
                CommandOutcome original = outcome(firstAttempts.get(i));
                CommandOutcome retried = createToken(c, i).get(15, TimeUnit.SECONDS);
                assertInstanceOf(CommandOutcome.Accepted.class, retried, "command " + i);
                if (original != null) {
                    completed++;
                    assertEquals(original, retried, "command " + i);
                }
            }
            System.out.println(
                    "figure: leader killed: " + completed + " of " + COMMANDS + " commands completed without a retry");
            assertTrue(completed > 0);
            get(b.freshView());
            assertEquals(COMMANDS, b.view().tokens().size());
            var creations =
                    b.view().audit().stream().filter(entry -> entry.action().equals("create-token"));
            assertEquals(COMMANDS, creations.count());
            get(c.freshView());
            assertEquals(b.view().digest(), c.view().digest());
        }
    }

    /** Waits for a request's result. Returns null if the outcome is unknown, and fails on any other error. */
    private static @Nullable CommandOutcome outcome(CompletableFuture<CommandOutcome> future) throws Exception {
        try {
            return future.get(15, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            ReplicatedLogException failure = assertInstanceOf(ReplicatedLogException.class, e.getCause());
            assertSame(ReplicatedLogException.Outcome.UNKNOWN, failure.outcome(), failure.toString());
            return null;
        }
    }

    private static CompletableFuture<CommandOutcome> createToken(FabricStateReplica fabric, int index) {
        Command command = new InternalCommand.CreateToken(
                TokenId.of(index), NodeRole.PEER, null, Duration.ofHours(1), 1, new TreeSet<>(), null, false);
        return fabric.submit(SYSTEM, new RequestId("create-" + index), command).toCompletableFuture();
    }

    private static Command bootstrap() {
        return new InternalCommand.BootstrapCluster(
                ClusterId.of(1),
                List.of(Prefix.parse("10.0.0.0/16")),
                Bytes.of(new byte[] {1}),
                new TreeMap<>(),
                new TreeMap<>(),
                new Operator(OperatorId.of(1), "admin", Operator.AccessLevel.ADMIN, Bytes.of(new byte[32])));
    }
}
