package io.wgfabric.raft.partition;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the cluster recovers from every network partition that leaves a majority connected. Also prints the
 * longest write outage for each. Needs root.
 *
 * <p>{@code -Dbench.members} sets the size of the cluster, and {@code -Dbench.seconds} the length of each partition.
 */
@Tag("benchmark")
final class ExhaustiveNetworkPartitionTest {
    private static final int MEMBERS = Integer.getInteger("bench.members", 3);
    private static final Duration PARTITION_DURATION = Duration.ofSeconds(Integer.getInteger("bench.seconds", 12));
    private static final Duration FOLLOWER_TARGET = Duration.ofSeconds(1);
    private static final Duration LEADER_TARGET = Duration.ofSeconds(3);

    @BeforeAll
    static void printHeader() {
        System.out.println(NetworkPartitionResult.HEADER);
    }

    @Test
    void clusterRecoversFromEveryPartition(@TempDir Path directory) throws Exception {
        try (PartitionTestCluster cluster = PartitionTestCluster.open(directory, MEMBERS)) {
            for (List<PartitionableLink> pattern : PartitionableLink.partitionPatterns(MEMBERS)) {
                cluster.partition(pattern, PARTITION_DURATION, LEADER_TARGET);
                cluster.heal();
                cluster.awaitSteadyState();
            }
        }
    }

    /**
     * Tests that two members can form a quorum after reconnecting to each other. Cuts and restores their link, then
     * isolates the remaining member, {@code third}.
     */
    @ParameterizedTest
    @ValueSource(ints = {NetworkPartitionResult.LEADER, 3})
    void restoredLinkSustainsQuorum(int third, @TempDir Path directory) throws Exception {
        List<PartitionableLink> link = PartitionableLink.partitionPatterns(3).stream()
                .filter(cut ->
                        cut.size() == 1 && !PartitionableLink.allOf(third, 3).containsAll(cut))
                .findFirst()
                .orElseThrow();
        try (PartitionTestCluster cluster = PartitionTestCluster.open(directory, 3)) {
            cluster.partition(link, PARTITION_DURATION, FOLLOWER_TARGET);
            System.out.printf(
                    "all members caught up after %d ms%n", cluster.heal().toMillis());
            cluster.partition(PartitionableLink.allOf(third, 3), PARTITION_DURATION, LEADER_TARGET);
        }
    }
}
