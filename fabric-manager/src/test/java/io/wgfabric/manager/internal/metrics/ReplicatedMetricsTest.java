package io.wgfabric.manager.internal.metrics;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that every manager counts each join, key rotation and departure once, across retries and restarts. */
@Tag("slow")
class ReplicatedMetricsTest extends ClusterTestBase {
    private static final List<String> COUNTERS = List.of(
            "fabric_node_joins_total{role=\"peer\"}",
            "fabric_key_rotation_seconds_count{outcome=\"canceled\"}",
            "fabric_node_departures_total{reason=\"removed\",role=\"peer\"}");

    /** Increments each of the counters once. The removal is submitted twice, as if its response had been lost. */
    private void joinRotateAndRemove(String name, ManagerServer manager) throws IOException {
        String token = TestCluster.issueToken(manager, NodeRole.PEER, 1);
        NodeId node = TestCluster.joinAsPeer(new LocalNodeStore(root.resolve(name)), name, token)
                .node()
                .id();
        TestCluster.submit(manager, new RotateNodeKey(node));
        RequestId request = TestCluster.newRequestId();
        for (int attempt = 0; attempt < 2; attempt++) {
            manager.fabric()
                    .submit(Actor.system("test"), request, new RemoveNode(node, "test"))
                    .toCompletableFuture()
                    .join()
                    .orThrow();
        }
    }

    private double value(ManagerServer manager, String series) throws IOException {
        await().ignoreExceptions()
                .until(() -> manager.fabric().freshView().toCompletableFuture().get() != null);
        var client = ManagerApiClientFactory.forDataDirectory(
                        cluster.dataDirectory(manager.settings().name()))
                .forManagers(List.of(api(manager)));
        try (InputStream body = client.openStream("/metrics")) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(series))
                    .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private void assertCounts(int expected, ManagerServer... managers) throws IOException {
        for (ManagerServer manager : managers) {
            for (String counter : COUNTERS) {
                assertEquals(
                        expected,
                        value(manager, counter),
                        counter + " on " + manager.settings().name());
            }
        }
    }

    @Test
    void managersAgreeAndDoNotCountReplayedEntries() throws IOException {
        ManagerServer m1 = cluster.init("m1");
        ManagerServer m2 = cluster.joinManager("m2", m1);
        ManagerServer m3 = cluster.joinManager("m3", m1);
        joinRotateAndRemove("web-1", m2);
        assertCounts(1, m1, m2, m3);
        String duration = "fabric_key_rotation_seconds_sum{outcome=\"canceled\"}";
        assertEquals(value(m1, duration), value(m3, duration));

        m1.close();
        assertCounts(1, m2, m3);
        joinRotateAndRemove("web-2", m3);
        ManagerServer restarted = cluster.run("m1");
        assertCounts(0, restarted);

        joinRotateAndRemove("web-3", restarted);
        assertCounts(1, restarted);
        assertCounts(3, m2, m3);
    }
}
