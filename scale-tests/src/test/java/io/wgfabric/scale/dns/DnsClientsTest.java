package io.wgfabric.scale.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies DNS for clients without an agent: containers, devices, and hosts behind a subnet router or a device.
 * Requires dig, dnsmasq, Docker and the libraries of unbound. It is unpacked per host, because it would hook into
 * resolvconf.
 */
@Tag("dns")
final class DnsClientsTest extends NamespaceTestBase {
    private static final String PUBLIC_DNS = "192.0.2.53";
    private static final String PUBLIC_ANSWER = "192.0.2.80";
    private static final String OWN_ANSWER = "192.0.2.99";
    private static final String DNSMASQ = "dnsmasq -R -h -u root -x /run/resolver.pid --address=/www.example.org/";
    private static final String DIG = "dig +short +time=2 +tries=1";
    private static final List<String> TRANSPORTS = List.of("+notcp", "+tcp");

    private final NodeDriver db = addPeer("db");
    private final NodeDriver router = addPeerWithPublicDns("router");
    private final NodeDriver gateway = addPeerWithPublicDns("gw");
    private final NamespaceTestHost lanHost = network.addBehind(router.host(), "lan", "10.3.1.2");
    private final NamespaceTestHost device = addHost("shop");
    private final NamespaceTestHost deviceLanHost = network.addBehind(device, "till", "10.7.1.2");
    private final List<Address> shared = List.of(Address.parse("10.8.0.1"), Address.parse("fd08::1"));

    /** A command that queries one DNS server. */
    private record Client(NamespaceTestHost host, String command) {
        Client(NamespaceTestHost host, Address server) {
            this(host, DIG + " @" + server);
        }

        String resolve(String query) {
            return host.sh(command + " " + query + " | grep -v '^;' || :");
        }

        void awaitAnswer(String query, Object expected) {
            await(
                    this + " to resolve " + query + " to '" + expected + "'",
                    () -> resolve(query).equals(expected.toString()));
        }
    }

    DnsClientsTest() {
        super(1);
        network.add("public", PUBLIC_DNS).sh(DNSMASQ + PUBLIC_ANSWER);
        advertiseAndApprove(router, "10.3.1.0/24");
        gateway.runCli("peer", "advertise-routes", "hub");
        cluster.runCliJson("node", "hub", "gw");
        importDevice();
        cluster.runCliJson("node", "approve", "db", "router", "shop");
        cluster.runCliJson("dns", "add", "*.apps", "CNAME", "db");
        cluster.runCliJson("dns", "add", "_sql._tcp", "SRV", "10", "5", "5432", "db");
        cluster.runCliJson("dns", "add", "info", "TXT", "owner=platform team");
    }

    /** Only an imported server gives the gateways a shared IPv6 address. */
    private void importDevice() {
        device.sh("""
                cd $1; server=$(wg genkey); client=$(wg genkey)
                cat >wg0.conf <<END
                [Interface]
                PrivateKey = $server
                Address = 10.8.0.1/24, fd08::1/64
                ListenPort = 51900
                ### Client shop
                [Peer]
                PublicKey = $(echo $client | wg pubkey)
                AllowedIPs = 10.8.0.2/32, fd08::2/128, 10.7.1.0/24
                END
                cat >shop.conf <<END
                [Interface]
                PrivateKey = $client
                Address = 10.8.0.2/24, fd08::2/64
                [Peer]
                PublicKey = $(echo $server | wg pubkey)
                AllowedIPs = 10.8.0.0/24, fd08::/64
                Endpoint = $2:51900
                END
                """, device.disk(), gateway.address());
        cluster.manager().runCli("device", "import", device.disk().resolve("wg0.conf"), "--gateway", "gw");
        wgQuickUp(device, device.disk().resolve("shop.conf"));
    }

    private NodeDriver addPeerWithPublicDns(String name) {
        NamespaceTestHost host = addHost(name);
        host.installPackage("unbound");
        host.sh("echo nameserver $1 >/etc/resolv.conf", PUBLIC_DNS);
        return cluster.addPeer(host);
    }

    private void awaitResolvesAll(Client client) {
        String names =
                " a.b.apps.fabric.internal _sql._tcp.fabric.internal SRV info.fabric.internal TXT www.example.org";
        String answers = """
                db.fabric.internal.
                %s
                10 5 5432 db.fabric.internal.
                "owner=platform team"
                %s""".formatted(db.v4(), PUBLIC_ANSWER);
        TRANSPORTS.forEach(transport -> client.awaitAnswer(transport + names, answers));
    }

    private List<Client> subnetClients() {
        return List.of(new Client(lanHost, router.v4()), new Client(deviceLanHost, shared.get(0)));
    }

    private Client container(String dockerNetwork) {
        return new Client(
                router.host(),
                "docker run --rm -v /usr:/usr:ro --network " + dockerNetwork + " --dns " + router.v4() + " tools "
                        + DIG);
    }

    @Order(1)
    @Test
    void devicesAndSubnetHostsResolveAllRecordTypes() {
        shared.forEach(address -> awaitResolvesAll(new Client(device, address)));
        subnetClients().forEach(this::awaitResolvesAll);
    }

    @Order(2)
    @Test
    void containersResolveOnDefaultAndUserDefinedBridges() {
        router.host().sh("""
                mount -t cgroup2 cgroup2 /sys/fs/cgroup
                dockerd --data-root $1/docker --exec-root /run/docker >$1/dockerd.log 2>&1 &
                until docker version; do sleep 0.2; done
                find /bin /lib* -maxdepth 0 -type l | tar -c -T - | docker import - tools
                docker network create apps
                """, router.host().disk());
        awaitResolvesAll(container("bridge"));
        awaitResolvesAll(container("apps"));
    }

    @Order(3)
    @Test
    void routerIsNotAnOpenResolver() {
        NamespaceTestHost unapproved = network.addBehind(router.host(), "guest", "10.4.1.2");
        unapproved.awaitPing(router.address());
        db.host().awaitPing(router.v4());
        for (NamespaceTestHost host : List.of(unapproved, db.host())) {
            for (Address server : List.of(router.v4(), router.address())) {
                assertEquals("", new Client(host, server).resolve("www.example.org"));
                assertEquals("", new Client(host, server).resolve("-p 51818 www.example.org"));
            }
        }
    }

    @Order(4)
    @ParameterizedTest
    @ValueSource(
            strings = {
                DNSMASQ + "$1 --local-service",
                DNSMASQ + "$1 --bind-interfaces -a $2 -a $3",
                DNSMASQ + "$1 --bind-dynamic --interface=wgf0d",
                """
        echo "server: interface: $2 interface: $3 ip-transparent: yes pidfile: /run/resolver.pid username: root
          access-control: 0.0.0.0/0 allow access-control: ::/0 allow local-data: 'www.example.org A $1'" >/run/unbound.conf
        unbound -c /run/unbound.conf
        """
            })
    void gatewaysOwnResolverAnswersWhileItListens(String start) {
        gateway.host().sh(start, OWN_ANSWER, shared.get(0), shared.get(1));
        assertDeviceGets(OWN_ANSWER);

        // Now the resolver is there before the agent and its interface.
        gateway.kill();
        gateway.host().sh("ip link del wgf0d; nft flush ruleset");
        gateway.restart();
        await("the DNS redirect", () -> gateway.host().sh("nft list tables").contains("wgfabric_dns_"));
        device.sh("wg-quick down $1", device.disk().resolve("shop.conf"));
        wgQuickUp(device, device.disk().resolve("shop.conf"));
        shared.forEach(device::awaitPing);
        assertDeviceGets(OWN_ANSWER);

        gateway.host().sh("kill $(cat /run/resolver.pid)");
        await(
                "the resolver to exit",
                () -> gateway.host().sh("ss -Hltun sport = 53").isEmpty());
        assertDeviceGets(PUBLIC_ANSWER);
        assertFalse(gateway.machine().output().contains("Cannot serve DNS"));
    }

    private void assertDeviceGets(String answer) {
        for (Address address : shared) {
            for (String transport : TRANSPORTS) {
                assertEquals(
                        answer,
                        new Client(device, address).resolve(transport + " www.example.org"),
                        address + " " + transport);
            }
        }
    }

    @Order(5)
    @Test
    void subnetHostsResolveOnlyNodesThatTheyMayReach() {
        for (String topology : List.of("mesh", "hub")) {
            cluster.runCliJson("mesh", "set", "--topology", topology);
            allowTargets("db", "m1");
            for (Client client : subnetClients()) {
                awaitResolvesAll(client);
                assertEquals(
                        "",
                        client.resolve(
                                "m1.fabric.internal -x " + cluster.manager().v4()));
            }
            allowTargets("m1", "db");
            for (Client client : subnetClients()) {
                client.awaitAnswer("m1.fabric.internal", cluster.manager().v4());
                assertEquals(
                        "",
                        client.resolve("db.fabric.internal db. a.apps.fabric.internal _sql._tcp.fabric.internal SRV"));
            }
            awaitResolvesAll(container("apps"));
        }
    }

    @Order(6)
    @Test
    void spokeFetchesLargeAnswerFromHub() {
        cluster.runCliJson("dns", "add", "keys", "TXT", "a".repeat(1_000));
        cluster.runCliJson("dns", "add", "keys", "TXT", "b".repeat(1_000));
        new Client(lanHost, router.v4()).awaitAnswer("keys.fabric.internal TXT | tr -dc ab | wc -c", 2_000);
    }

    /** Lets both subnets reach one node, and their routers another. */
    private void allowTargets(String forSubnets, String forRouters) {
        var file =
                TestFileUtils.write(network.directory().resolve("policy.yaml"), """
                rules:
                  - {from: [10.3.1.0/24], to: ["node:router"], ports: [udp/53, tcp/53]}
                  - {from: [10.3.1.0/24, 10.7.1.0/24], to: ["node:%s"]}
                  - {from: ["node:router", "node:shop"], to: ["node:%s"]}
                """.formatted(forSubnets, forRouters));
        cluster.runCliJson("policy", "set", file.toString());
        assertTrue(receivesNetmapUpdate(List.of(cluster.manager(), router, gateway)));
    }
}
