package io.wgfabric.manager.internal.flows;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.client.internal.RestFabric;
import io.wgfabric.client.internal.rest.HttpTransport;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.wire.FlowReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The flow history on three real managers. */
@Tag("slow")
class FlowHistoryFailoverTest {
    @Test
    void survivesTheLossOfAManagerAndReachesNewAndReturningOnes(@TempDir Path root) throws IOException {
        try (var cluster = new TestCluster(root)) {
            ManagerServer first = cluster.init("m1");
            TestPeer peer = cluster.joinPeer("web", first);
            TestCluster.submit(first, new SetMeshSettings(MeshSettings.DEFAULT.withFlowLogs(true)));
            report(peer, first, 1);
            ManagerServer second = cluster.joinManager("m2", first);
            ManagerServer third = cluster.joinManager("m3", first);
            await().until(() -> connections(cluster, third) == 1);

            report(peer, third, 10);
            third.close();
            assertEquals(11, Math.max(connections(cluster, first), connections(cluster, second)));
            report(peer, second, 10);
            report(peer, second, 100);

            for (ManagerServer server : List.of(first, second, cluster.run("m3"))) {
                await().untilAsserted(() -> assertEquals(111, connections(cluster, server)));
            }
        }
    }

    /** Reports with the same number of connections have the same ID. */
    private static void report(TestPeer peer, ManagerServer server, int connections) throws IOException {
        FabricStateView view = server.fabric().view();
        var entry = new FlowReport.Entry(
                host(view, "web"), host(view, "m1"), PortRange.Protocol.TCP, 22, true, connections);
        var report = new FlowReport(
                new RequestId("report-" + connections), 0, 0, view.stateVersion(), List.of(entry), List.of(), 0);
        try (ControlPlaneClient client = NodeClientFactory.of(peer.store(), List.of(api(server)))) {
            TestPeer.withRetry(client.forManagers(api(server)), "POST", FlowReport.PATH, report, String.class);
        }
    }

    private static FlowReport.Host host(FabricStateView view, String name) {
        return new FlowReport.Host(
                view.node(new NodeName(name)).orElseThrow().addresses().get(0), null, null);
    }

    private static long connections(TestCluster cluster, ManagerServer server) throws IOException {
        FlowQuery query = FlowQuery.ALL
                .withFrom("web")
                .withPort("tcp/22")
                .withSince(Instant.EPOCH)
                .withAllowed(true);
        try (ControlPlaneClient client = cluster.operatorClient("m1")) {
            return RestFabric.forApplication(new HttpTransport(() -> client.forManagers(api(server))))
                    .flows()
                    .query(query)
                    .records()
                    .stream()
                    .mapToLong(FlowRecord::connections)
                    .sum();
        }
    }

    private static String api(ManagerServer server) {
        return server.settings().apiAddress().toString();
    }
}
