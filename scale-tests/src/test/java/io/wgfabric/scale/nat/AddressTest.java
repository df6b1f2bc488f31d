package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The machines of one manager and two peers get other addresses: the old one is gone at once, and nobody is told. */
abstract class AddressTest extends LabTest {
    /** {@code -Daddress.rounds=20} makes the table of docs/NEIGHBOURS.md. */
    private static final int ROUNDS = Integer.getInteger("address.rounds", 3);

    private static final String NAME = "managers.example";

    private final FabricNode manager = fabric.createNode(Role.MGMT);
    private final List<NamespaceHost> hosts = List.of(manager.host(), host("a"), host("b"));
    private final boolean named;
    private int moves;

    AddressTest(boolean named) {
        super(
                FabricCluster.of(1, 2).withRoutedNetwork().startEmpty(),
                "moves",
                "by name",
                "all pairs, worst",
                "manager heard, median",
                "worst");
        this.named = named;
        hosts.forEach(host -> host.setHostsEntry(NAME, manager.address()));
        manager.launch(null, "--advertise", named ? NAME : manager.address().toString());
        manager.awaitReady();
        hosts.stream().skip(1).forEach(fabric::addPeer);
        countInClear(network.backbone(), manager);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "m1"})
    void nodesAndManagerFindEachOtherAgain(String moved) {
        List<Duration> pairs = new ArrayList<>();
        List<Duration> control = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            network.changeAddress(fabric.node(moved).host(), Address.parse("203.0.113." + ++moves));
            hosts.forEach(host -> host.setHostsEntry(NAME, manager.address()));
            long start = System.nanoTime();
            pairs.add(fabric.awaitMesh().requireComplete().elapsed());
            assertTrue(hearManagers(fabric.nodes()));
            control.add(Durations.since(start));
        }
        table.row(moved, named, Durations.max(pairs), Durations.median(control), Durations.max(control));
        latencyTarget("reconnect after an address change of " + moved, 10, Durations.max(control));
        assertEquals(0, network.backbone().countedPackets(IN_CLEAR));
    }
}
