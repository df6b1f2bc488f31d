package io.wgfabric.scale.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests hosts that can reach only one of the addresses of the manager's name. Requires socat. */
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
    void ipv6OnlyManagerDetectsItsAddressAndReplicates() {
        NamespaceTestHost host = addIpv6OnlyHost("second", "2001:db8:3::1");
        NodeDriver second = cluster.createNode(NodeRole.MGMT, host);
        host.start(
                Map.of("FABRIC_TOKEN", cluster.createToken(NodeRole.MGMT, 1).text()),
                List.of("server", "join", "--name", host.name()));
        second.awaitReady();
        cluster.awaitConsistentState();
        assertTrue(cluster.runCliJson("status").toString().contains("[2001:db8:3::1]:7443"));
    }
}
