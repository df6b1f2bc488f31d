package io.wgfabric.scale.roaming;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a manager and two peers reconnect after one of their hosts abruptly changes its IP address. */
abstract class AbstractAddressChangeTest extends NamespaceTestBase {
    /** The number of address changes. Set {@code -Daddress.rounds=20} for a measurement. */
    private static final int ROUNDS = Integer.getInteger("address.rounds", 3);

    private static final String MANAGER_HOSTNAME = "managers.example";

    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);
    private final List<NamespaceTestHost> hosts = List.of(manager.host(), addHost("a"), addHost("b"));
    private final boolean useHostname;
    private int addressChanges;

    AbstractAddressChangeTest(boolean useHostname) {
        super(
                ClusterDriver.of(1, 2).withRoutedNetwork().startEmpty(),
                "moved node",
                "by hostname",
                "full mesh, max",
                "netmap received, median",
                "max");
        this.useHostname = useHostname;
        hosts.forEach(host -> host.setHostsEntry(MANAGER_HOSTNAME, manager.address()));
        String advertised = useHostname ? MANAGER_HOSTNAME : manager.address().toString();
        manager.launch(null, "--advertise", advertised);
        manager.awaitReady();
        hosts.stream().skip(1).forEach(cluster::addPeer);
        installCleartextCounter(network.backbone(), manager);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "m1"})
    void reconnectsAfterAddressChange(String nodeName) {
        List<Duration> dataPlaneTimes = new ArrayList<>();
        List<Duration> controlPlaneTimes = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            network.changeAddress(cluster.node(nodeName).host(), Address.parse("203.0.113." + ++addressChanges));
            hosts.forEach(host -> host.setHostsEntry(MANAGER_HOSTNAME, manager.address()));
            long start = System.nanoTime();
            dataPlaneTimes.add(cluster.awaitMesh().requireComplete().elapsed());
            assertTrue(receivesNetmapUpdate(cluster.nodes()));
            controlPlaneTimes.add(Durations.since(start));
            // If the manager moves before it knows the peer's new address, the two cannot find each other.
            await("the manager to list the address of a", () -> isAddressListed(cluster.node("a")));
        }
        table.addRow(
                nodeName,
                useHostname,
                Durations.max(dataPlaneTimes),
                Durations.median(controlPlaneTimes),
                Durations.max(controlPlaneTimes));
        checkLatency("reconnect after an address change of " + nodeName, 10, Durations.max(controlPlaneTimes));
        assertEquals(0, network.backbone().countedPackets(CLEARTEXT_TABLE));
    }

    private boolean isAddressListed(NodeDriver node) {
        return cluster.runCliJson("node", "show", node.name())
                .at("/endpoints/addresses")
                .valueStream()
                .anyMatch(address -> address.asString().equals(node.address().toString()));
    }
}
