package io.wgfabric.scale.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies that cluster DNS names resolve on hosts with each kind of system resolver. Requires curl, dig, dnsmasq,
 * D-Bus and NetworkManager. The other resolver packages conflict with each other, so each is downloaded and unpacked
 * for one host only.
 */
@Tag("dns")
final class DnsResolutionTest extends NamespaceTestBase {
    private static final int RECORDS = 990;
    private static final String PUBLIC_DNS = "192.0.2.53";

    private final NodeDriver db = addPeer("db");
    private final Map<String, NodeDriver> nodes = new TreeMap<>();

    DnsResolutionTest() {
        super(2, "resolver", "managers", "program", "names", "ms per name, including startup");
        String startDnsmasq = "dnsmasq -R -h -u root -x /run/dnsmasq.pid --address=/#/ --address=/$1/$2";
        network.add("public", PUBLIC_DNS)
                .sh(startDnsmasq + " --host-record=vault.lan.example,$2", "www.example.org", "192.0.2.80");
        db.host().sh(startDnsmasq, "wiki.corp.example", "10.3.1.80");
        HostResolvers.SETUP.forEach((resolver, script) -> {
            NamespaceTestHost host = addHost("h" + nodes.size());
            host.installPackage(resolver);
            host.sh(script, PUBLIC_DNS);
            await(
                    resolver + " to resolve a public name",
                    () -> host.run("dig", "+short", "www.example.org").out().equals("192.0.2.80\n"));
            nodes.put(resolver, cluster.addPeer(host));
        });
    }

    /** Returns the nodes whose resolver forwards queries to the agent even if the hosts file has all names. */
    private List<NodeDriver> nodesUsingAgentDns() {
        return nodes.values().stream()
                .filter(node -> node != nodes.get("libc-bin"))
                .toList();
    }

    private static void awaitOutput(Collection<NodeDriver> hosts, String command, Object expected) {
        for (NodeDriver node : hosts) {
            await(
                    command + " on " + node + " to print '" + expected + "'",
                    () -> node.host().sh(command + " | sed '$!d; s/ .*//'").equals(expected.toString()));
        }
    }

    @AfterEach
    void assertPublicNamesStillResolve() {
        nodes.values()
                .forEach(node -> assertTrue(
                        node.host().sh("getent ahostsv4 www.example.org").startsWith("192.0.2.80 ")));
    }

    @Order(1)
    @Test
    void dnsTracksJoinRenameAndRemoval() {
        NodeDriver late = addPeer("late");
        awaitOutput(nodes.values(), "getent ahostsv4 late", late.v4());
        awaitOutput(nodesUsingAgentDns(), "dig +short AAAA late.fabric.internal", late.v6());
        late.overlayAddresses()
                .forEach(address -> awaitOutput(
                        nodesUsingAgentDns(),
                        "dig +short -x " + address + " | grep internal",
                        "late.fabric.internal."));
        cluster.runCliJson("node", "rename", "late", "later");
        awaitOutput(nodesUsingAgentDns(), "dig +short +tcp later.fabric.internal", late.v4());
        awaitOutput(nodes.values(), "getent ahostsv4 late", "");
        cluster.runCliJson("node", "remove", "--no-wait", "later", "--keep-token");
        awaitOutput(nodes.values(), "getent ahostsv4 later", "");
    }

    @Order(0)
    @Test
    void nodeNameDoesNotShadowSearchDomain() {
        assertVaultIsNotShadowed();
        NodeDriver vault = addPeer("vault");
        awaitOutput(nodes.values(), "getent ahostsv4 vault.fabric.internal", vault.v4());
        // Names are checked in order, so the agents have decided on the first once they publish the second.
        cluster.runCliJson("node", "approve", "vault");
        cluster.runCliJson("dns", "add", "safe", "CNAME", "vault");
        awaitOutput(nodes.values(), "getent ahostsv4 safe", vault.v4());
        assertVaultIsNotShadowed();
    }

    /** The host's own vault has only an IPv4 address, and {@code getent hosts} asks for IPv6 first. */
    private void assertVaultIsNotShadowed() {
        nodes.forEach((resolver, node) -> assertEquals(
                "192.0.2.80",
                node.host().sh("(getent ahosts vault; getent hosts vault) | cut -d' ' -f1 | sort -u"),
                resolver));
    }

    @Order(1)
    @Test
    void resolvesWildcardServiceAndTextRecords() {
        cluster.runCliJson("dns", "add", "*.apps", "A", "10.3.1.81");
        cluster.runCliJson("dns", "add", "_api._tcp", "SRV", "10 5 7443 m1");
        cluster.runCliJson("dns", "add", "_api._tcp", "TXT", "v=1");
        awaitOutput(nodes.values(), "getent ahostsv4 wiki.apps.fabric.internal", "10.3.1.81");
        awaitOutput(nodes.values(), "dig +short SRV _api._tcp.fabric.internal", 10);
        awaitOutput(nodes.values(), "dig +short TXT _api._tcp.fabric.internal", "\"v=1\"");
    }

    @Order(2)
    @Test
    void forwardsPrivateDomainToUpstream() {
        awaitOutput(nodes.values(), "dig +short wiki.corp.example", "");
        cluster.runCliJson(
                "dns", "upstream", "corp.example", db.v4() + ":54", db.v4().toString());
        awaitOutput(nodes.values(), "getent ahostsv4 wiki.corp.example", "10.3.1.80");
        cluster.runCliJson("dns", "upstream", "corp.example", "none");
        awaitOutput(nodes.values(), "dig +short wiki.corp.example", "");
    }

    @Order(3)
    @Test
    void resolvesManyRecordsWithAndWithoutManagers() {
        cluster.runCliJson("node", "approve", "db");
        // Running agents would rewrite their hosts files for each of the records.
        List<NodeDriver> agents = List.copyOf(nodes.values());
        agents.forEach(NodeDriver::kill);
        for (int n = 0; n < RECORDS; n++) {
            cluster.restClient().sendWithRetry("POST", "/v1/dns/records", Map.of("name", "r" + n, "target", "db"));
        }
        cluster.restart(agents);
        awaitOutput(nodes.values(), "getent ahostsv4 r" + (RECORDS - 1), db.v4());
        resolveAllRecords("up");
        cluster.managers().forEach(NodeDriver::kill);
        resolveAllRecords("down");
        cluster.restart(cluster.managers());
    }

    @Order(4)
    @Test
    void spokeQueriesHubAndUsesCacheWhileHubsAreDown() {
        cluster.runCliJson("mesh", "set", "--topology", "hub");
        awaitOutput(nodes.values(), "grep -c db.fabric /etc/hosts", 0);
        awaitOutput(
                List.of(nodes.get("systemd-resolved"), nodes.get("resolvconf"), nodes.get("openresolv")),
                "getent ahostsv4 db",
                db.v4());
        assertVaultIsNotShadowed();
        awaitOutput(nodesUsingAgentDns(), "getent ahostsv4 db.fabric.internal", db.v4());
        cluster.managers().forEach(NodeDriver::kill);
        awaitOutput(nodesUsingAgentDns(), "getent ahostsv4 db.fabric.internal", db.v4());
        cluster.restart(cluster.managers());
    }

    @Order(5)
    @Test
    void hostsFileEntriesSurviveAgentCrash() {
        nodes.values().forEach(NodeDriver::kill);
        awaitOutput(nodes.values(), "getent ahostsv4 m1", cluster.manager().v4());
    }

    @Order(6)
    @Test
    void leavingRemovesDnsConfiguration() {
        nodes.values().forEach(node -> node.runCli("peer", "leave"));
        awaitOutput(nodes.values(), "grep -r fabric /etc/hosts /etc/resolv.conf /etc/NetworkManager/dnsmasq.d", "");
    }

    private void resolveAllRecords(String managerState) {
        List<String> names = IntStream.range(0, RECORDS)
                .mapToObj(n -> "r" + n + ".fabric.internal")
                .toList();
        nodes.forEach((resolver, node) -> {
            // A host without a local resolver does not know the agent's DNS server, so pass it to dig.
            String server = nodesUsingAgentDns().contains(node) ? "" : " -p 51818 @" + node.v4();
            Map<String, List<String>> programs = new TreeMap<>();
            programs.put("getent", List.of("getent", "ahostsv4"));
            programs.put("dig", List.of(("dig +short" + server).split(" ", -1)));
            programs.put("Java", JavaCommandLineBuilder.forMainClass(HostnameLookupMain.class));
            programs.forEach((program, command) -> {
                long start = System.nanoTime();
                String output = node.host().sh("\"$@\"", command, names);
                double millisPerName = Durations.since(start).toNanos() / 1e6 / RECORDS;
                table.addRow(resolver, managerState, program, RECORDS, "%.2f".formatted(millisPerName));
                String answer = db.v4() + "( +STREAM.*)?";
                long resolved =
                        output.lines().filter(line -> line.matches(answer)).count();
                assertEquals(RECORDS, resolved, program + " with " + resolver);
            });
            assertEquals(
                    7,
                    node.run("curl", "-s", "--noproxy", "*", "http://db:9/").status(),
                    "curl must resolve the name and then fail to connect");
        });
    }

    static final class HostnameLookupMain {
        private HostnameLookupMain() {}

        public static void main(String[] names) throws IOException {
            for (String name : names) {
                System.out.println(InetAddress.getByName(name).getHostAddress());
            }
        }
    }
}
