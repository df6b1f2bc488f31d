package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.UdpFlow;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the data plane keeps working while all managers are down. The cluster must converge afterwards.
 *
 * <ul>
 *   <li>{@code -Dfabric.outage.seconds=600}: duration of the outage; default 30. A WireGuard session lasts 180 s, so
 *       only an outage of at least 200 s shows that pairs can rekey without a manager
 * </ul>
 */
@Tag("managers")
final class ControlPlaneOutageTest {
    private static final Duration OUTAGE_DURATION = Duration.ofSeconds(Integer.getInteger("fabric.outage.seconds", 30));

    /** The interval between test datagrams. It is long enough for two CPUs to handle traffic between all nodes. */
    private static final Duration SEND_INTERVAL = Duration.ofMillis(50);

    /** The maximum wait for new WireGuard sessions. It is twice the 15 s after which WireGuard starts a handshake. */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterDriver cluster = PacketLossTestHarness.sharedCluster();

    @Test
    void trafficContinuesWhileAllManagersAreDown() {

        List<NodeDriver> managers = cluster.managers();
        NodeDriver restarted = cluster.node("p2");
        NodeDriver rebuilt = cluster.node("p3");
        // This node's grace period of 15 s is shorter than any outage.
        NodeDriver ephemeral = cluster.addPeer(cluster.createToken(NodeRole.PEER, 1, "--ephemeral", "--grace", "15s"));
        cluster.awaitMesh().requireComplete();
        int nodeCount = listNodes().size();
        try (UdpTrafficDriver traffic = UdpTrafficDriver.start(cluster, NodePair.all(cluster.nodes()), SEND_INTERVAL)) {
            traffic.awaitDelivery(direction -> true, Await.DEFAULT_TIMEOUT);
            managers.forEach(NodeDriver::kill);
            long outageStart = System.nanoTime();
            Await.sleep(Duration.ofNanos(OUTAGE_DURATION.toNanos() / 3));

            restarted.kill();
            restarted.restart();
            rebuilt.kill();
            WireGuardInterfaceInspector.kill(rebuilt);
            long interfaceKilledAt = System.nanoTime();
            rebuilt.restart();
            Duration reconnectTime = traffic.awaitDelivery(direction -> true, HANDSHAKE_TIMEOUT);
            double downtimeSeconds = (System.nanoTime() - interfaceKilledAt) / 1e9;
            Await.sleep(OUTAGE_DURATION.minusNanos(System.nanoTime() - outageStart));
            double outageSeconds = (System.nanoTime() - outageStart) / 1e9;
            Duration finalCheckTime = traffic.awaitDelivery(direction -> true, Duration.ofSeconds(5));

            cluster.restart(managers);
            Duration convergenceTime =
                    Await.until("all nodes to be online with the same netmap", () -> hasConverged(nodeCount));
            Await.sleep(Duration.ofSeconds(5));
            List<UdpFlow> directions = traffic.stop();
            List<UdpFlow> unaffected = directions.stream()
                    .filter(direction -> !direction.involves(rebuilt))
                    .toList();
            List<UdpFlow> affected =
                    directions.stream().filter(flow -> flow.involves(rebuilt)).toList();
            String recovery = String.format(
                    Locale.ROOT,
                    "all pairs recovered %.1f s after the interface was killed (%.1f s after the agent started)%n",
                    downtimeSeconds,
                    reconnectTime.toMillis() / 1e3);
            String report = summary("pairs of the node whose WireGuard was killed", affected)
                    + summary("all other pairs", unaffected)
                    + recovery
                    + "at the end of the outage, every pair carried traffic within " + Durations.format(finalCheckTime)
                    + "\nafter the managers restarted, all nodes converged within " + Durations.format(convergenceTime);
            PacketLossTestHarness.report(
                    String.format(Locale.ROOT, "all managers down for %.0f s", outageSeconds), report);
            assertEquals(
                    List.of(),
                    unaffected.stream().filter(flow -> flow.lost() > 0).toList());
            assertEquals(nodeCount, listNodes().size(), "ephemeral nodes must not expire while all managers are down");
        } finally {
            cluster.remove(ephemeral);
        }
    }

    /** Returns whether all nodes are online with the same netmap. There must be exactly {@code nodeCount}. */
    private boolean hasConverged(int nodeCount) {
        List<JsonNode> rows = listNodes();
        return rows.size() == nodeCount
                && rows.stream().allMatch(row -> row.path("status").asString("").equals("online"))
                && rows.stream()
                                .map(row -> row.path("applied").asLong(-1))
                                .distinct()
                                .count()
                        == 1;
    }

    private static String summary(String label, List<UdpFlow> directions) {
        long sent = directions.stream().mapToLong(UdpFlow::sent).sum();
        long lost = directions.stream().mapToLong(UdpFlow::lost).sum();
        double maxGapMillis = directions.stream()
                .mapToDouble(direction -> direction.receiveStats().longestGapMillis())
                .max()
                .orElse(0);
        return String.format(
                Locale.ROOT,
                "%s: %d directions, %d sent, %d lost, longest gap %.0f ms%n",
                label,
                directions.size(),
                sent,
                lost,
                maxGapMillis);
    }

    private List<JsonNode> listNodes() {
        return cluster.restClient()
                .sendWithRetry("GET", "/v1/nodes", null)
                .path("items")
                .valueStream()
                .toList();
    }
}
