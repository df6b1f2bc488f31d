package io.wgfabric.scale.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that DNS follows the exit node with each kind of system resolver. The peers' DNS server and the exit node's give
 * different answers. The prerequisites are those of {@link DnsResolutionTest}.
 */
@Tag("dns")
final class ExitNodeDnsTest extends NamespaceTestBase {
    private static final String MANAGER = "manager.example";
    private static final String LOCAL_ANSWER = "192.0.2.80";
    private static final String EXIT_ANSWER = "192.0.2.81";
    private static final Address LOCAL_DNS_V6 = Address.parse("2001:db8:53::1");

    private final NamespaceTestHost localDns = network.add("local", "192.0.2.53");
    private final Map<String, NodeDriver> peers = new TreeMap<>();
    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);
    private final NodeDriver exitNode;
    private final NodeDriver plain;
    private int queryCount;
    private boolean deselected;

    ExitNodeDnsTest() {
        super(ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty());
        manager.host().setHostsEntry(MANAGER, manager.address());
        manager.launch(null, "--advertise", MANAGER);
        manager.awaitReady();
        network.addAddress(localDns, LOCAL_DNS_V6);
        startDnsmasq(localDns, LOCAL_ANSWER);
        NamespaceTestHost exitHost = addHost("x");
        startDnsmasq(exitHost, EXIT_ANSWER);
        exitHost.sh("echo nameserver 127.0.0.1 >/etc/resolv.conf");
        exitNode = cluster.addPeer(exitHost);
        advertiseAndApprove(exitNode, "0.0.0.0/0,::/0");
        HostResolvers.SETUP.forEach((resolver, script) -> {
            NamespaceTestHost host = addHost("h" + peers.size());
            host.installPackage(resolver);
            host.sh(script, localDns.address());
            await(resolver + " to resolve a name", () -> lookUp(host, "public").equals(LOCAL_ANSWER));
            peers.put(resolver, cluster.addPeer(host));
        });
        plain = Objects.requireNonNull(peers.get("libc-bin"));
        network.addAddress(plain.host(), Address.parse("2001:db8:1::1"));
        // A server on an attached subnet bypasses the exit node's routes.
        plain.host().sh("ip route add $1 via 169.254.1.1 dev eth0 onlink", localDns.address());
    }

    private void startDnsmasq(NamespaceTestHost host, String answer) {
        host.sh(
                "dnsmasq -R -h -u root -x /run/dnsmasq.pid -q -8 /run/queries --local=/#/ --address=/test/$1 --host-record=$2,$3",
                answer,
                MANAGER,
                manager.address());
    }

    /** Resolves a new name, which no cache has. Returns an empty string on failure. */
    private String lookUp(NamespaceTestHost host, String label) {
        return host.sh("RES_OPTIONS='timeout:3 attempts:1' getent ahostsv4 $1 | sed 's/ .*//; q'", newName(label));
    }

    private String newName(String label) {
        return label + ++queryCount + ".test.";
    }

    private String dig(NodeDriver node, String options) {
        return node.host().sh("dig +short +time=2 +tries=1 $1 $2 | grep -v '^;' || :", options, newName("private"));
    }

    private void awaitAnswer(NodeDriver peer, String label, String answer) {
        await(
                peer + " to get the answer " + answer,
                () -> lookUp(peer.host(), label).equals(answer));
    }

    @AfterEach
    void assertNoLeaks() {
        if (deselected) {
            // A resolver may still be retrying a blocked query, which now reaches the local server as it should.
            return;
        }
        String queries = localDns.readFile("/run/queries");
        assertTrue(queries.contains("public"), "the server must log queries");
        assertEquals(
                List.of(),
                queries.lines().filter(line -> line.contains("private")).toList());
    }

    @Order(1)
    @Test
    void exitNodeResolvesAllQueries() {
        peers.values().forEach(peer -> peer.runCli("peer", "exit-node", "x"));
        peers.values().forEach(peer -> awaitAnswer(peer, "private", EXIT_ANSWER));
        for (Address server : List.of(localDns.address(), LOCAL_DNS_V6)) {
            assertEquals(EXIT_ANSWER, dig(plain, "@" + server));
            assertEquals(EXIT_ANSWER, dig(plain, "+tcp @" + server));
        }
    }

    /** NetworkManager binds dnsmasq's queries to an interface, and those to a link-local server always are. */
    @Order(2)
    @Test
    void resolverUsesAgentIfItsQueriesCannotBeRedirected() {
        for (String resolver : List.of("systemd-resolved", "network-manager")) {
            NodeDriver peer = Objects.requireNonNull(peers.get(resolver));
            peer.host()
                    .nft(
                            "table inet lab-block { chain out { type filter hook output priority -200; ip daddr %s reject; }; }"
                                    .formatted(localDns.address()));
            awaitAnswer(peer, "private", EXIT_ANSWER);
            peer.host().nft("delete table inet lab-block");
        }
    }

    @Order(3)
    @Test
    void exitNodeResolvesOnlyForNodesThatMayUseIt() {
        cluster.runCliJson("node", "tag", plain.name(), "+guest");
        peers.values().stream()
                .filter(peer -> peer != plain)
                .forEach(peer -> cluster.runCliJson("node", "tag", peer.name(), "+staff"));
        setPolicy("{from: ['tag:staff'], to: [internet]}, {from: ['tag:guest'], to: ['*']}");
        awaitAnswer(plain, "private", "");
        assertEquals("", dig(plain, "-p 51818 +tcp @" + exitNode.v4()));
        peers.values().stream()
                .filter(peer -> peer != plain)
                .forEach(peer -> awaitAnswer(peer, "private", EXIT_ANSWER));
        setPolicy("{from: ['*'], to: [internet], ports: [tcp/443]}");
        awaitAnswer(plain, "private", EXIT_ANSWER);
        assertEquals(EXIT_ANSWER, dig(plain, "+tcp"));
    }

    @Order(4)
    @Test
    void onlyManagerNameResolvesWhileExitNodeIsDown() {
        exitNode.host().powerOff();
        for (NodeDriver peer : peers.values()) {
            assertEquals("", lookUp(peer.host(), "private"));
            peer.host().sh("resolvectl flush-caches || :");
            await(
                    peer + " to resolve the manager",
                    () -> peer.host()
                            .run("getent", "ahostsv4", "Manager.Example")
                            .out()
                            .startsWith(manager.address() + " "));
        }
        assertFalse(plain.host()
                .run("getent", "ahostsv4", "manager.example-private.test")
                .ok());
    }

    @Order(5)
    @Test
    void blocksQueriesWhileExitNodeIsUnapproved() {
        approveRoutes(exitNode, "none");
        assertTrue(receivesNetmapUpdate(List.copyOf(peers.values())));
        peers.values().forEach(peer -> assertEquals("", lookUp(peer.host(), "private")));
    }

    @Order(6)
    @Test
    void deselectingRestoresLocalServerEvenWithoutAgent() {
        plain.kill();
        assertNoLeaks();
        deselected = true;
        peers.values().forEach(peer -> peer.runCli("peer", "exit-node", "off"));
        peers.values().forEach(peer -> awaitAnswer(peer, "public", LOCAL_ANSWER));
    }
}
