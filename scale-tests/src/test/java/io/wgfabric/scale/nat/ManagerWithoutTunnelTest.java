package io.wgfabric.scale.nat;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests NAT traversal when the manager runs without WireGuard, so that only its relay sees the peers' endpoints. */
@Tag("nat")
final class ManagerWithoutTunnelTest extends NamespaceTestBase {
    ManagerWithoutTunnelTest() {
        super(ClusterDriver.of(1, 2).withRoutedNetwork().startEmpty(), "time to first ping reply");
    }

    @Test
    void existingPeerBehindNatConnectsToNewPeer() {
        NodeDriver manager = cluster.createNode(NodeRole.MGMT);
        manager.launch(null, "--no-tunnel");
        await("the manager to become ready", () -> manager.machine().output().contains("is up."));
        NamespaceTestHost router = addHost("router");
        NatRouter.enable(router, NatRouter.Mapping.INDEPENDENT, 51_820);
        NodeDriver natPeer = cluster.createNode(NodeRole.PEER, network.addBehind(router, "hidden", "10.1.1.2"));
        natPeer.launch(cluster.peerToken());
        natPeer.awaitReady();
        table.addRow(cluster.addPeer(cluster.peerToken(), List.of()).machine().awaitPing(natPeer.v4()));
    }
}
