package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a {@link TestCluster} without running members. */
abstract class ClusterTestBase {
    /** The timeout of a request that must not succeed. It spans several elections. */
    static final Duration SHORT_TIMEOUT = Duration.ofMillis(1500);

    TestCluster cluster;

    @BeforeEach
    final void createCluster(@TempDir Path directory) throws Exception {
        cluster = new TestCluster(directory);
    }

    @AfterEach
    final void closeCluster() {
        cluster.close();
    }

    static ReplicatedLogException failure(CompletionStage<?> request) {
        return assertInstanceOf(
                ReplicatedLogException.class,
                assertThrows(ExecutionException.class, () -> get(request)).getCause());
    }

    static void assertContains(Throwable failure, String expected) {
        assertTrue(String.valueOf(failure.getMessage()).contains(expected), failure.getMessage());
    }

    final void assertEveryMemberReads(List<String> expected) throws Exception {
        cluster.awaitLeader();
        for (Member member : cluster.members()) {
            assertEquals(expected, member.read(), "commands of member " + member.id());
        }
    }
}
