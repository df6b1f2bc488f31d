package io.wgfabric.scale.containers;

import io.wgfabric.scale.embedded.JGroupsExampleManagers;
import io.wgfabric.simulation.cluster.FabricCluster;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/**
 * Runs the scale test on the Javalin example, whose managers replicate with jgroups-raft. The results are written to
 * {@code target/jgroups}.
 *
 * <ul>
 *   <li>{@code -Dfabric.netns=true}: run the nodes in network namespaces instead of containers
 *   <li>{@code -Dfabric.manager.java=OPTIONS}: more JVM options for the managers, such as a coverage agent
 * </ul>
 */
@Tag("jgroups")
final class JGroupsClusterTest extends AbstractClusterScaleTest {
    JGroupsClusterTest() {
        super("jgroups", JGroupsExampleManagers.configure(hosts(), environment()));
    }

    private static Map<String, String> environment() {
        return Map.of(
                "SHOP_POOLS",
                "10.120.0.0/16,fd00:120::/64",
                "JDK_JAVA_OPTIONS",
                System.getProperty("fabric.manager.java", ""));
    }

    private static FabricCluster.Builder hosts() {
        return Boolean.getBoolean("fabric.netns")
                ? FabricCluster.of(ContainerClusterAcceptanceTest.MANAGERS, 0).withEngine(FabricCluster.Engine.NETNS)
                : ContainerClusterAcceptanceTest.clusterBuilder(0);
    }
}
