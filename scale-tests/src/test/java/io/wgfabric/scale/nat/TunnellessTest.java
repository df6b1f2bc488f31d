package io.wgfabric.scale.nat;

import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NatRouter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A manager without a tunnel neither sees nor relays its peers. Its STUN server tells one that it is behind a NAT. */
@Tag("nat")
final class TunnellessTest extends LabTest {
    TunnellessTest() {
        super(FabricCluster.of(1, 2).withRoutedNetwork().startEmpty(), "first answer after");
    }

    @Test
    void anOlderPeerBehindANatReachesOutToANewerOne() {
        FabricNode manager = fabric.createNode(Role.MGMT);
        manager.launch(null, "--no-tunnel", "--stun-port", "3478");
        await("the manager serves", () -> manager.machine().output().contains("is up."));
        NamespaceHost router = host("router");
        NatRouter.enable(router, NatRouter.Mapping.INDEPENDENT, 51_820);
        FabricNode hidden = fabric.createNode(Role.PEER, network.addBehind(router, "hidden", "10.1.1.2"));
        hidden.launch(fabric.peerToken());
        hidden.awaitReady();
        table.row(fabric.addPeer(fabric.peerToken(), List.of()).machine().awaitPing(hidden.v4()));
    }
}
