package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a service whose replicas are kernel peers, from every kind of client. Requires curl, dig and socat. */
@Tag("services")
final class ServiceFailoverTest extends UserspaceTestBase {
    private static final String NAME = "orders.fabric.internal";

    private final List<NodeDriver> replicas = new ArrayList<>();
    private final NodeDriver client = addPeer("web");
    private final NodeDriver application = addUserspacePeer(addHost("application"));
    private final NodeDriver proxy = cluster.createNode(NodeRole.PEER, addHost("proxy"));

    ServiceFailoverTest() {
        proxy.launch(cluster.peerToken(), "--userspace", "--socks5", "1080", "--http-proxy", "3128");
        await("the proxies to start", () -> proxy.machine().output().contains(":3128"));
        cluster.runCliJson("service", "set", "orders", "--tag", "orders");
        var token = cluster.createToken(NodeRole.PEER, 0, "--tag", "orders");
        for (int i = 1; i <= 3; i++) {
            NodeDriver replica = cluster.addPeer(addHost("orders-" + i), token);
            replica.host().sh("""
                    printf 'HTTP/1.0 204 OK\\r\\n\\r\\n' >/run/response
                    socat TCP-LISTEN:80,fork,reuseaddr SYSTEM:'read request; cat /run/response' >/dev/null 2>&1 &
                    """);
            replica.runCli("service", "announce", "orders");
            replicas.add(replica);
        }
    }

    private static List<String> dig(NodeDriver node) {
        return node.host()
                .sh("dig +short -p 51818 @$1 $2", node.v4(), NAME)
                .lines()
                .toList();
    }

    private static Set<String> hostsFileOf(NodeDriver node) {
        return node.host()
                .sh("getent -s files ahostsv4 $1 | cut -d' ' -f1", NAME)
                .lines()
                .collect(Collectors.toSet());
    }

    private static Set<String> addresses(List<NodeDriver> nodes) {
        return nodes.stream().map(node -> node.v4().toString()).collect(Collectors.toSet());
    }

    private boolean resolvesTo(List<NodeDriver> nodes) {
        return addresses(nodes).equals(Set.copyOf(dig(client)))
                && addresses(nodes).equals(hostsFileOf(client));
    }

    @Order(1)
    @Test
    void answersSpreadClientsAndChangeBeforeACommandReturns() {
        Set<String> first = new HashSet<>();
        await("each replica to come first", () -> first.add(dig(client).get(0)) && first.equals(addresses(replicas)));

        replicas.get(0).runCli("service", "withdraw", "orders");
        assertTrue(resolvesTo(replicas.subList(1, 3)));
        replicas.get(0).runCli("service", "announce", "orders");
        assertTrue(resolvesTo(replicas));
    }

    @Order(2)
    @Test
    void killedReplicaLeavesDnsAndReturnsWithItsAgent() {
        replicas.get(0).kill();
        Duration elapsed = Await.until(
                "DNS to omit the replica", Duration.ofSeconds(20), () -> resolvesTo(replicas.subList(1, 3)));
        table.addRow("DNS and /etc/hosts after kill -9", elapsed.toMillis() + " ms");
        replicas.get(0).restart();
        await("the replica to return", () -> resolvesTo(replicas));
    }

    @Order(3)
    @Test
    void clientsSkipDeadReplicasThatNoManagerRemoves() {
        List<NodeDriver> dead = replicas.subList(0, 2);
        cluster.manager().kill();
        dead.forEach(NodeDriver::disconnect);

        assertFailsOver("FabricPeer", () -> assertEquals("ok", request(application, "service", "orders", 80)));
        for (String url : List.of("socks5h://127.0.0.1:1080", "http://127.0.0.1:3128")) {
            assertFailsOver(url, () -> proxy.runChecked("curl", "-fsS", "--noproxy", "", "-x", url, "http://orders/"));
        }
        assertTrue(resolvesTo(replicas));

        dead.forEach(NodeDriver::reconnect);
        cluster.restart(cluster.managers());
    }

    private void assertFailsOver(String kind, Runnable connect) {
        long slowestMillis = 0;
        for (int i = 0; i < 8; i++) {
            long start = System.nanoTime();
            connect.run();
            slowestMillis = Math.max(slowestMillis, Durations.since(start).toMillis());
        }
        table.addRow(kind + " with two of three replicas dead", "at most " + slowestMillis + " ms");
        assertTrue(slowestMillis < 3_000, kind + " took " + slowestMillis + " ms");
    }

    @Order(4)
    @Test
    void spokeLearnsOfTheOtherReplicasFromItsHub() {
        change("mesh", "set", "--topology", "hub");
        for (NodeDriver spoke : List.of(client, replicas.get(2))) {
            await(
                    spoke + " to resolve all replicas",
                    () -> Set.copyOf(dig(spoke)).equals(addresses(replicas)));
            assertEquals(Set.of(), hostsFileOf(spoke));
        }
        awaitResult("ok", application, "service", "orders", 80);
    }

    @Order(5)
    @Test
    void deviceResolvesOnlyTheReplicasThatItMayReach() {
        NamespaceTestHost phone = addHost("phone");
        wgQuickUp(phone, addDevice(phone, "phone.conf"));
        setPolicy("{from: ['node:phone'], to: ['" + replicas.get(2).v4() + "/32']}");
        String dig = "dig +short +time=1 @$(awk '/^nameserver/ { print $2; exit }' /run/resolv.conf) $1 || :";
        await(
                "the device to resolve one replica",
                () -> phone.sh(dig, NAME).equals(replicas.get(2).v4().toString()));
    }
}
