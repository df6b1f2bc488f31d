package io.wgfabric.scale.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests hosts that can reach only one of the addresses of the manager's name, and hosts with many addresses of their own.
 * Requires socat.
 */
@Tag("connections")
final class MultipleAddressesTest extends NamespaceTestBase {
    private static final String MANAGER = "manager.example";
    private static final Address MANAGER_V6 = Address.parse("2001:db8:1::1");

    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);

    MultipleAddressesTest() {
        super(ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty());
        network.addAddress(manager.host(), MANAGER_V6);
        resolveManagerTo(manager.host(), manager.address(), MANAGER_V6);
        manager.launch(null, "--advertise", MANAGER);
        manager.awaitReady();
    }

    private static void resolveManagerTo(NamespaceTestHost host, Address... addresses) {
        host.sh("printf '%s " + MANAGER + "\\n' \"$@\" >>/etc/hosts", List.of(addresses));
    }

    private NamespaceTestHost addIpv6OnlyHost(String name, String address) {
        NamespaceTestHost host = network.add(name, address);
        resolveManagerTo(host, manager.address(), MANAGER_V6);
        await("IPv6 to work on " + name, () -> host.reaches(MANAGER_V6));
        return host;
    }

    /** Puts a host's address into a /64 in which the kernel creates temporary addresses, and prefers them as the source. */
    private void enablePrivacyAddresses(NamespaceTestHost host) {
        network.backbone()
                .sh(
                        "ip route add $2 dev $(ip -o route get $1 | sed 's/.* dev //; s/ .*//')",
                        host.address(),
                        Prefix.of(host.address(), 64));
        host.sh("""
                sysctl -w net.ipv6.conf.eth0.use_tempaddr=2 net.ipv6.conf.eth0.max_addresses=0
                ip addr del $1/128 dev eth0; ip addr add $1/64 dev eth0 mngtmpaddr nodad
                """, host.address());
        await("a temporary address on " + host, () -> !temporaryAddress(host).isEmpty());
    }

    private static String temporaryAddress(NamespaceTestHost host) {
        return host.sh("ip -o addr show eth0 temporary -deprecated -tentative | sed 's/.* inet6 //; s,/.*,,'");
    }

    /** Lets the temporary address reach the end of its preferred lifetime, and returns it. */
    private static String replaceTemporaryAddress(NamespaceTestHost host) {
        String old = temporaryAddress(host);
        host.sh("ip addr change $1/64 dev eth0 valid_lft 3600 preferred_lft 1", old);
        await("a new temporary address", () -> {
            String current = temporaryAddress(host);
            return !current.isEmpty() && !current.contains(old);
        });
        return old;
    }

    private JsonNode endpoints(NodeDriver node) {
        return cluster.restClient().get("/v1/nodes/" + node).path("endpoints");
    }

    private List<String> advertised(NodeDriver node) {
        return endpoints(node)
                .path("addresses")
                .valueStream()
                .map(JsonNode::asString)
                .toList();
    }

    private static String managerConnections(NamespaceTestHost host) {
        return host.sh("ss -Htn state established dport 7443 | awk '{ print $3 }'");
    }

    private void assertReachesManagerAfterRestart(NodeDriver peer) {
        // Block the manager's overlay address, to which the agent would fall back.
        peer.host().nft("""
                table inet lab-api {
                  chain out { type filter hook output priority filter; oifname "wgf0" tcp dport 7443 drop; }
                }
                """);
        peer.kill();
        peer.relaunch();
        assertTrue(receivesNetmapUpdate(List.of(peer)));
        String report = peer.host().runProgram(List.of("doctor")).out();
        assertTrue(report.contains("m1 is reachable at " + MANAGER), report);
    }

    @Order(1)
    @Test
    void ipv6OnlyPeerJoinsDualStackManager() {
        assertReachesManagerAfterRestart(cluster.addPeer(addIpv6OnlyHost("v6", "2001:db8:2::1")));
    }

    @Order(2)
    @Test
    void skipsDeadAndForeignAddresses() {
        NamespaceTestHost foreign = network.add("foreign", "192.0.2.2");
        foreign.sh("socat -u TCP-LISTEN:7443,fork,reuseaddr OPEN:/run/received,creat,append >/dev/null 2>&1 &");
        NamespaceTestHost host = addHost("v4");
        resolveManagerTo(host, Address.parse("192.0.2.1"), foreign.address(), manager.address());
        assertEquals("192.0.2.1", host.sh("getent ahostsv4 $1 | sed 's/ .*//; q'", MANAGER));
        assertReachesManagerAfterRestart(cluster.addPeer(host));
        assertTrue(foreign.run("grep", "-q", MANAGER, "/run/received").ok(), "every handshake must name the server");
    }

    @Order(3)
    @Test
    void advertisesOnlyUsableAddressesAndKeepsConnectionsWhenATemporaryOneIsReplaced() {
        NamespaceTestHost host = addIpv6OnlyHost("laptop", "2001:db8:4::1");
        enablePrivacyAddresses(host);
        replaceTemporaryAddress(host);
        host.sh("""
                for i in $(seq 10 25); do ip addr add 2001:db8:4::$i/64 dev eth0 preferred_lft 0 nodad; done
                ip link add lan up type veth peer name other; ip link set other up
                ip addr add 192.168.4.1/24 dev lan
                ip addr add fd00:4::1/64 dev other nodad preferred_lft 0; ip addr add fd00:4::1/64 dev lan
                ip link add unplugged up type veth; ip addr add fd00:5::1/64 dev unplugged
                """);
        await(
                "a duplicate address",
                () -> !host.sh("ip addr show lan dadfailed").isEmpty());
        NodeDriver laptop = cluster.addPeer(host);
        Supplier<Set<String>> expected = () -> Set.of(temporaryAddress(host), "2001:db8:4::1", "192.168.4.1");
        assertEquals(expected.get(), Set.copyOf(advertised(laptop)));

        host.awaitPing(manager.v4());
        await("a relay session", () -> laptop.relayTransports().equals(Set.of("udp")));
        List<String> connections = managerConnections(host).lines().toList();
        ContinuousPing pings = laptop.startPing(manager.v4());
        String replaced = replaceTemporaryAddress(host);
        await("the new temporary address", () -> expected.get().equals(Set.copyOf(advertised(laptop))));
        assertTrue(receivesNetmapUpdate(List.of(laptop)));
        assertEquals(0, pings.stop().lost());
        assertTrue(managerConnections(host).lines().anyMatch(connections::contains), "the watch stream must stay open");
        assertFalse(endpoints(laptop).hasNonNull("reflexive"), "a deprecated address is no sign of a NAT");

        host.sh("ip addr del $1/64 dev eth0", replaced);
        assertTrue(receivesNetmapUpdate(List.of(laptop)));
        host.awaitPing(manager.v4());
    }

    @Order(4)
    @Test
    void ipv6OnlyManagerDetectsItsAddressAndReplicates() {
        NamespaceTestHost host = addIpv6OnlyHost("second", "2001:db8:3::1");
        enablePrivacyAddresses(host);
        NodeDriver second = cluster.createNode(NodeRole.MGMT, host);
        host.start(
                Map.of("FABRIC_TOKEN", cluster.createToken(NodeRole.MGMT, 1).text()),
                List.of("server", "join", "--name", host.name()));
        second.awaitReady();
        cluster.awaitConsistentState();
        assertTrue(cluster.runCliJson("status").toString().contains("[2001:db8:3::1]:7443"));
    }
}
