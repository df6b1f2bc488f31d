package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.netns.NamespaceHost;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node is reached at the second address of its machine, as at the floating address of a cloud. */
@Tag("roaming")
final class SecondAddressTest extends LabTest {
    private static final Address FLOATING = Address.parse("203.0.113.9");

    SecondAddressTest() {
        super(1, "a node at its second address", "measured");
    }

    @Test
    void itAnswersFromThereToAPeerBehindAFirewall() {
        NamespaceHost twice = host("server");
        network.addAddress(twice, FLOATING);
        FabricNode server = fabric.createNode(Role.PEER, twice);
        server.launch(fabric.peerToken(), "--advertise", FLOATING.toString());
        server.awaitReady();
        NamespaceHost guarded = host("client");
        guarded.nft(
                "table inet guard { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }");
        FabricNode client = fabric.addPeer(guarded);

        table.row("the first answer", client.machine().awaitPing(server.v4()));

        assertTrue(client.isDirect(server), "they talk through a manager");
    }
}
