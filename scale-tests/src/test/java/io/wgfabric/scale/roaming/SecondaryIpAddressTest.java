package io.wgfabric.scale.roaming;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that a node is reachable at a secondary address of its host, such as a cloud provider's floating IP. */
@Tag("connections")
final class SecondaryIpAddressTest extends NamespaceTestBase {
    private static final Address FLOATING_IP = Address.parse("203.0.113.9");

    SecondaryIpAddressTest() {
        super(1, "node at a secondary address", "result");
    }

    @Test
    void repliesFromSecondaryAddressToFirewalledPeer() {
        NamespaceTestHost serverHost = addHost("server");
        network.addAddress(serverHost, FLOATING_IP);
        NodeDriver server = cluster.createNode(NodeRole.PEER, serverHost);
        server.launch(cluster.peerToken(), "--advertise", FLOATING_IP.toString());
        server.awaitReady();
        NamespaceTestHost firewalledHost = addHost("client");
        firewalledHost.nft(
                "table inet guard { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }");
        NodeDriver client = cluster.addPeer(firewalledHost);

        table.addRow("first ping reply", client.machine().awaitPing(server.v4()));

        await("a direct path", () -> client.reaches(server.v4()) && client.isDirect(server));
    }
}
