package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.FabricCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The test of docs/tutorials/testcontainers.md. EmbeddingGuideTest checks that the two are the same. */
@Tag("containers")
class ManagerOutageTest {
    @Test
    void tunnelsSurviveTheLossOfTheLeader() {
        FabricCluster.assumeDockerAvailable();
        var builder = FabricCluster.of(Integer.getInteger("managers", 1), Integer.getInteger("peers", 2));
        try (var cluster = builder.withProgressListener(System.out::println).start()) {
            assertTrue(cluster.awaitMesh().isComplete());
            cluster.leader().kill();
            assertTrue(cluster.awaitMesh().isComplete());
        }
    }
}
