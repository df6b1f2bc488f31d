package io.wgfabric.scale.routing;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a node on a host with a VRF, which needs a kernel that supports them. The VRF uses the same addresses as a
 * subnet route, and as the host outside the VRF.
 */
@Tag("vrf")
final class VrfTest extends NamespaceTestBase {
    private static final List<Address> SUBNET_HOSTS = List.of(Address.parse("192.168.7.9"), Address.parse("fd00:7::9"));

    /** Counts the test's packets that reach the host's neighbor in the VRF. */
    private static final String ARRIVALS = """
            table inet lab-vrf { chain in { type filter hook input priority 0; udp dport 53 counter; }; }
            """;

    private final NodeDriver router = cluster.manager();
    private final NodeDriver peer = addPeer("peer");
    private final NamespaceTestHost host = peer.host();
    private final NamespaceTestHost neighbor = addHost("neighbor");

    VrfTest() {
        super(1);
    }

    @Test
    void overlayAndVrfDoNotAffectEachOther() {
        router.host().sh("ip addr add 192.168.7.9 dev lo; ip addr add fd00:7::9 dev lo");
        advertiseAndApprove(router, "192.168.7.0/24,fd00:7::/64,0.0.0.0/0,::/0");
        SUBNET_HOSTS.forEach(host::awaitPing);

        addVrf();
        assertBothWork();

        peer.runCli("peer", "exit-node", router);
        assertBothWork();
        host.sh("ping -c 1 -W 5 127.0.0.1; ping -c 1 -W 5 ::1");
        network.backbone().awaitPing(host.address());
    }

    /** Configures a VRF as ifupdown2 does. */
    private void addVrf() {
        String link = "ip -n $0 link add lan type veth peer name lan netns $1";
        ExternalCommandRunner.runChecked("sh", "-c", link, host.namespace(), neighbor.namespace());
        neighbor.sh("""
                ip link del eth0; ip link set lan up; ip addr add 172.16.0.2/24 dev lan; ip addr add fd00:16::2/64 dev lan nodad
                for address in 192.168.7.10 192.168.7.200 fd00:7::10 fd00:7::200; do ip addr add $address dev lo; done
                """);
        neighbor.nft(ARRIVALS);
        host.sh("""
                ip addr add 192.168.7.200 dev lo; ip addr add fd00:7::200 dev lo
                for v in 4 6; do ip -$v rule add pref 32765 lookup local; ip -$v rule del pref 0; done
                ip link add red up type vrf table 10; ip link set lan master red up
                ip addr add 172.16.0.1/24 dev lan; ip addr add fd00:16::1/64 dev lan nodad
                ip route add default via 172.16.0.2 vrf red; ip -6 route add default via fd00:16::2 vrf red
                """);
    }

    private void assertBothWork() {
        router.overlayAddresses().forEach(host::awaitPing);
        SUBNET_HOSTS.forEach(host::awaitPing);
        for (String address : List.of("192.168.7.10", "192.168.7.200", "fd00:7::10", "fd00:7::200")) {
            await(
                    address + " to answer in the VRF",
                    () -> host.run("ping", "-c", "1", "-W", "2", "-I", "red", address)
                            .out()
                            .contains("bytes from"));
            long before = neighbor.countedPackets("lab-vrf");
            host.sh(
                    "echo | socat -u - UDP:$1:53,so-bindtodevice=red",
                    address.contains(":") ? "[" + address + "]" : address);
            await("a DNS query to stay in the VRF", () -> neighbor.countedPackets("lab-vrf") > before);
        }
        await(
                "the peer to be online",
                () -> cluster.restClient()
                        .get("/v1/nodes/" + peer)
                        .path("status")
                        .asString("")
                        .equals("online"));
    }
}
