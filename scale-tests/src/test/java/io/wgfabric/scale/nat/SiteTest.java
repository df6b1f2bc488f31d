package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two routers lead to one site, and the one in use fails. */
@Tag("routing")
final class SiteTest extends LabTest {
    /** {@code -Dsite.rounds=20} runs it at full size. */
    private static final int ROUNDS = Integer.getInteger("site.rounds", 2);

    private static final String SITE = "10.3.1.0/24";
    private static final Address PRINTER = Address.parse("10.3.1.9");

    private final FabricNode client = peer("client");
    private final List<FabricNode> routers = new ArrayList<>(List.of(peer("r1"), peer("r2")));
    private final NamespaceHost lan = host("lan");

    SiteTest() {
        super(1, "the router", "rounds", "silence: median", "worst", "packets lost at its return");
        lan.sh("ip link del eth0; ip link add switch up type bridge; ip addr add $1/24 dev switch", PRINTER);
        for (FabricNode router : routers) {
            Shell.runChecked(
                    "sh",
                    "-c",
                    "ip -n $0 link add $1 up master switch type veth peer name lan netns $2",
                    lan.namespace(),
                    router.name(),
                    router.host().namespace());
            router.host().sh("ip addr add 10.3.1.$1/24 dev lan; ip link set lan up", routers.indexOf(router) + 1);
            router.runCli("peer", "offer", SITE);
            System.out.print(fabric.manager().runCli("node", "routes", router, "--approve", SITE, "--same-site"));
        }
        client.machine().awaitPing(PRINTER);
    }

    private void rounds(String fault, int seconds, Consumer<FabricNode> fail, Consumer<FabricNode> mend) {
        List<Duration> silences = new ArrayList<>();
        int lost = 0;
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode failing = routers.get(0);
            silences.add(client.startPing(PRINTER)
                    .measureDuring(() -> {
                        fail.accept(failing);
                        await("the other one carries", this::hasMoved);
                    })
                    .longestOutage());
            lost += client.startPing(PRINTER)
                    .measureDuring(() -> {
                        mend.accept(failing);
                        client.machine().awaitPing(failing.v4());
                    })
                    .lost();
            assertTrue(hasMoved(), "the site went back");
            Collections.reverse(routers);
        }
        table.row(fault, ROUNDS, Durations.median(silences), Durations.max(silences), lost);
        latencyTarget("failover when a subnet router " + fault, seconds, Durations.max(silences));
        assertEquals(0, lost);
    }

    /** Whether the packets leave by the second router; they may get there through a relay. */
    private boolean hasMoved() {
        return fabric.manager().allowedIps(routers.get(1)).contains(Prefix.parse(SITE));
    }

    @Order(1)
    @Test
    void itsCableToTheSiteIsPulled() {
        rounds(
                "loses its LAN cable",
                10,
                router -> lan.sh("ip link set $1 down", router),
                router -> lan.sh("ip link set $1 up", router));
    }

    @Order(2)
    @Test
    void itIsQuarantined() {
        rounds(
                "is quarantined",
                5,
                router -> fabric.runCliJson("node", "quarantine", router.name(), "--reason", "odd"),
                router -> fabric.runCliJson("node", "release", router.name()));
    }

    @Order(3)
    @Test
    void itDies() {
        rounds("loses its power", 15, router -> router.host().powerOff(), FabricNode::restart);
    }
}
