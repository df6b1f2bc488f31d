package io.wgfabric.scale.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests routing between two sites under an access policy. All routers start with IP forwarding off and a strict reverse
 * path filter. Each server answers with the client address that it sees.
 *
 * <pre>
 * office (192.168.7.9) -- r1, r2 (keepalived) == r3 -- shop (192.168.8.9)
 * </pre>
 */
@Tag("routes")
final class SiteToSiteTest extends NamespaceTestBase {
    private static final String OFFICE_SUBNETS = "192.168.7.0/24,fd00:7::/64";
    private static final String SHOP_SUBNETS = "192.168.8.0/24,fd00:8::/64";
    private static final Address OFFICE = Address.parse("192.168.7.9");
    private static final Address SHOP = Address.parse("192.168.8.9");
    private static final Address OFFICE_V6 = Address.parse("fd00:7::9");
    private static final Address SHOP_V6 = Address.parse("fd00:8::9");
    private static final String CLIENTS_TO_SITES = "{from: ['*'], to: [192.168.0.0/16, 'fd00:8::/64']}";

    private final NamespaceTestHost office = addSite("office", 7);
    private final NamespaceTestHost shop = addSite("shop", 8);

    /** The active router of the office, followed by its standby. */
    private final List<NodeDriver> officeRouters =
            new ArrayList<>(List.of(addRouter("r1", office, 7, 2), addRouter("r2", office, 7, 3)));

    private final NodeDriver shopRouter = addRouter("r3", shop, 8, 1);
    private final NodeDriver client = addPeer("laptop");

    SiteToSiteTest() {
        super(1, "active router", "outage between the sites", "packets lost on recovery");
        setSitePolicy();
        advertiseAndApprove(shopRouter, SHOP_SUBNETS);
        for (NodeDriver router : officeRouters) {
            router.runCli("peer", "advertise-routes", OFFICE_SUBNETS);
            cluster.runCliJson("node", "routes", router.name(), "--approve", OFFICE_SUBNETS, "--standby");
            startKeepalived(router);
        }
        office.sh("ip route replace default via fd00:7::2");
    }

    private NamespaceTestHost addSite(String name, int subnet) {
        NamespaceTestHost host = addHost(name);
        host.sh("""
                ip link del eth0; ip link add switch address 02:00:00:00:00:09 up type bridge
                ip addr add 192.168.$1.9/24 dev switch; ip addr add fd00:$1::9/64 dev switch nodad
                ip route add default via 192.168.$1.1; ip route add default via fd00:$1::1
                """, subnet);
        startServers(host);
        return host;
    }

    private NodeDriver addRouter(String name, NamespaceTestHost site, int subnet, int number) {
        NamespaceTestHost host = addHost(name);
        String script = "ip -n $0 link add $1 up master switch type veth peer name lan netns $2";
        ExternalCommandRunner.runChecked("sh", "-c", script, site.namespace(), name, host.namespace());
        host.sh("""
                sysctl -w net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0 net.ipv4.conf.all.rp_filter=1
                ip link set lan up; ip addr add 192.168.$1.$2/24 dev lan; ip addr add fd00:$1::$2/64 dev lan nodad
                """, subnet, number);
        return cluster.addPeer(host);
    }

    private static void startServers(NamespaceTestHost host) {
        for (int port : List.of(80, 631)) {
            spawn(host, "socat", "TCP6-LISTEN:" + port + ",fork,reuseaddr", "SYSTEM:echo $SOCAT_PEERADDR; cat");
        }
    }

    private void startKeepalived(NodeDriver router) {
        router.host().sh("""
                own=$(ip -4 -o addr show lan | grep -o '192[.0-9]*/24' | cut -d / -f 1)
                sed "s/ADDRESS=.*/ADDRESS=$own/; s/ROUTERS=.*/ROUTERS=$2/" $1 >/run/keepalived.conf; rm -f /run/*.pid
                """, Path.of("../deploy/keepalived.conf").toAbsolutePath(), shopRouter.v4());
        spawn(router.host(), "keepalived", "--dont-fork", "--log-console", "--use-file=/run/keepalived.conf");
    }

    private static void spawn(NamespaceTestHost host, String... command) {
        host.spawn(Map.of(), host.logFile().resolveSibling(host + "-" + command[0] + ".log"), List.of(command));
    }

    /** Lets the office reach port 80 of the shop, and the shop port 631 of the office. */
    private void setSitePolicy(String... moreRules) {
        List<String> rules = new ArrayList<>(List.of(
                "{from: [192.168.7.0/24, 'fd00:7::/64'], to: [192.168.8.9, 'fd00:8::9'], ports: [tcp/80, icmp]}",
                "{from: [192.168.8.0/24, 'fd00:8::/64'], to: [192.168.7.9, 'fd00:7::9'], ports: [tcp/631]}",
                "{from: [192.168.7.0/24], to: [" + shopRouter.v4() + "], ports: [icmp]}"));
        rules.addAll(List.of(moreRules));
        setPolicy(rules.toArray(String[]::new));
    }

    /** Returns the source address that the server sees, or an empty string if the connection fails. */
    private static String connect(NamespaceTestHost from, Address to, int port) {
        String seen = from.run("timeout", "1", "bash", "-c", "head -1 </dev/tcp/" + to + "/" + port)
                .out()
                .strip();
        return seen.isEmpty()
                ? ""
                : Address.of(new InetSocketAddress(seen, port).getAddress()).toString();
    }

    private static void awaitSource(NamespaceTestHost from, Address to, int port, Object source) {
        await(
                from + " to reach " + to + " as " + source,
                () -> connect(from, to, port).equals(source.toString()));
    }

    private boolean explainsOpen(Object from, Object to, int port) {
        return policyAllows("/v1/policy/explain?from=%s&to=%s&port=tcp/%d".formatted(from, to, port));
    }

    private void assertSitesFollowPolicy(Address officeAddress, Address shopAddress) {
        awaitSource(office, shopAddress, 80, officeAddress);
        awaitSource(shop, officeAddress, 631, shopAddress);
        assertEquals("", connect(office, shopAddress, 631));
        assertEquals("", connect(shop, officeAddress, 80));
        for (int port : List.of(80, 631)) {
            assertEquals(port == 80, explainsOpen(officeAddress, shopAddress, port));
            assertEquals(port == 631, explainsOpen(shopAddress, officeAddress, port));
        }
    }

    /** Opens a connection to the shop that keeps sending. The result counts the lines that the server echoes. */
    private static IntSupplier startStream(NamespaceTestHost from) {
        spawn(from, "sh", "-c", "while echo; do sleep 0.1; done | socat - TCP:" + SHOP + ":80 >/run/echoes");
        IntSupplier echoes = () -> (int) from.readFile("/run/echoes").lines().count();
        await("the connection to open", () -> echoes.getAsInt() > 0);
        return echoes;
    }

    @Order(1)
    @Test
    void hostsReachEachOtherWithTheirOwnAddresses() {
        assertSitesFollowPolicy(OFFICE, SHOP);
        assertSitesFollowPolicy(OFFICE_V6, SHOP_V6);
    }

    @Order(2)
    @Test
    void addressesPolicyAndOpenConnectionSurviveFailovers() {
        IntSupplier echoes = startStream(office);
        failOver(
                "loses its LAN link",
                router -> office.sh("ip link set $1 down", router),
                router -> office.sh("ip link set $1 up", router));
        failOver("loses its uplink", NodeDriver::disconnect, NodeDriver::reconnect);
        failOver(
                "loses power",
                router -> {
                    router.host().powerOff();
                    office.sh("ip link set $1 down", router);
                    router.host().sh("ip addr flush dev lan to 192.168.7.1");
                },
                router -> {
                    office.sh("ip link set $1 up", router);
                    startKeepalived(router);
                    router.restart();
                });
        int before = echoes.getAsInt();
        await("the open connection to continue", () -> echoes.getAsInt() > before);
    }

    private void failOver(String fault, Consumer<NodeDriver> inject, Consumer<NodeDriver> repair) {
        NodeDriver failed = officeRouters.get(0);
        Duration outage = pingShopDuring(() -> {
                    inject.accept(failed);
                    assertSitesFollowPolicy(OFFICE, SHOP);
                })
                .longestOutage();
        int lost = pingShopDuring(() -> {
                    repair.accept(failed);
                    shopRouter.machine().awaitPing(failed.v4());
                    assertSitesFollowPolicy(OFFICE, SHOP);
                })
                .lost();
        Collections.reverse(officeRouters);
        assertTrue(shopRouter.allowedIps(officeRouters.get(0)).stream().anyMatch(route -> route.contains(OFFICE)));
        table.addRow(fault, outage, lost);
        checkLatency("site-to-site failover when the router " + fault, 20, outage);
    }

    private PingStats pingShopDuring(Runnable action) {
        return new ContinuousPing(office, SHOP, ContinuousPing.DEFAULT_INTERVAL).measureDuring(action);
    }

    @Order(3)
    @Test
    void sourceNatIsSwitchedPerRoute() {
        setSitePolicy(CLIENTS_TO_SITES);
        awaitSource(client.host(), SHOP, 80, "192.168.8.1");

        shopRouter.runCli("peer", "advertise-routes", SHOP_SUBNETS, "--no-snat", "192.168.8.0/24");
        awaitSource(client.host(), SHOP, 80, client.v4());
        awaitSource(client.host(), SHOP_V6, 80, "fd00:8::1");

        shopRouter.runCli("peer", "advertise-routes", SHOP_SUBNETS, "--no-snat", "all");
        awaitSource(client.host(), SHOP_V6, 80, client.v6());
    }

    @Order(4)
    @Test
    void declinedRouteLeavesTheHostItsOwnPath() {
        // The underlay has a server with the shop's address, which sees the nodes' underlay addresses.
        network.backbone().sh("ip addr add $1 dev lo", SHOP);
        startServers(network.backbone());
        Map.of(client, "all", cluster.manager(), SHOP + "/32").forEach((node, ranges) -> {
            node.runCli("peer", "decline-routes", ranges);
            awaitSource(node.host(), SHOP, 80, node.address());
            await("'policy explain' to notice", () -> !explainsOpen(node, SHOP, 80));

            node.runCli("peer", "decline-routes", "none");
            awaitSource(node.host(), SHOP, 80, node.v4());
            await("'policy explain' to notice", () -> explainsOpen(node, SHOP, 80));
        });
    }

    @Order(5)
    @Test
    void nodeWithoutRuleKeepsItsOwnPathAndLeaksNoOpenConnection() {
        startStream(client.host());
        installCleartextCounter(network.backbone(), client);

        setSitePolicy();

        List.of(client, cluster.manager()).forEach(node -> awaitSource(node.host(), SHOP, 80, node.address()));
        assertFalse(client.host().sh("ip route show table all").contains("192.168."));
        assertTrue(cluster.manager().runCli("peer", "status").contains("does not allow: "));
        assertEquals(0, network.backbone().countedPackets(CLEARTEXT_TABLE));
    }

    @Order(6)
    @Test
    void hubRelaysDeclinedRoutesAndSpokesGetOnlyUsableOnes() {
        cluster.manager().runCli("peer", "decline-routes", "all");
        cluster.runCliJson("mesh", "set", "--topology", "hub");
        assertTrue(receivesNetmapUpdate(cluster.runningNodes()));
        assertSitesFollowPolicy(OFFICE, SHOP);
        awaitSource(client.host(), SHOP, 80, client.address());

        setSitePolicy(CLIENTS_TO_SITES);
        awaitSource(client.host(), SHOP, 80, client.v4());
        cluster.runCliJson("mesh", "set", "--topology", "mesh");
    }

    @Order(7)
    @Test
    void deviceReachesTheLanOfItsGatewayAndRoutesThatTheGatewayDeclines() {
        setSitePolicy("{from: ['role:device'], to: [192.168.0.0/16]}");
        shopRouter.runCli("peer", "advertise-routes", SHOP_SUBNETS + ",hub");
        cluster.runCliJson("node", "hub", shopRouter.name());
        cluster.runCliJson(
                "device",
                "gateways",
                shopRouter.name(),
                "--host",
                shopRouter.address().toString());
        NamespaceTestHost phone = addHost("phone");
        wgQuickUp(phone, addDevice(phone, "phone.conf"));
        awaitSource(phone, SHOP, 80, addressOf(phone));

        shopRouter.runCli("peer", "decline-routes", "all");
        await("'policy explain' to notice", () -> !explainsOpen(OFFICE, SHOP, 80));
        assertEquals("", connect(office, SHOP, 80));
        assertTrue(explainsOpen(phone, OFFICE, 80));
        phone.awaitPing(OFFICE);
    }

    @Order(8)
    @Test
    void revokedRuleLeaksNeitherOpenConnectionsOfSitesNorPrivateDnsQueries() {
        shopRouter.runCli("peer", "decline-routes", "none");
        officeRouters.forEach(router -> router.host().sh("sysctl -w net.ipv4.ip_forward=1"));
        office.awaitPing(SHOP);
        network.backbone()
                .nft("table inet leaks { chain seen { type filter hook prerouting priority -400;" + " ip saddr "
                        + OFFICE + " counter; }; }");
        NodeDriver router = officeRouters.get(0);
        try (ContinuousPing flow = new ContinuousPing(office, SHOP, ContinuousPing.DEFAULT_INTERVAL)) {
            flow.awaitReplies(3);
            Path denyAll = TestFileUtils.write(network.directory().resolve("policy.yaml"), "rules: []");
            cluster.runCliJson("policy", "set", denyAll.toString());
            await("the route to be removed", () -> !routesToShop(router));
            assertTrue(receivesNetmapUpdate(officeRouters));
            assertEquals(0, network.backbone().countedPackets("leaks"));
        }

        assertFalse(routesToShop(client));
        cluster.runCliJson("dns", "upstream", "shop.example", SHOP.toString());
        await("the route to the DNS server to be added", () -> routesToShop(client));
    }

    private static boolean routesToShop(NodeDriver node) {
        return node.host().sh("ip route show table all").contains("192.168.8.0/24");
    }
}
