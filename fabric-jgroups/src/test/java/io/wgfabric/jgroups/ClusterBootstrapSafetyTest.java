package io.wgfabric.jgroups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.log.RaftMemberStatus;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that restarting the bootstrap member with an empty disk does not split the cluster. */
@Tag("integration")
class ClusterBootstrapSafetyTest {

    @Test
    void bootstrapMemberWithLostDiskRejoinsExistingCluster(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            cluster.startVoters("a", "b", "c");
            assertEquals("1", cluster.node("b").append("one"));
            cluster.stop("a");
            RaftTestCluster.TestMember restarted =
                    cluster.start("a", builder -> builder.bootstrap().directory(directory.resolve("new disk")));
            await().atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> restarted.log().status().appliedIndex() > 0);
            assertEquals("2", cluster.node("b").append("two"));
            cluster.awaitConvergence();
            cluster.stop("c");
            assertEquals("3", restarted.append("committed with the restored vote"));
        }
    }

    /** Verifies that members that connect before the cluster is bootstrapped still learn its random ID. */
    @Test
    void membersStartedBeforeBootstrapLearnBootstrapId(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            cluster.start("b");
            cluster.start("c");
            RaftTestCluster.TestMember bootstrapMember = cluster.bootstrap("a");
            bootstrapMember.addVoter("b");
            bootstrapMember.addVoter("c");
            assertEquals("1", cluster.node("b").append("one"));
            cluster.stop("a");
            cluster.start("a", builder -> builder.bootstrap().directory(directory.resolve("new disk")));
            cluster.awaitConvergence();
            assertEquals("2", cluster.node("c").append("two"));
        }
    }

    @Test
    void separatelyBootstrappedClustersWithSameNameStayIsolated(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory);
                RaftTestCluster otherCluster = new RaftTestCluster(directory, cluster.name())) {
            cluster.startVoters("a", "b");
            assertEquals("1", cluster.node("b").append("one"));
            RaftTestCluster.TestMember other = otherCluster.bootstrap("z");
            assertEquals("1", other.append("other cluster 1"));
            // Let the two clusters discover each other.
            List<InetSocketAddress> otherAddresses = List.copyOf(otherCluster.addresses());
            otherCluster.addresses().addAll(cluster.addresses());
            cluster.addresses().addAll(otherAddresses);
            await().during(Duration.ofSeconds(2))
                    .atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> other.log().status().connected().equals(Set.of("z")) && other.isLeader());
            assertEquals("2", cluster.node("a").append("two"));
            assertEquals("2", other.append("other cluster 2"));
            assertEquals(
                    List.of(),
                    List.of("a", "b").stream()
                            .filter(id -> RaftTestCluster.hasRole(cluster.node(id), RaftMemberStatus.Role.HALTED))
                            .toList());
        }
    }
}
