package io.wgfabric.jgroups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.log.LogStatus;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A founder that lost its disk, started again in the same way, takes the cluster away from nobody. */
@Tag("integration")
class FounderTest {

    @Test
    void founderWithoutItsData_findsItsClusterAndTakesPartAgain(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            cluster.grow("a", "b", "c");
            assertEquals("1", cluster.node("b").append("one"));
            cluster.stop("a");
            Cluster.Node again =
                    cluster.start("a", builder -> builder.bootstrap().directory(directory.resolve("new disk")));
            await().atMost(Cluster.LONG).until(() -> again.log().status().appliedIndex() > 0);
            assertEquals("2", cluster.node("b").append("two"));
            cluster.agree();
            cluster.stop("c");
            assertEquals("3", again.append("its vote counts again"));
        }
    }

    /** Members that were connected before the founding hear of it as well. */
    @Test
    void founderThatComesLast_isKnownToAll(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            cluster.start("b");
            cluster.start("c");
            Cluster.Node founder = cluster.first("a");
            founder.addVoter("b");
            founder.addVoter("c");
            assertEquals("1", cluster.node("b").append("one"));
            cluster.stop("a");
            cluster.start("a", builder -> builder.bootstrap().directory(directory.resolve("new disk")));
            cluster.agree();
            assertEquals("2", cluster.node("c").append("two"));
        }
    }

    @Test
    void clustersOfOneName_thatWereFoundedApart_leaveEachOtherAlone(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory);
                Cluster apart = new Cluster(directory, cluster.name())) {
            cluster.grow("a", "b");
            assertEquals("1", cluster.node("b").append("one"));
            Cluster.Node other = apart.first("z");
            assertEquals("1", other.append("another one"));
            // Now they find each other.
            List<InetSocketAddress> own = List.copyOf(apart.addresses());
            apart.addresses().addAll(cluster.addresses());
            cluster.addresses().addAll(own);
            await().during(Duration.ofSeconds(2))
                    .atMost(Cluster.LONG)
                    .until(() -> other.log().status().connected().equals(Set.of("z")) && other.leads());
            assertEquals("2", cluster.node("a").append("two"));
            assertEquals("2", other.append("another two"));
            assertEquals(
                    List.of(),
                    List.of("a", "b").stream()
                            .filter(id -> Cluster.hasRole(cluster.node(id), LogStatus.Role.HALTED))
                            .toList());
        }
    }
}
