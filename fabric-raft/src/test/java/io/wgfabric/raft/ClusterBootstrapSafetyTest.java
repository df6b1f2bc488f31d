package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.awaitStable;
import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.raft.RaftTestCluster.TestMember;
import java.net.InetSocketAddress;
import java.nio.file.Path;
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
            TestMember restarted =
                    cluster.start("a", builder -> builder.bootstrap().directory(directory.resolve("new disk")));
            awaitUntil(() -> restarted.log().status().appliedIndex() > 0);
            assertEquals("2", cluster.node("b").append("two"));
            cluster.awaitConvergence();
            cluster.stop("c");
            assertEquals("3", restarted.append("committed with the restored vote"));
        }
    }

    @Test
    void membersStartedBeforeBootstrapLearnBootstrapId(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            cluster.start("b");
            cluster.start("c");
            TestMember bootstrapMember = cluster.bootstrap("a");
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
            TestMember other = otherCluster.bootstrap("z");
            assertEquals("1", other.append("other cluster 1"));
            // Let the two clusters discover each other.
            List<InetSocketAddress> otherAddresses = List.copyOf(otherCluster.addresses());
            otherCluster.addresses().addAll(cluster.addresses());
            cluster.addresses().addAll(otherAddresses);
            awaitStable(() -> other.connected().equals(Set.of("z")) && other.isLeader());
            assertEquals("2", cluster.node("a").append("two"));
            assertEquals("2", other.append("other cluster 2"));
            assertFalse(cluster.node("a").hasRole(RaftMemberStatus.Role.HALTED));
            assertFalse(cluster.node("b").hasRole(RaftMemberStatus.Role.HALTED));
        }
    }
}
