package io.wgfabric.agent.wireguard;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.wireguard.Lab.Node;
import io.wgfabric.agent.wireguard.RoutingRules.Shown;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Prefix;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RoutingRulesTest {
    private static final String NOTHING = """
            0:\tfrom all lookup local
            32766:\tfrom all lookup main
            32767:\tfrom all lookup default
            """;

    private static final String IN_FORCE = """
            0:\tfrom all lookup local
            181:\tfrom all iif lo ipproto udp sport 51820 goto 189
            182:\tfrom 10.9.0.1 lookup 5181
            183:\tfrom all to 10.77.0.11 iif lo goto 189
            184:\tfrom all to 10.77.0.0/16 lookup main suppress_prefixlength 15
            185:\tfrom all lookup 5181
            189:\tfrom all nop
            32766:\tfrom all lookup main
            10.9.0.0/16 dev wgf0 scope link src 10.9.0.1 metric 1000
            unreachable 10.9.0.0/16 proto kernel metric 20000
            unreachable 10.77.0.0/16 proto kernel metric 20000
            """;

    private static final List<Prefix> POOL = List.of(Prefix.parse("10.9.0.0/16"));
    private static final Set<Endpoint> MANAGER = Set.of(Endpoint.parse("10.77.0.11:7443"));

    private static Ways ways(boolean exit, String... behind) {
        return new Ways(
                List.of(Address.parse("10.9.0.1")),
                POOL,
                List.of(behind).stream().map(Prefix::parse).toList(),
                Set.of(),
                Set.of(51820),
                Set.of(),
                MANAGER,
                exit);
    }

    private static List<String> changes(Ways ways, String shown, String... made) {
        return RoutingRules.changes(ways, true, Shown.parse(shown, true), Set.of(made), List.of("wgf0"));
    }

    @Test
    void whatClosesComesFirstAndWhatLeadsAwayLast() {
        assertEquals(
                List.of(
                        "route replace unreachable 10.9.0.0/16 metric 20000 proto kernel table 5181",
                        "rule add pref 189 from all nop protocol kernel",
                        "rule add pref 181 from all iif lo ipproto 17 sport 51820 goto 189 protocol kernel",
                        "rule add pref 182 from 10.9.0.1 lookup 5181 protocol kernel",
                        "rule add pref 185 from all lookup 5181 protocol kernel"),
                changes(ways(false), NOTHING));
        List<String> exit = changes(ways(true, "10.77.0.0/16"), IN_FORCE);
        assertEquals("route replace unreachable 0.0.0.0/0 metric 20000 proto kernel table 5182", exit.get(0));
        assertEquals("rule add pref 5182 from all lookup 5182 protocol kernel", exit.get(exit.size() - 1));
    }

    /** wg-quick puts two such rules for a full tunnel. */
    @Test
    void rulesWithoutANumberGoWhereTheyWouldBeWithoutTheFabric() {
        String tunnel = """
                179:\tfrom all lookup main suppress_prefixlength 0
                180:\tnot from all fwmark 0xca6c lookup 51820
                """;
        assertEquals(
                List.of(
                        "rule add pref 32765 not from all fwmark 0xca6c lookup 51820",
                        "rule del pref 180 not from all fwmark 0xca6c lookup 51820",
                        "rule add pref 32764 from all lookup main suppress_prefixlength 0",
                        "rule del pref 179 from all lookup main suppress_prefixlength 0"),
                changes(ways(false, "10.77.0.0/16"), IN_FORCE.replace("181:", tunnel + "181:")));
        String chosen = "100:\tfrom 192.0.2.1 lookup 7\n";
        assertEquals(List.of(), changes(ways(false, "10.77.0.0/16"), IN_FORCE.replace("181:", chosen + "181:")));
    }

    @Test
    void whatIsInForceIsLeftAsItIs_alsoWhereProtocolsHaveNoNames() {
        assertEquals(List.of(), changes(ways(false, "10.77.0.0/16"), IN_FORCE));
        String nameless = IN_FORCE.replace("ipproto udp", "ipproto ipproto-17");
        assertEquals(List.of(), changes(ways(false, "10.77.0.0/16"), nameless));
    }

    @Test
    void whatIsNotWantedAnyMoreGoesAndNothingElse() {
        assertEquals(
                List.of(
                        "rule del pref 183 from all to 10.77.0.11 iif lo goto 189",
                        "rule del pref 184 from all to 10.77.0.0/16 lookup main suppress_prefixlength 15",
                        "route del unreachable 10.77.0.0/16 metric 20000 proto kernel table 5181"),
                changes(ways(false), IN_FORCE));
        List<String> all = changes(Ways.none(Set.of(51820)), IN_FORCE);
        assertEquals("rule del pref 185 from all lookup 5181", all.get(0));
        assertEquals(8, all.size(), all::toString);
        assertEquals(List.of(), changes(Ways.none(Set.of(51820)), NOTHING));
    }

    /** The other fabric is known by the port from which its WireGuard sends. */
    @Test
    void anotherFabricOnThisHostKeepsWhatIsItsOwn() {
        Ways second = new Ways(
                List.of(Address.parse("10.8.0.1")),
                List.of(Prefix.parse("10.8.0.0/16")),
                List.of(),
                Set.of(),
                Set.of(51830),
                Set.of(),
                Set.of(),
                false);
        assertEquals(3, changes(second, IN_FORCE).size());
        assertEquals(
                List.of("rule del pref 182 from 10.9.0.1 lookup 5181"),
                changes(
                        Ways.none(Set.of(51830)),
                        IN_FORCE,
                        "pref 182 from 10.9.0.1 lookup 5181",
                        "pref 189 from all nop"));
    }

    @Test
    void aRouteIsOursInTheTablesOfOursAlone() {
        IpRoute exit = IpLinks.parseRoute("default table 5182 scope link src 10.9.0.1 metric 1000");
        assertEquals(new IpRoute(Prefix.parse("0.0.0.0/0"), Address.parse("10.9.0.1")), exit);
        assertEquals(
                Prefix.parse("::/0"),
                Objects.requireNonNull(IpLinks.parseRoute("default table 5182 src fd00::1 metric 500 pref medium"))
                        .destination());
        assertEquals(
                new IpRoute(Prefix.parse("10.1.0.0/16"), null),
                IpLinks.parseRoute("10.1.0.0/16 table 5181 scope link metric 1000"));
        for (String other : List.of(
                "default scope link metric 1000",
                "default table 51820 scope link",
                "10.1.0.0/16 scope link metric 1000",
                "local 10.9.0.1 table local proto kernel scope host src 10.9.0.1",
                "multicast ff00::/8 table local proto kernel metric 256 pref medium",
                "fe80::/64 proto kernel metric 256 pref medium")) {
            assertNull(IpLinks.parseRoute(other), other);
        }
    }

    private static Ways everywhere(Node node, boolean exit) {
        return new Ways(
                List.of(node.v4, node.v6),
                List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48")),
                List.of(),
                List.of(Prefix.parse("10.30.0.0/24")),
                Set.of(),
                Set.of(51820, 51821),
                Set.of(),
                Set.of(Endpoint.parse("192.0.2.11:7443"), Endpoint.parse("[2001:db8::11]:7443")),
                exit);
    }

    /** The real system gets the rules, for both families: they are put into force, repeated, changed and taken back. */
    @Test
    @Tag("host")
    void aHostWithoutAnExitNodeInReachSendsToTheInternetNothing_andEverythingAgainAfterwards() {
        try (Lab lab = Lab.open()) {
            Node node = lab.add("x");
            node.run("ip", "route", "add", "default", "via", "10.99.0.254");
            String before = rules(node);
            RoutingRules rules = new RoutingRules(new Commands(node.prefix()), List.of("wgf0"));
            Ways ways = everywhere(node, true);
            assertTrue(rules.set(ways));
            String inForce = rules(node);
            assertTrue(!rules.set(ways));
            assertEquals(inForce, rules(node));
            assertTrue(way(node, "192.0.2.1").contains("unreachable"), way(node, "192.0.2.1"));
            assertTrue(way(node, "100.64.0.9").contains("unreachable"), way(node, "100.64.0.9"));
            assertTrue(way(node, "192.0.2.11", "ipproto", "17", "dport", "7443").contains("via 10.99.0.254"));
            assertTrue(way(node, "192.0.2.1", "ipproto", "17", "sport", "51820").contains("via 10.99.0.254"));
            assertTrue(way(node, "10.99.0.7").contains("dev eth0"));

            rules.set(everywhere(node, false));
            assertTrue(way(node, "192.0.2.1").contains("via 10.99.0.254"));
            assertTrue(way(node, "100.64.0.9").contains("unreachable"));

            rules.set(Ways.none(ways.ports()));
            assertEquals(before, rules(node));
            assertEquals("", node.run("sh", "-c", "ip route show table 5181; ip -6 route show table 5181"));
        }
    }

    /** An operator approves a network in which the nodes' own addresses lie, as 10.0.0.0/8 of a company. */
    @Test
    @Tag("host")
    void aNetworkThatHoldsTheUnderlayTakesNoPacketOfWireGuards() {
        try (Lab lab = Lab.open()) {
            Node a = lab.add("a");
            Node b = lab.add("b");
            Node c = lab.add("c");
            // The only way to the others is as wide as a default route, so what is behind c would win.
            for (Node each : List.of(a, b, c)) {
                each.run("ip", "addr", "flush", "dev", "eth0");
                each.run("ip", "addr", "add", each.underlay + "/32", "dev", "eth0");
                each.run("ip", "route", "add", "default", "dev", "eth0");
            }
            c.behind = List.of(Prefix.parse("10.0.0.0/8"), Prefix.parse("128.0.0.0/1"));
            lab.settle();
            a.awaitPing(b.v4);
            a.awaitPing(c.v6);
            assertEquals(0, a.lostOf(100, b.v4));
            assertTrue(way(a, "10.1.2.3").contains("dev " + a.interfaceName), way(a, "10.1.2.3"));
            assertTrue(sent(a) < 100_000, () -> "bytes sent: " + sent(a));
        }
    }

    /** A restart of systemd-networkd takes away rules and routes that others have put there. */
    @Test
    @Tag("host")
    void rulesThatAreTakenAwayAreHeardOfAndPutAgain() {
        try (Lab lab = Lab.open()) {
            Node a = lab.add("a");
            Node b = lab.add("b");
            lab.settle();
            a.awaitPing(b.v4);
            await().until(() -> {
                a.reconcile();
                return !a.processes("monitor").isEmpty();
            });
            String whole = rules(a);
            for (String damage : List.of("ip rule flush", "ip -6 rule flush", "ip route flush table 5181")) {
                a.run(
                        "sh",
                        "-c",
                        damage + "; ip rule add pref 32766 lookup main; ip -6 rule add pref 32766 lookup main; true");
                await(damage).until(() -> {
                    a.reconcile();
                    return a.lostOf(1, b.v4) == 0 && a.lostOf(1, b.v6) == 0 && rules(a).contains("185:");
                });
            }
            assertTrue(rules(a).lines()
                    .toList()
                    .containsAll(
                            whole.lines().filter(line -> line.startsWith("18")).toList()));
            a.tunnel().release();
        }
    }

    private static long sent(Node node) {
        return node.run("wg", "show", node.interfaceName, "transfer")
                .lines()
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[2]))
                .sum();
    }

    private static String rules(Node node) {
        return node.run("ip", "-4", "rule") + node.run("ip", "-6", "rule");
    }

    /** Returns what the system says of the route to an address, also if it says that there is none. */
    private static String way(Node node, String address, String... rest) {
        return node.run(
                "sh", "-c", "ip route get " + address + ' ' + String.join(" ", rest) + " 2>&1 || echo unreachable");
    }
}
