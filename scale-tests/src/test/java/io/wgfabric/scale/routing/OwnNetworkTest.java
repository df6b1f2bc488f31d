package io.wgfabric.scale.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a route to a cloud network that has peers inside it, and whose range a café uses too. The policy lets the peers
 * use only the database port. Requires socat.
 */
@Tag("routes")
final class OwnNetworkTest extends NamespaceTestBase {
    private static final String VPC = "10.0.0.0/16";
    private static final String BALANCER = "10.0.5.9";
    private static final int HTTP = 80;
    private static final int POSTGRES = 5432;

    private final NodeDriver router = cluster.addPeer(network.add("router", "10.0.0.2"));
    private final NodeDriver web = cluster.addPeer(network.add("web", "10.0.0.10"));
    private final NamespaceTestHost balancer = network.add("balancer", BALANCER);

    /** A peer outside the range, which the VPC reaches over a peering. */
    private final NodeDriver outside = addPeer("outside");

    private final NodeDriver laptop;
    private final NamespaceTestHost stranger;

    OwnNetworkTest() {
        super(1);
        NamespaceTestHost cafe = addHost("cafe");
        NatRouter.enable(cafe, NatRouter.Mapping.INDEPENDENT, 51_820);
        network.addBehind(cafe, "printer", "10.0.0.2");
        stranger = network.addBehind(cafe, "stranger", BALANCER);
        laptop = cluster.addPeer(network.addBehind(cafe, "laptop", "10.0.0.57"));
        for (NamespaceTestHost host : List.of(balancer, stranger, web.host(), outside.host())) {
            listen(host, HTTP);
            listen(host, POSTGRES);
        }
        setPolicy("{from: ['*'], to: [" + VPC + "], ports: [tcp/5432]}");
        advertiseAndApprove(router, VPC);
        for (NodeDriver node : List.of(web, outside, laptop)) {
            await(
                    node + " to install the route",
                    () -> node.host().sh("ip route show table 5181").contains(VPC));
        }
    }

    /** Starts a server that replies with its own name and the client's address. */
    private void listen(NamespaceTestHost host, int port) {
        Path log = cluster.logDirectory().resolve(host.name() + "-socat-" + port + ".log");
        var unused = host.spawn(
                Map.of(),
                log,
                List.of(
                        "socat",
                        "TCP4-LISTEN:" + port + ",fork,reuseaddr",
                        "SYSTEM:echo " + host.name() + " $SOCAT_PEERADDR"));
        await(
                "socat to listen on " + host,
                () -> !host.sh("ss -Hltn sport $1", port).isEmpty());
    }

    private static String connect(NamespaceTestHost client, Object server, int port) {
        return client.run("timeout", "2", "bash", "-c", "cat </dev/tcp/" + server + "/" + port)
                .out()
                .strip();
    }

    private static void awaitAnswer(NamespaceTestHost client, Object server, int port, String answer) {
        await(
                client + " to get '" + answer + "' from " + server,
                () -> connect(client, server, port).equals(answer));
    }

    @Order(1)
    @Test
    void connectionsFromThePhysicalNetworkAreAnsweredThere() {
        for (NodeDriver node : List.of(web, outside)) {
            awaitAnswer(balancer, node.address(), HTTP, node.name() + " " + BALANCER);
        }
    }

    @Order(1)
    @Test
    void publishedPortOfAContainerIsAnsweredThereToo() {
        listen(network.addBehind(outside.host(), "container", "172.17.0.2"), HTTP);
        outside.host()
                .nft(
                        "table ip lab-publish { chain in { type nat hook prerouting priority dstnat; tcp dport 8080 dnat to 172.17.0.2:80; }; }");
        awaitAnswer(balancer, outside.address(), 8080, "container " + BALANCER);
    }

    @Order(2)
    @Test
    void nodeInsideTheNetworkKeepsItsOrdinaryAccess() {
        awaitAnswer(web.host(), BALANCER, HTTP, "balancer 10.0.0.10");
    }

    @Order(2)
    @Test
    void laptopInTheSameRangeByAccidentUsesTheTunnel() {
        awaitAnswer(laptop.host(), BALANCER, POSTGRES, "balancer 10.0.0.2");
        assertEquals("", connect(laptop.host(), BALANCER, HTTP));
    }

    @Order(3)
    @Test
    void subnetWithoutARouterIsUnreachable() {
        change("node", "quarantine", router.name(), "--reason", "stolen");
        assertOnlyTheNodeInsideConnects();
        List.of(web, laptop).forEach(NodeDriver::kill);
        cluster.restart(List.of(web, laptop));
        assertOnlyTheNodeInsideConnects();
        removePolicy();
        assertOnlyTheNodeInsideConnects();
        change("mesh", "set", "--topology", "hub");
        assertOnlyTheNodeInsideConnects();
    }

    private void assertOnlyTheNodeInsideConnects() {
        assertEquals("", connect(outside.host(), BALANCER, POSTGRES), "the default route leads to the balancer");
        assertEquals("", connect(laptop.host(), BALANCER, POSTGRES), "the default route leads to a stranger");
        awaitAnswer(web.host(), BALANCER, HTTP, "balancer 10.0.0.10");
        awaitAnswer(balancer, outside.address(), HTTP, "outside " + BALANCER);
    }
}
