package io.wgfabric.scale.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/**
 * A wg-quick server with a LAN and two full-tunnel clients. The first client is the router of a site, and the second is
 * behind a NAT. The server's host is also a peer of the cluster.
 */
abstract class MigrationTestBase extends NamespaceTestBase {
    static final String NO_REPLY = "no reply";
    static final String MASQUERADE =
            "for t in iptables ip6tables; do $t -t nat -A POSTROUTING -o eth0 -j MASQUERADE; done;";
    private static final Path SAMPLES = Path.of("../fabric-cli/src/test/resources/io/wgfabric/cli/migration");
    private static final Address INTERNET_V6 = Address.parse("2001:db8:f::80");

    final NamespaceTestHost server = addHost("vpn");
    final NamespaceTestHost first = network.add("first", "10.77.1.3");
    final NamespaceTestHost second = addHostBehindNat("second", NatRouter.Mapping.INDEPENDENT);
    final NamespaceTestHost site = network.addBehind(first, "site", "192.168.7.2");
    final NamespaceTestHost lan = network.addBehind(server, "lan", "192.168.1.2");
    final NamespaceTestHost internet = network.add("internet", "192.0.2.80");
    final Path file = server.disk().resolve("wg0.conf");
    final NodeDriver gateway;

    /** The tunnel addresses of the server and of each client that has one, as WireGuard reports them. */
    final Map<NamespaceTestHost, List<Address>> addresses = new LinkedHashMap<>();

    MigrationTestBase(String... headings) {
        super(1, headings);
        network.addAddress(server, Address.parse("2001:db8:f::1"));
        network.addAddress(internet, INTERNET_V6);
        server.setHostsEntry("branch.example.org", first.address());
        internet.sh("dnsmasq -R -h -u root -x /run/dnsmasq.pid --address=/www.example.org/192.0.2.80");
        for (NamespaceTestHost host : List.of(server, first, second, site, lan, internet)) {
            host.sh("umask 077; wg genkey >/run/key");
            host.spawnPiped(
                    List.of("socat", "TCP6-LISTEN:8080,fork,reuseaddr,backlog=64", "SYSTEM:printenv SOCAT_PEERADDR"));
        }
        // The node joins while the default port is in use.
        writeServerFile("peer-with-two");
        wgQuickUp(server, file);
        gateway = cluster.addPeer(server);
        server.sh("wg-quick down $1", file);
    }

    final void writeServerFile(String sample) {
        TestFileUtils.write(
                file,
                TestFileUtils.read(SAMPLES.resolve(sample + ".conf"), 0)
                        .replace("PRIVATE_KEY", server.sh("cat /run/key"))
                        .replace("PRESHARED_KEY", server.sh("wg genpsk"))
                        .replace("FIRST_KEY", publicKey(first))
                        .replace("SECOND_KEY", publicKey(second)));
    }

    private static String publicKey(NamespaceTestHost host) {
        return host.sh("wg pubkey </run/key");
    }

    /** Starts a server and its clients. The script configures what the file does not. */
    final void startServer(String sample, String script) {
        writeServerFile(sample);
        server.sh("sysctl -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1");
        wgQuickUp(server, file);
        server.sh(script);
        startClients("");
    }

    /** @param prefix runs a command where the server's interface is */
    final void startClients(String prefix) {
        addresses.clear();
        addresses.put(
                server, parseAddresses(server.sh(prefix + "ip -o address show wg0 scope global"), "([0-9a-f.:]+)/"));
        List<String> dump = server.sh(prefix + "wg show wg0 dump").lines().toList();
        for (NamespaceTestHost client : List.of(first, second)) {
            String key = publicKey(client);
            dump.stream()
                    .map(line -> line.split("\t", -1))
                    .filter(row -> row[0].equals(key) && !row[3].equals("(none)"))
                    .forEach(row -> startClient(client, row, dump.get(0).split("\t", -1)[2]));
        }
    }

    /** @param row the client's line in {@code wg show dump} */
    private void startClient(NamespaceTestHost client, String[] row, String port) {
        addresses.put(client, parseAddresses(row[3], "([0-9a-f.:]+)/(32|128)"));
        boolean passive = !row[2].equals("(none)");
        wgQuickUp(
                client,
                TestFileUtils.write(
                        client.disk().resolve("home.conf"),
                        String.join(
                                "\n",
                                "[Interface]",
                                "PrivateKey = " + client.sh("cat /run/key"),
                                "ListenPort = 51900",
                                "Address = "
                                        + addressesOf(client).stream()
                                                .map(Address::toString)
                                                .collect(Collectors.joining(",")),
                                "[Peer]",
                                "PublicKey = " + publicKey(server),
                                "AllowedIPs = 0.0.0.0/0, ::/0",
                                row[1].equals("(none)") ? "" : "PresharedKey = " + row[1],
                                passive ? "" : "Endpoint = " + server.address() + ":" + port,
                                "")));
        client.awaitPing(addressesOf(server).get(0));
    }

    private static List<Address> parseAddresses(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> Address.parse(match.group(1)))
                .sorted()
                .toList();
    }

    final List<Address> addressesOf(NamespaceTestHost host) {
        return addresses.getOrDefault(host, List.of());
    }

    final List<NamespaceTestHost> clients() {
        return Stream.of(first, second).filter(addresses::containsKey).toList();
    }

    private record Probe(NamespaceTestHost from, String name, List<String> command) {
        static Probe connect(NamespaceTestHost from, Address to) {
            return new Probe(
                    from,
                    to.toString(),
                    List.of("socat", "-u", "-T3", "TCP:" + new Endpoint(to, 8080) + ",connect-timeout=1.5", "-"));
        }

        static Probe resolve(NamespaceTestHost from, Address resolver) {
            return new Probe(
                    from,
                    "DNS at " + resolver,
                    List.of("dig", "+short", "+time=2", "+tries=1", "@" + resolver, "www.example.org"));
        }
    }

    /** Returns the result of each probe. That of a connection is the source address that its target sees. */
    final Map<String, String> probe() {
        List<Probe> probes = new ArrayList<>();
        boolean ownResolver = server.run("test", "-e", "/run/dnsmasq.pid").ok();
        for (NamespaceTestHost client : clients()) {
            Stream.of(
                            addressesOf(server),
                            addressesOf(client.equals(first) ? second : first),
                            List.of(server.address(), lan.address(), site.address(), internet.address(), INTERNET_V6))
                    .flatMap(List::stream)
                    .forEach(target -> probes.add(Probe.connect(client, target)));
            probes.add(Probe.resolve(client, ownResolver ? addressesOf(server).get(0) : internet.address()));
            addressesOf(client).forEach(address -> probes.add(Probe.connect(server, address)));
            probes.add(Probe.connect(lan, addressesOf(client).get(0)));
        }
        probes.addAll(List.of(
                Probe.connect(lan, site.address()),
                Probe.connect(site, lan.address()),
                Probe.connect(server, site.address())));
        Map<String, String> results = new TreeMap<>();
        ParallelTaskRunner.map(probes, probes.size(), probe -> probe.from().run(probe.command()))
                .forEach((probe, result) -> results.put(
                        probe.from().name() + " to " + probe.name(),
                        result.ok() ? result.out().strip() : NO_REPLY));
        return results;
    }

    final void awaitSameResults(Map<String, String> expected) {
        if (!Await.poll(Duration.ofSeconds(40), () -> expected.equals(probe()))) {
            assertSameResults(expected);
        }
    }

    final void assertSameResults(Map<String, String> expected) {
        List<String> differences = probe().entrySet().stream()
                .filter(entry -> !entry.getValue().equals(expected.get(entry.getKey())))
                .map(entry -> entry + ", was " + expected.get(entry.getKey()))
                .toList();
        assertEquals(List.of(), differences);
    }

    final ExternalCommandRunner.Result runImport(String... options) {
        return server.runProgram(importArguments(options));
    }

    final void requireImport(String... options) {
        ExternalCommandRunner.Result result = runImport(options);
        server.logEvent(List.of(options) + "\n" + result.out() + result.err());
        assertTrue(result.ok(), result::toString);
    }

    final List<String> importArguments(String... options) {
        return ExternalCommandRunner.args(
                "device",
                "import",
                file,
                "--context",
                cluster.manager().host().dataDirectory().resolve("operator.json"),
                List.of(options));
    }

    /** Returns the longest time for which a client could not ping the LAN. */
    final Duration outageDuring(Runnable action) {
        List<ContinuousPing> flows = clients().stream()
                .map(client -> new ContinuousPing(client, lan.address(), Duration.ofMillis(100)))
                .toList();
        try {
            flows.forEach(flow -> flow.awaitReplies(2));
            action.run();
            flows.forEach(flow -> flow.awaitReplies(3));
            return Durations.max(
                    flows.stream().map(flow -> flow.stop().longestOutage()).toList());
        } finally {
            flows.forEach(ContinuousPing::close);
        }
    }

    final boolean hasInterface(String name) {
        return server.run("ip", "link", "show", name).ok();
    }

    /** Waits until the agent has applied all earlier changes. */
    final void awaitAgent() {
        String name = "marker" + System.nanoTime();
        cluster.runCliJson("dns", "add", name, "CNAME", "m1");
        await(
                "the agent to apply the changes",
                () -> server.readFile("/etc/hosts").contains(name));
    }

    @AfterEach
    final void removeServer() {
        // This fails if a test has imported nothing.
        runImport("--undo", "--force");
        gateway.runCli("peer", "advertise-routes", "none");
        clients().forEach(client -> client.sh("wg-quick down $1", client.disk().resolve("home.conf")));
        server.sh("""
            wg-quick down $1 || :
            for t in iptables ip6tables; do $t -P INPUT ACCEPT; $t -P FORWARD ACCEPT; $t -F; $t -t nat -F; done
            [ ! -e /run/dnsmasq.pid ] || kill $(cat /run/dnsmasq.pid); rm -f /run/dnsmasq.pid""", file);
        // This resets the limit on how often one node may change its routes.
        NodeDriver manager = cluster.manager();
        manager.kill();
        manager.restart();
        awaitAgent();
    }
}
