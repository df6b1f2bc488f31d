package io.wgfabric.manager.internal.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ReplicatedHostSettings;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SuccessorSettingsTest {
    @Test
    void optionsAreOnlyReportedAndInvalidSettingsAreSkipped(@TempDir Path root) throws Exception {
        try (var cluster = new TestCluster(root)) {
            ManagerServer m1 = cluster.init("m1");
            ManagerEndpoints own = Objects.requireNonNull(m1.self().services());
            var chosen = Map.of("public-url", "https://evil.example", "tls-san", "$(reboot)", "no-snat", "x");
            var services = new ManagerEndpoints(
                    "127.0.0.1:1", "127.0.0.1:2", own.maxFeatureLevel(), own.encryptionKey(), new TreeMap<>(chosen));
            TestCluster.issueToken(m1, NodeRole.MGMT, 1);
            TokenId token = m1.fabric().view().tokens().iterator().next().id();
            NodeId old = NodeId.of(2);
            var keys =
                    new NodePublicKeys(PublicKey.parse("B".repeat(42) + "A="), PublicKey.parse("C".repeat(42) + "A="));
            TestCluster.submit(
                    m1,
                    new JoinNode(
                            token,
                            old,
                            NodeRole.MGMT,
                            new NodeName("m2"),
                            keys,
                            m1.self().endpoints(),
                            services));
            TestCluster.submit(m1, new RemoveNode(old, "compromised"));

            ManagerServer successor = cluster.joinManager("m2", m1);

            Node predecessor = successor
                    .fabric()
                    .view()
                    .predecessorOf(successor.self().id())
                    .orElseThrow();
            assertEquals(ReverseProxySettings.NONE, successor.settings().proxiesOrNone());
            assertEquals(
                    "--public-url https://evil.example",
                    ReplicatedHostSettings.missingOptions(predecessor, List.of(successor.self())));
        }
    }
}
