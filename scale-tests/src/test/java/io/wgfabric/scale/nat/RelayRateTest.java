package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.bench.Iperf;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code fabric mesh set --relay-rate} with real traffic. Requires iperf3. */
@Tag("relays")
final class RelayRateTest extends NamespaceTestBase {
    private final NodeDriver server = cluster.addPeer(addHostBehindNat("server", NatRouter.Mapping.INDEPENDENT));
    private final NodeDriver relayed = cluster.addPeer(withoutUdp(addHost("relayed")));

    RelayRateTest() {
        super(1, "limit", "received Mbit/s");
    }

    @Order(1)
    @Test
    void limitsRelayedTraffic() {
        relayed.host().awaitPing(server.v4());
        server.host().spawn(Map.of(), server.host().disk().resolve("iperf.log"), List.of("iperf3", "-s"));
        cluster.runCliJson("mesh", "set", "--relay-rate", "5mbit");
        await(
                "iperf3 to listen",
                () -> server.runChecked("ss", "-Htln", "sport", "5201").out().contains("5201"));

        double mbps = Iperf.measureBitsPerSecond(relayed.host(), server.v4(), 10) / 1e6;

        table.addRow("5mbit", mbps);
        assertTrue(mbps > 0 && mbps < 5.5, mbps + " Mbit/s");
    }

    @Order(2)
    @Test
    void relayThatIsOffForwardsNothingButStillOpensNats() {
        cluster.runCliJson("mesh", "set", "--relay-rate", "off");
        assertFalse(relayed.reaches(server.v4()));

        NodeDriver client = cluster.addPeer(addHostBehindNat("client", NatRouter.Mapping.INDEPENDENT));
        client.host().awaitPing(server.v4());

        cluster.runCliJson("mesh", "set", "--relay-rate", "1gbit");
        relayed.host().awaitPing(server.v4());
    }
}
