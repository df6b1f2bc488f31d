package io.wgfabric.raft.partition;

import static io.wgfabric.raft.partition.NetworkPartitionResult.FOLLOWER;
import static io.wgfabric.raft.partition.NetworkPartitionResult.LEADER;
import static io.wgfabric.raft.partition.PartitionableLink.allOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that writes continue when hosts are silently cut off from the network. The outage limit is far above what an
 * idle machine needs, but below the full partition duration, which is what a dead connection that blocks a live one
 * would cost. {@link ExhaustiveNetworkPartitionTest} measures the actual outages.
 */
@Tag("partitions")
class BlackholePartitionTest {
    private static final Duration MAX_OUTAGE = Duration.ofSeconds(8);

    /** How long the partition lasts. It exceeds the outage limit by a wide margin. */
    private static final Duration PARTITION_DURATION = Duration.ofSeconds(14);

    @BeforeEach
    void requireNamespaces() {
        assertEquals(Optional.empty(), NamespaceTestNetwork.missingPrerequisite());
    }

    private static void assertPassed(NetworkPartitionResult... results) {
        assertEquals(
                List.of(), Stream.of(results).filter(result -> !result.passed()).toList());
    }

    @Test
    void isolatedMemberDoesNotBlockWritesAndRejoins(@TempDir Path directory) throws Exception {
        try (PartitionTestCluster cluster = PartitionTestCluster.open(directory, 3)) {
            NetworkPartitionResult follower = cluster.partition(allOf(FOLLOWER, 3), PARTITION_DURATION, MAX_OUTAGE);
            Duration recoveryTime = cluster.heal();
            // The remaining two members now depend on the links that were just restored.
            NetworkPartitionResult leader = cluster.partition(allOf(LEADER, 3), PARTITION_DURATION, MAX_OUTAGE);
            assertPassed(follower, leader);
            assertTrue(recoveryTime.compareTo(MAX_OUTAGE) < 0, "catching up took too long: " + recoveryTime);
        }
    }

    /** Tests that writes continue when a follower can reach only one other member, which is not the leader. */
    @Test
    void partiallyConnectedFollowerDoesNotBlockWrites(@TempDir Path directory) throws Exception {
        try (PartitionTestCluster cluster = PartitionTestCluster.open(directory, 4)) {
            assertPassed(cluster.partition(
                    List.of(new PartitionableLink(1, 2), new PartitionableLink(2, 3)), PARTITION_DURATION, MAX_OUTAGE));
        }
    }
}
