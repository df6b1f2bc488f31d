package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.containers.ContainerPrivilege;
import io.wgfabric.simulation.lab.LabScenarios;
import io.wgfabric.simulation.machine.TestFiles;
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
 * The four scenarios of the problem statement that must pass, told of one fabric one after another.
 *
 * <ul>
 *   <li>{@code -Dfabric.managers=3}: how many there are at the end of the first scenario; 3 if not given
 *   <li>{@code -Dfabric.peers=100}: how many there are at the end of the third; 10 if not given
 *   <li>{@code -Dfabric.privilege=auto|privileged|net-admin}: the rights of the containers; net-admin if not given
 *   <li>{@code -Dfabric.engine=required}: without a container engine they fail instead of being skipped
 * </ul>
 */
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class MustPassTest {
    static final int MANAGERS = Integer.getInteger("fabric.managers", 3);
    static final int PEERS = Integer.getInteger("fabric.peers", 10);

    private final FabricCluster fabric = plan(PEERS).startEmpty();
    private final LabScenarios story = new LabScenarios(fabric);

    /** Returns the settings of all suites in containers; skips the suite where there can be none. */
    static FabricCluster.Builder plan(int peers) {
        FabricCluster.assumeDockerAvailable();
        return FabricCluster.of(MANAGERS, peers)
                .withPrivilege(ContainerPrivilege.parse(System.getProperty("fabric.privilege", "net-admin")))
                .withProgressListener(System.out::println);
    }

    @AfterEach
    void allChecksHavePassed() {
        assertEquals(List.of(), story.failures());
    }

    @AfterAll
    void remove() {
        fabric.close();
        assertEquals(List.of(), fabric.leakedResources());
        assertTrue(
                TestFiles.read(fabric.logDirectory().resolve("p3.log"), 0).contains("has no uses left"),
                "a refused peer's log stays");
    }

    @Order(1)
    @Test
    void tokenedJoins() {
        story.bootstrapAndJoin(MANAGERS, 2);
    }

    @Order(2)
    @Test
    void failover() {
        story.failover();
    }

    @Order(3)
    @Test
    void scaleOut() {
        story.scaleOut(PEERS);
    }

    @Order(4)
    @Test
    void rotationAndRevoke() {
        fabric.addPeer();
        story.rotateKeysAndRevokeToken();
    }
}
