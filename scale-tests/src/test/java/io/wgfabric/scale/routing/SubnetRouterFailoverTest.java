package io.wgfabric.scale.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failover between two routers for the same subnet. */
@Tag("routes")
final class SubnetRouterFailoverTest extends NamespaceTestBase {
    /** The number of times that the failover is repeated. {@code -Dsite.rounds=20} runs the test at full scale. */
    private static final int ROUNDS = Integer.getInteger("site.rounds", 2);

    private static final String SITE_SUBNET = "10.3.1.0/24";
    private static final Address PRINTER = Address.parse("10.3.1.9");

    private final NodeDriver client = addPeer("client");
    private final List<NodeDriver> routers = new ArrayList<>(List.of(addPeer("r1"), addPeer("r2")));
    private final NamespaceTestHost lan = addHost("lan");

    SubnetRouterFailoverTest() {
        super(3, "active router", "rounds", "median outage", "max outage", "packets lost on recovery");
        lan.sh("ip link del eth0; ip link add switch up type bridge; ip addr add $1/24 dev switch", PRINTER);
        for (NodeDriver router : routers) {
            String script = "ip -n $0 link add $1 up master switch type veth peer name lan netns $2";
            String routerNamespace = router.host().namespace();
            ExternalCommandRunner.runChecked("sh", "-c", script, lan.namespace(), router.name(), routerNamespace);
            router.host().sh("ip addr add 10.3.1.$1/24 dev lan; ip link set lan up", routers.indexOf(router) + 1);
            // One of the hosts forwards already, as it would with Docker.
            router.host().sh("sysctl -w net.ipv4.ip_forward=$1", routers.indexOf(router));
            router.runCli("peer", "advertise-routes", SITE_SUBNET);
            System.out.print(cluster.manager().runCli("node", "routes", router, "--approve", SITE_SUBNET, "--standby"));
        }
        client.machine().awaitPing(PRINTER);
    }

    private void runFailoverRounds(
            String fault, int targetSeconds, Consumer<NodeDriver> injectFault, Consumer<NodeDriver> repair) {
        List<Duration> outages = new ArrayList<>();
        int lost = 0;
        for (int round = 0; round < ROUNDS; round++) {
            NodeDriver activeRouter = routers.get(0);
            outages.add(client.startPing(PRINTER)
                    .measureDuring(() -> {
                        injectFault.accept(activeRouter);
                        await("the standby router to take over", this::hasFailedOver);
                    })
                    .longestOutage());
            lost += client.startPing(PRINTER)
                    .measureDuring(() -> {
                        repair.accept(activeRouter);
                        client.machine().awaitPing(activeRouter.v4());
                    })
                    .lost();
            assertTrue(hasFailedOver(), "route must not fail back to the recovered router");
            Collections.reverse(routers);
        }
        table.addRow(fault, ROUNDS, Durations.median(outages), Durations.max(outages), lost);
        checkLatency("failover when a subnet router " + fault, targetSeconds, Durations.max(outages));
        assertEquals(0, lost);
    }

    /** Returns whether the subnet is routed through the standby router. The path may use a relay. */
    private boolean hasFailedOver() {
        return cluster.manager().allowedIps(routers.get(1)).contains(Prefix.parse(SITE_SUBNET));
    }

    @Order(1)
    @Test
    void failsOverOnLanLinkFailure() {
        runFailoverRounds(
                "loses its LAN link",
                10,
                router -> lan.sh("ip link set $1 down", router),
                router -> lan.sh("ip link set $1 up", router));
    }

    @Order(2)
    @Test
    void failsOverWhenRouterIsQuarantined() {
        runFailoverRounds(
                "is quarantined",
                5,
                router ->
                        cluster.runCliJson("node", "quarantine", "--no-wait", router.name(), "--reason", "suspicious"),
                router -> cluster.runCliJson("node", "release", router.name()));
    }

    @Order(3)
    @Test
    void failsOverWhenRouterLosesPower() {
        runFailoverRounds("loses power", 15, router -> router.host().powerOff(), NodeDriver::restart);
    }

    /** Returns the manager to which a node is connected. */
    private NodeDriver managerOf(NodeDriver node) {
        return cluster.managers().stream()
                .filter(manager -> !node.runChecked("ss", "-Htn", "state", "established", "dst", manager.apiAddress())
                        .out()
                        .isBlank())
                .findFirst()
                .orElseThrow();
    }

    /** A client gets no route from a manager that has failed, as when that manager is itself the router. */
    @Order(4)
    @Test
    void failsOverWhenTheManagerOfTheClientFailsToo() {
        NodeDriver manager = managerOf(client);
        NodeDriver activeRouter = routers.get(0);
        Duration outage = client.startPing(PRINTER)
                .measureDuring(() -> {
                    manager.disconnect();
                    activeRouter.host().powerOff();
                    client.machine().awaitPing(PRINTER);
                })
                .longestOutage();
        manager.reconnect();
        activeRouter.restart();
        Collections.reverse(routers);

        table.addRow("loses power with the client's manager", 1, outage, outage, "-");
        checkLatency("failover when a subnet router fails with a manager", 10, outage);
    }

    @Order(5)
    @Test
    void routerKeepsItsSubnetWhenItsManagerIsCutOff() {
        List<Prefix> subnet = List.of(Prefix.parse(SITE_SUBNET));
        for (NodeDriver manager : cluster.managers()) {
            var unused = cluster.awaitConsistentState();
            manager.host()
                    .sh("nft 'add table inet cut { chain in { type filter hook input priority 0; "
                            + "tcp dport 7800 drop; tcp sport 7800 drop; }; }'");
            boolean hasMoved = Await.poll(
                    Lease.SHORT.ttl().multipliedBy(2),
                    () -> cluster.managers().stream()
                            .anyMatch(other -> other.allowedIps(routers.get(1)).containsAll(subnet)));
            manager.host().sh("nft delete table inet cut");

            assertFalse(hasMoved, "the route moved while " + manager + " was cut off from the other managers");
        }
    }
}
