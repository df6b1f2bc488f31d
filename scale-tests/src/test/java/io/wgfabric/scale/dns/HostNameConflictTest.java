package io.wgfabric.scale.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Verifies that overlay names leave a host's other names alone, in a cluster whose manager advertises its node name. */
@Tag("dns")
final class HostNameConflictTest extends NamespaceTestBase {
    private static final String DNS_SERVER = "192.0.2.53";

    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);
    private final NamespaceTestHost dnsServer = network.add("dns", DNS_SERVER);
    private final NodeDriver peer;

    HostNameConflictTest() {
        super(ClusterDriver.of(1, 2).withRoutedNetwork().startEmpty());
        dnsServer.sh(
                "echo $1 m1 >/run/names; dnsmasq -R -h -H /run/names -u root -x /run/dnsmasq.pid --address=/#/",
                manager.address());
        useDnsServer(manager.host());
        manager.launch(null, "--advertise", "m1");
        manager.awaitReady();
        peer = cluster.addPeer(useDnsServer(addHost("a")));
    }

    private static NamespaceTestHost useDnsServer(NamespaceTestHost host) {
        host.sh(
                "grep -q \"/$2/resolv.conf \" /proc/self/mountinfo && echo nameserver $1 >/etc/resolv.conf",
                DNS_SERVER,
                host.namespace());
        return host;
    }

    private static Set<Address> resolve(NodeDriver node, String name) {
        return node.host()
                .sh("(getent ahosts $1; getent hosts $1 || :) | cut -d' ' -f1", name)
                .lines()
                .map(Address::parse)
                .collect(Collectors.toSet());
    }

    private static void awaitAddresses(NodeDriver node, String name, Address... expected) {
        await(
                name + " to resolve to " + List.of(expected) + " on " + node,
                () -> resolve(node, name).equals(Set.of(expected)));
    }

    @Order(1)
    @Test
    void nodeDoesNotAddAddressesToHostsFileEntry() {
        Address own = Address.parse("127.0.0.5");
        manager.host().sh("echo $1 postgres >>/etc/hosts", own);
        NodeDriver node = cluster.addPeer(useDnsServer(addHost("postgres")));
        awaitAddresses(peer, "postgres", node.v4(), node.v6());
        awaitAddresses(manager, "postgres.fabric.internal", node.v4(), node.v6());
        assertEquals(Set.of(own), resolve(manager, "postgres"));

        cluster.runCliJson("node", "quarantine", "postgres", "--reason", "test");
        awaitAddresses(peer, "postgres.fabric.internal");
        node.kill();
    }

    @Order(2)
    @Test
    void withdrawsShortNameThatAppearsInDns() {
        awaitAddresses(manager, "a", peer.v4(), peer.v6());
        dnsServer.sh("echo 192.0.2.80 a >>/run/names; kill -HUP $(cat /run/dnsmasq.pid)");
        awaitAddresses(manager, "a", Address.parse("192.0.2.80"));
    }

    @Order(3)
    @Test
    void addsNoShortNameWhileSearchDomainIsUnanswered() {
        peer.host().sh("echo search lan.example >>/etc/resolv.conf");
        cluster.runCliJson("dns", "add", "old", "A", "192.0.2.81");
        awaitAddresses(peer, "old", Address.parse("192.0.2.81"));
        dnsServer.nft("table inet outage { chain in { type filter hook input priority 0; udp dport 53 reject; }; }");
        try {
            cluster.runCliJson("dns", "add", "new", "A", "192.0.2.82");
            await("the failed lookup", () -> peer.tailOutput(20).toString().contains("Not publishing new short names"));
            awaitAddresses(peer, "new.fabric.internal", Address.parse("192.0.2.82"));
            assertEquals(Set.of(), resolve(peer, "new"));
            assertEquals(Set.of(Address.parse("192.0.2.81")), resolve(peer, "old"));
        } finally {
            dnsServer.nft("delete table inet outage");
        }
        awaitAddresses(peer, "new", Address.parse("192.0.2.82"));
    }

    @Order(4)
    @Test
    void publishesIpv6AddressOnlyWhileBothHostsHaveIpv6() {
        String sysctl = "sysctl -w net.ipv6.conf.default.disable_ipv6=$1 net.ipv6.conf.all.disable_ipv6=$1";
        peer.host().sh(sysctl, 1);
        awaitAddresses(manager, "a.fabric.internal", peer.v4());
        awaitAddresses(peer, "m1.fabric.internal", manager.v4());
        assertEquals("", peer.host().sh("dig +short -p 51818 @$1 AAAA m1.fabric.internal", peer.v4()));
        await("IPv4 to work", () -> manager.reaches(peer.v4()));

        peer.host().sh(sysctl, 0);
        awaitAddresses(manager, "a.fabric.internal", peer.v4(), peer.v6());
        await("IPv6 to work", () -> manager.reaches(peer.v6()));
    }

    @Order(5)
    @Test
    void doctorReportsManagerAddressInOverlay() {
        peer.host().setHostsEntry("m1", manager.v4());
        String report = peer.machine().runProgram(List.of("doctor")).out();
        peer.host().setHostsEntry("m1", manager.address());
        assertTrue(report.contains("m1 resolves to the overlay address"), report);
    }

    @Order(6)
    @Test
    void rejectsOverlayAddressAsEndpoint() {
        assertFails("inside the overlay", () -> manager.runCli("device", "gateways", "m1", "--host", manager.v4()));
        NodeDriver node = cluster.createNode(NodeRole.PEER, useDnsServer(addHost("b")));
        node.launch(cluster.peerToken(), "--advertise", peer.v4().toString());
        assertFails("is an overlay address", node::awaitReady);
    }

    @Order(7)
    @Test
    void managerKeepsItsUnderlayEndpointAfterRestart() {
        manager.kill();
        // A stale entry in the hosts file maps the short name to the manager's overlay address.
        manager.host().sh("sed 's/ m1.fabric.internal$/& m1/' /etc/hosts >/run/hosts; cat /run/hosts >/etc/hosts");
        manager.restart();
        NodeDriver late = cluster.addPeer(useDnsServer(addHost("late")));
        assertTrue(late.host().sh("wg show wgf0 endpoints").contains(manager.address() + ":"));
        assertEquals(Set.of(manager.address()), resolve(manager, "m1"));
        assertEquals(Set.of(manager.address()), resolve(late, "m1"));
    }

    private static void assertFails(String expected, Executable action) {
        String message =
                String.valueOf(assertThrows(RuntimeException.class, action).getMessage());
        assertTrue(message.contains(expected), message);
    }
}
