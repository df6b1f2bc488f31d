package io.wgfabric.scale.policy;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A dual-stack network with every kind of host that the packet filter distinguishes.
 *
 * <pre>
 * gateway (hub, device gateway, subnet router, exit node) -- office (approved), neighbor (public LAN), internet
 * router  (subnet router, uses the exit node)             -- site (approved), guest (private LAN)
 * peer    (uses the exit node)                            -- stranger (private LAN)
 * phone   (device, full tunnel)
 * </pre>
 *
 * <p>The user alice owns the peer, and bob owns the router. Both start in the group staff.
 */
abstract class MultiSiteTestBase extends NamespaceTestBase {
    static final String OFFICE_SUBNETS = "10.3.1.0/24,2001:db8:31::/64";
    static final String SITE_SUBNETS = "10.3.2.0/24,fd00:32::/64";

    /** A host with one of its address pairs. {@code node} is the host of the node that it is, or is attached to. */
    record Party(NamespaceTestHost host, NamespaceTestHost node, Address v4, Address v6) implements DualStackHost {
        static Party of(NodeDriver node) {
            return new Party(node.host(), node.host(), node.v4(), node.v6());
        }

        /** Returns the node's own addresses in the LAN of this host. */
        Party lanRouter() {
            return new Party(node, node, v4.previous(), v6.previous());
        }
    }

    final FlowDriver flows = new FlowDriver();
    final Party office = addLan(addHost("gateway"), "office", "lan0", "10.3.1.2", "2001:db8:31::2");
    final Party neighbor = addLan(office.node(), "neighbor", "lan1", "203.0.113.2", "2001:db8:41::2");
    final Party site = addLan(addHost("router"), "site", "lan0", "10.3.2.2", "fd00:32::2");
    final Party guest = addLan(site.node(), "guest", "lan1", "192.168.2.2", "fd00:42::2");
    final Party stranger = addLan(addHost("peer"), "stranger", "lan0", "192.168.3.2", "fd00:43::2");
    final Party internet = addInternet();
    final Party gateway;
    final Party router;
    final Party peer;
    final Party phone;

    /** @param forwarding the names of the hosts that have IP forwarding enabled before their agent starts */
    MultiSiteTestBase(Set<String> forwarding, String... headings) {
        super(1, headings);
        gateway = join(office.node(), forwarding, cluster.peerToken());
        router = join(site.node(), forwarding, tokenOf("bob"));
        peer = join(stranger.node(), forwarding, tokenOf("alice"));
        node(gateway).runCli("peer", "advertise-routes", "hub,0.0.0.0/0,::/0," + OFFICE_SUBNETS);
        approveRoutes(node(gateway), "0.0.0.0/0,::/0," + OFFICE_SUBNETS);
        advertiseAndApprove(node(router), SITE_SUBNETS);
        cluster.runCliJson("node", "hub", "gateway");
        cluster.runCliJson("device", "gateways", "gateway");
        NamespaceTestHost device = addHost("phone");
        wgQuickUp(device, addDevice(device, "phone.conf", "--use-exit-node", "--tag", "phone"));
        String v6 =
                cluster.restClient().get("/v1/nodes/phone").at("/addresses/1").asString();
        phone = new Party(device, device, addressOf(device), Address.parse(v6));
        List.of(router, peer).forEach(user -> node(user).runCli("peer", "exit-node", "gateway"));
        awaitConnectivity();
    }

    final void awaitConnectivity() {
        for (Party client : List.of(phone, peer, router)) {
            await(
                    client.host() + " to reach all networks",
                    () -> client.host().reaches(peer.v6(), site.v6(), office.v6(), internet.v6(), phone.v4()));
        }
    }

    final NodeDriver node(Party party) {
        return cluster.node(party.node().name());
    }

    private JoinToken tokenOf(String owner) {
        return JoinToken.of(cluster.restClient()
                .sendWithRetry(
                        "POST", "/v1/tokens", Map.of("role", "peer", "owner", owner, "groups", List.of("staff"))));
    }

    private Party join(NamespaceTestHost host, Set<String> forwarding, JoinToken token) {
        setForwarding(host, forwarding.contains(host.name()));
        // UDP flows stay silent while a policy propagates.
        host.sh("sysctl -w net.netfilter.nf_conntrack_udp_timeout=120");
        NodeDriver node = cluster.addPeer(host, token);
        cluster.runCliJson("node", "tag", host.name(), "+" + host.name());
        return Party.of(node);
    }

    private static void setForwarding(NamespaceTestHost host, boolean enabled) {
        host.sh("sysctl -w net.ipv4.ip_forward=$1 net.ipv6.conf.all.forwarding=$1", enabled ? 1 : 0);
    }

    final Party addLan(NamespaceTestHost node, String name, String link, String v4, String v6) {
        Party lan = new Party(network.addBehind(node, name, v4), node, Address.parse(v4), Address.parse(v6));
        Party own = lan.lanRouter();
        node.sh("""
                old=$(ip route show $1 | cut -d ' ' -f 3)
                ip link set $old down; ip addr flush dev $old; ip link set $old name $2 up
                ip addr add $3/24 dev $2; ip addr add $4/64 dev $2 nodad
                """, v4, link, own.v4(), own.v6());
        lan.host().sh("""
                ip addr add $1/64 dev eth0 nodad
                ip route replace default via $2 dev eth0 onlink; ip route replace default via $3
                """, v6, own.v4(), own.v6());
        lan.host().awaitPing(own.v6());
        return lan;
    }

    /** Adds public addresses to which only the gateway has a route. */
    private Party addInternet() {
        Party uplink = addLan(office.node(), "internet", "wan0", "100.100.0.2", "fd00:100::2");
        Party server =
                new Party(uplink.host(), uplink.node(), Address.parse("192.0.2.77"), Address.parse("2001:db8:77::2"));
        uplink.addRoutedAddresses(server.v4(), server.v6(), server.node());
        return server;
    }

    /** Starts a container as Docker does: on its own subnet, with IP forwarding and masquerading. */
    final Party startContainer(Party on) {
        Party container = addLan(on.node(), on.node().name() + "-container", "docker0", "172.17.0.2", "fd00:17::2");
        setForwarding(on.node(), true);
        on.node().nft("""
                table inet engine {
                  chain nat {
                    type nat hook postrouting priority 100; oifname docker0 accept
                    ip saddr 172.17.0.0/24 masquerade; ip6 saddr fd00:17::/64 masquerade
                  }
                }
                """);
        return container;
    }

    /** Prepares a flow to each port in both address families. */
    final List<Flow> open(Party from, Party to, String... ports) {
        return Stream.of(ports)
                .flatMap(port -> Stream.of(
                        flows.open(from.host(), from.v4(), to.host(), to.v4(), port),
                        flows.open(from.host(), from.v6(), to.host(), to.v6(), port)))
                .toList();
    }
}
