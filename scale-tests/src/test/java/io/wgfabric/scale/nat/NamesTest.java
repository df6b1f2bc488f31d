package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.netns.NamespaceHost;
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
 * Programs find the fabric's names on hosts with each kind of resolver. Needs curl, dig, dnsmasq, D-Bus and
 * NetworkManager. The packages of the other resolvers exclude each other, so they are fetched, and seen by one host each.
 */
@Tag("dns")
final class NamesTest extends LabTest {
    private static final int RECORDS = 990;
    private static final String PUBLIC = "192.0.2.53";
    private static final String DBUS = "mkdir -p /run/dbus /run/systemd; dbus-daemon --system --fork\n";
    private static final String RESOLVCONF = """
        mkdir -p /run/resolvconf/interface; ln -sf /run/resolvconf/resolv.conf /etc/resolv.conf; touch /run/resolvconf/enable-updates
        echo nameserver $1 | resolvconf -a eth0.dhcp
        """;

    /** The script of each host, which ends when that asks the public name server; the names are those of packages. */
    private static final Map<String, String> HOSTS = new TreeMap<>(Map.of(
            "systemd-resolved",
            "useradd -r systemd-resolve || :\n" + DBUS + """
        ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
        /lib/systemd/systemd-resolved >/run/resolved.log 2>&1 &
        until resolvectl dns eth0 $1; do sleep 0.1; done
        """,
            "network-manager",
            DBUS + """
        printf '[main]\\ndns=dnsmasq\\nrc-manager=file\\n[global-dns-domain-*]\\nservers=%s\\n' $1 >/etc/NetworkManager/NetworkManager.conf
        NetworkManager --no-daemon --state-file=/run/state >/run/manager.log 2>&1 &
        until nmcli general reload dns-full; do sleep 0.1; done
        """,
            "resolvconf",
            RESOLVCONF,
            "openresolv",
            RESOLVCONF,
            "libc-bin",
            "echo nameserver $1 >/etc/resolv.conf"));

    private final FabricNode db = peer("db");
    private final Map<String, FabricNode> nodes = new TreeMap<>();

    NamesTest() {
        super(2, "host has", "managers", "program", "names", "ms each, with its start");
        String serve = "dnsmasq -R -h -u root -x /run/dnsmasq.pid --address=/#/ --address=/$1/$2";
        network.add("public", PUBLIC).sh(serve, "www.example.org", "192.0.2.80");
        db.host().sh(serve, "wiki.corp.example", "10.3.1.80");
        HOSTS.forEach((resolver, script) -> {
            NamespaceHost host = host("h" + nodes.size());
            host.installPackage(resolver);
            host.sh(script, PUBLIC);
            await(
                    resolver + " answers",
                    () -> host.run("dig", "+short", "www.example.org").out().equals("192.0.2.80\n"));
            nodes.put(resolver, fabric.addPeer(host));
        });
    }

    /** Returns the nodes whose resolver asks the agent. */
    private List<FabricNode> asking() {
        return nodes.values().stream()
                .filter(node -> node != nodes.get("libc-bin"))
                .toList();
    }

    private static void finds(Collection<FabricNode> hosts, String command, Object expected) {
        for (FabricNode node : hosts) {
            await(
                    command + " on " + node + " gives '" + expected + "'",
                    () -> node.host().sh(command + " | sed '$!d; s/ .*//'").equals(expected.toString()));
        }
    }

    @AfterEach
    void otherNamesAreFoundAsBefore() {
        nodes.values()
                .forEach(node -> assertTrue(
                        node.host().sh("getent ahostsv4 www.example.org").startsWith("192.0.2.80 ")));
    }

    @Order(1)
    @Test
    void namesFollowAJoinARenameAndARemoval() {
        FabricNode late = peer("late");
        finds(nodes.values(), "getent ahostsv4 late", late.v4());
        finds(asking(), "dig +short AAAA late.fabric.internal", late.v6());
        late.overlayAddresses()
                .forEach(address ->
                        finds(asking(), "dig +short -x " + address + " | grep internal", "late.fabric.internal."));
        fabric.runCliJson("node", "rename", "late", "later");
        finds(asking(), "dig +short +tcp later.fabric.internal", late.v4());
        finds(nodes.values(), "getent ahostsv4 late", "");
        fabric.runCliJson("node", "remove", "later", "--keep-token");
        finds(nodes.values(), "getent ahostsv4 later", "");
    }

    @Order(2)
    @Test
    void aPrivateDomainIsAskedAtItsOwnServer() {
        finds(asking(), "dig +short wiki.corp.example", "");
        fabric.runCliJson(
                "dns", "upstream", "corp.example", db.v4() + ":54", db.v4().toString());
        finds(asking(), "getent ahostsv4 wiki.corp.example", "10.3.1.80");
        fabric.runCliJson("dns", "upstream", "corp.example", "none");
        finds(asking(), "dig +short wiki.corp.example", "");
    }

    @Order(3)
    @Test
    void programsFindAThousandNames_alsoWhileNoManagerRuns() {
        IntStream.range(0, RECORDS)
                .forEach(n -> fabric.restClient()
                        .sendWithRetry("POST", "/v1/dns/records", Map.of("name", "r" + n, "target", "db")));
        finds(nodes.values(), "getent ahostsv4 r" + (RECORDS - 1), db.v4());
        findAll("alive");
        fabric.managers().forEach(FabricNode::kill);
        findAll("dead");
        fabric.restart(fabric.managers());
    }

    @Order(4)
    @Test
    void aSpokeAsksAHub_andRemembersWhileNoneAnswers() {
        fabric.runCliJson("mesh", "set", "--topology", "hub");
        finds(nodes.values(), "grep -c db.fabric /etc/hosts", 0);
        finds(asking(), "getent ahostsv4 db.fabric.internal", db.v4());
        fabric.managers().forEach(FabricNode::kill);
        finds(asking(), "getent ahostsv4 db.fabric.internal", db.v4());
        fabric.restart(fabric.managers());
    }

    @Order(5)
    @Test
    void aDeadAgentTakesNoNameOfTheFileWithIt() {
        nodes.values().forEach(FabricNode::kill);
        finds(nodes.values(), "getent ahostsv4 m1", fabric.manager().v4());
    }

    @Order(6)
    @Test
    void whoLeavesLeavesNothingBehind() {
        nodes.values().forEach(node -> node.runCli("peer", "leave"));
        finds(nodes.values(), "grep -r fabric /etc/hosts /etc/resolv.conf /etc/NetworkManager/dnsmasq.d", "");
    }

    private void findAll(String managers) {
        List<String> names = IntStream.range(0, RECORDS)
                .mapToObj(n -> "r" + n + ".fabric.internal")
                .toList();
        nodes.forEach((resolver, node) -> {
            // A host without a resolver is not told of the agent's server, so dig is.
            String server = asking().contains(node) ? "" : " -p 51818 @" + node.v4();
            Map<String, List<String>> programs = Map.of(
                    "getent",
                    List.of("getent", "ahostsv4"),
                    "dig",
                    List.of(("dig +short" + server).split(" ", -1)),
                    "Java",
                    JvmCommands.forMainClass(Lookups.class));
            new TreeMap<>(programs).forEach((program, command) -> {
                long start = System.nanoTime();
                String printed = node.host().sh("\"$@\"", command, names);
                table.row(
                        resolver,
                        managers,
                        program,
                        RECORDS,
                        "%.2f".formatted(Durations.since(start).toNanos() / 1e6 / RECORDS));
                assertEquals(
                        RECORDS,
                        printed.lines()
                                .filter(line -> line.matches(db.v4() + "( +STREAM.*)?"))
                                .count(),
                        program + " with " + resolver);
            });
            assertEquals(
                    7,
                    node.run("curl", "-s", "--noproxy", "*", "http://db:9/").status(),
                    "curl finds the name, and is refused there");
        });
    }

    /** Prints the address of each name. */
    static final class Lookups {
        private Lookups() {}

        public static void main(String[] names) throws IOException {
            for (String name : names) {
                System.out.println(InetAddress.getByName(name).getHostAddress());
            }
        }
    }
}
