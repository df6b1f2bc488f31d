package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.lab.DemoClusterScenarios;
import io.wgfabric.simulation.ContainerPrivilege;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Tests joining, leader failover, scale-out and key rotation, in order, on one cluster of containers.
 *
 * <ul>
 *   <li>{@code -Dfabric.managers=3}: number of managers after the first scenario; default 3
 *   <li>{@code -Dfabric.peers=100}: number of peers after the third scenario; default 10
 *   <li>{@code -Dfabric.privilege=auto|privileged|net-admin}: container privileges; default net-admin
 *   <li>{@code -Dfabric.engine=required}: fail instead of skipping if no container engine is available
 * </ul>
 */
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ContainerClusterAcceptanceTest {
    static final int MANAGERS = Integer.getInteger("fabric.managers", 3);
    static final int PEERS = Integer.getInteger("fabric.peers", 10);

    private final ClusterDriver cluster = clusterBuilder(PEERS).startEmpty();
    private final DemoClusterScenarios scenarios = new DemoClusterScenarios(cluster);

    /** Returns the cluster builder that all container tests use. Skips the test if Docker is unavailable. */
    static ClusterDriver.Builder clusterBuilder(int peers) {
        FabricCluster.assumeDockerAvailable();
        return ClusterDriver.of(MANAGERS, peers)
                .withPrivilege(ContainerPrivilege.parse(System.getProperty("fabric.privilege", "net-admin")))
                .withProgressListener(System.out::println);
    }

    @AfterEach
    void assertAllChecksPassed() {
        assertEquals(List.of(), scenarios.failures());
    }

    @AfterAll
    void tearDown() {
        cluster.close();
        assertEquals(List.of(), cluster.leakedResources());
        assertTrue(
                TestFileUtils.read(cluster.logDirectory().resolve("x1.log"), 0).contains("usage limit"),
                "log of the rejected peer must be retained");
    }

    @Order(1)
    @Test
    void nodesJoinWithTokens() {
        scenarios.bootstrapAndJoin(MANAGERS, 2);
    }

    @Order(2)
    @Test
    void survivesLeaderFailure() {
        scenarios.failover();
    }

    @Order(3)
    @Test
    void scalesOutToAllPeers() {
        scenarios.scaleOut(PEERS);
    }

    @Order(4)
    @Test
    void rotatesKeysAndRevokesToken() {
        cluster.addPeer();
        scenarios.rotateKeysAndRevokeToken();
    }
}
