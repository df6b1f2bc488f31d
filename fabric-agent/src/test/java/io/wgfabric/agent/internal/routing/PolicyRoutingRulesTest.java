package io.wgfabric.agent.internal.routing;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PolicyRoutingRulesTest {
    private static final String DEFAULT_RULES = """
            0:\tfrom all lookup local
            32766:\tfrom all lookup main
            32767:\tfrom all lookup default
            """;

    private static final String INSTALLED_RULES = """
            0:\tfrom all lookup local
            181:\tfrom all iif lo ipproto 17 sport 51820 goto 189
            181:\tfrom all ipproto 17 nop
            183:\tfrom 10.9.0.1 lookup 5181
            184:\tfrom all to 10.77.0.11 iif lo goto 189
            184:\tfrom all fwmark 0x77676662 goto 189
            185:\tfrom all to 10.77.0.0/16 lookup main suppress_prefixlength 15
            186:\tfrom all lookup 5181
            189:\tfrom all nop
            32766:\tfrom all lookup main
            unreachable 10.9.0.0/16
            unreachable 10.77.0.0/16
            """;

    private static final List<Prefix> POOL = List.of(Prefix.parse("10.9.0.0/16"));
    private static final Set<Endpoint> MANAGER = Set.of(Endpoint.parse("10.77.0.11:7443"));

    private static RouteConfig routeConfig(boolean exit, String... subnets) {
        return new RouteConfig(
                addresses("10.9.0.1"), POOL, prefixes(subnets), Set.of(), Set.of(51820), Set.of(), MANAGER, exit);
    }

    /** @param listing a line {@code PRIORITY:\\tRULE} or {@code unreachable PREFIX} for each installed rule and route */
    private static List<String> changes(RouteConfig config, String listing, String... ownChanges) {
        Map<Boolean, List<RoutingRule>> rules = listing.lines()
                .map(line -> line.split(":\t", 2))
                .filter(parts -> parts.length == 2)
                .map(parts -> new RoutingRule(Integer.parseInt(parts[0]), parts[1]))
                .collect(Collectors.partitioningBy(rule -> HostResources.RulePriority.includes(rule.priority())));
        Set<Prefix> unreachable = listing.lines()
                .filter(line -> line.startsWith("unreachable "))
                .map(line -> Prefix.parse(line.substring("unreachable ".length())))
                .collect(Collectors.toCollection(TreeSet::new));
        var state = new RoutingState(
                new LinkedHashSet<>(rules.getOrDefault(true, List.of())),
                unreachable,
                rules.getOrDefault(false, List.of()),
                Set.of(),
                Set.of());
        return PolicyRoutingRules.diff(config, true, state, Set.of(ownChanges), List.of("wgf0"));
    }

    @Test
    void addsUnreachableRoutesFirstAndLookupRulesLast() {
        assertEquals(
                List.of(
                        "route replace unreachable 10.9.0.0/16 metric 20000 proto kernel table 5181",
                        "rule add pref 189 from all nop protocol kernel",
                        "rule add pref 181 from all iif lo ipproto 17 sport 51820 goto 189 protocol kernel",
                        "rule add pref 183 from 10.9.0.1 lookup 5181 protocol kernel",
                        "rule add pref 186 from all lookup 5181 protocol kernel"),
                changes(routeConfig(false), DEFAULT_RULES));
        List<String> exit = changes(routeConfig(true, "10.77.0.0/16"), INSTALLED_RULES);
        assertEquals("route replace unreachable 0.0.0.0/0 metric 20000 proto kernel table 5182", exit.get(0));
        assertEquals("rule add pref 5182 from all lookup 5182 protocol kernel", exit.get(exit.size() - 1));
    }

    /**
     * Tests that wg-quick's routing rules are moved after the agent's rules. For a full tunnel, wg-quick adds two rules
     * without a priority.
     */
    @Test
    void movesAutoPriorityRulesAfterOverlayRules() {
        String wgQuickRules = """
                179:\tfrom all lookup main suppress_prefixlength 0
                180:\tnot from all fwmark 0xca6c lookup 51820
                """;
        assertEquals(
                List.of(
                        "rule add pref 32765 not from all fwmark 0xca6c lookup 51820",
                        "rule del pref 180 not from all fwmark 0xca6c lookup 51820",
                        "rule add pref 32764 from all lookup main suppress_prefixlength 0",
                        "rule del pref 179 from all lookup main suppress_prefixlength 0"),
                changes(
                        routeConfig(false, "10.77.0.0/16"),
                        INSTALLED_RULES.replaceFirst("181:", wgQuickRules + "181:")));
        String withExplicitPriority = INSTALLED_RULES.replaceFirst("181:", "100:\tfrom 192.0.2.1 lookup 7\n181:");
        assertEquals(List.of(), changes(routeConfig(false, "10.77.0.0/16"), withExplicitPriority));
    }

    @Test
    void deliversOwnAddressesAndSkipsVrfsWhenTheLocalRuleIsMoved() {
        String moved = INSTALLED_RULES
                .replace("0:\tfrom all lookup local\n", "")
                .replace("32766:", "1000:\tfrom all l3mdev\n32765:\tfrom all lookup local\n32766:");
        RouteConfig config = routeConfig(false, "10.77.0.0/16");
        assertEquals(
                List.of(
                        "rule add pref 181 from all l3mdev goto 189 protocol kernel",
                        "rule add pref 182 from all to 10.9.0.0/16 lookup local protocol kernel",
                        "rule add pref 182 from all to 10.77.0.0/16 lookup local protocol kernel"),
                changes(config, moved));

        String adapted = moved + """
                181:\tfrom all l3mdev goto 189
                182:\tfrom all to 10.9.0.0/16 lookup local
                182:\tfrom all to 10.77.0.0/16 lookup local
                """;
        assertEquals(List.of(), changes(config, adapted));
        assertEquals(
                List.of(
                        "rule add pref 32764 from all lookup 8",
                        "rule del pref 180 from all lookup 8",
                        "rule add pref 32763 from all lookup 7",
                        "rule del pref 180 from all lookup 7"),
                changes(config, "180:\tfrom all lookup 7\n180:\tfrom all lookup 8\n" + adapted));
    }

    @Test
    void keepsInstalledRules() {
        assertEquals(List.of(), changes(routeConfig(false, "10.77.0.0/16"), INSTALLED_RULES));
    }

    @Test
    void removesOnlyObsoleteRules() {
        assertEquals(
                List.of(
                        "rule del pref 181 from all ipproto 17 nop",
                        "rule del pref 184 from all to 10.77.0.11 iif lo goto 189",
                        "rule del pref 184 from all fwmark 0x77676662 goto 189",
                        "rule del pref 185 from all to 10.77.0.0/16 lookup main suppress_prefixlength 15",
                        "route del unreachable 10.77.0.0/16 metric 20000 proto kernel table 5181"),
                changes(routeConfig(false), INSTALLED_RULES));
        List<String> all = changes(RouteConfig.empty(Set.of(51820)), INSTALLED_RULES);
        assertEquals("rule del pref 186 from all lookup 5181", all.get(0));
        assertEquals(10, all.size(), all::toString);
        assertEquals(List.of(), changes(RouteConfig.empty(Set.of(51820)), DEFAULT_RULES));
    }

    /**
     * Tests that the routing rules of another cluster on the same host are preserved. They are recognized by their
     * WireGuard source port.
     */
    @Test
    void preservesRulesOfAnotherCluster() {
        List<Prefix> pools = prefixes("10.8.0.0/16");
        RouteConfig second = new RouteConfig(
                addresses("10.8.0.1"), pools, List.of(), Set.of(), Set.of(51830), Set.of(), Set.of(), false);
        assertEquals(3, changes(second, INSTALLED_RULES).size());
        String ownRule = "pref 183 from 10.9.0.1 lookup 5181";
        List<String> teardown =
                changes(RouteConfig.empty(Set.of(51830)), INSTALLED_RULES, ownRule, "pref 189 from all nop");
        assertEquals(List.of("rule del " + ownRule), teardown);
    }

    private static RouteConfig dualStackConfig(Node node, boolean exit) {
        return new RouteConfig(
                List.of(node.v4, node.v6),
                List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48")),
                List.of(),
                List.of(),
                List.of(Prefix.parse("10.30.0.0/24")),
                Set.of(),
                Set.of(51820, 51821),
                Set.of(),
                Set.of(),
                Set.of(Endpoint.parse("192.0.2.11:7443"), Endpoint.parse("[2001:db8::11]:7443")),
                exit,
                RouteConfig.ExitDns.NONE);
    }

    @Test
    @Tag("routes")
    void unreachableExitNodeBlocksInternetUntilDisabled() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node node = testbed.add("x");
            node.run("ip", "route", "add", "default", "via", "10.99.0.254");
            String before = listRules(node);
            PolicyRoutingRules rules =
                    new PolicyRoutingRules(new ProcessRunner(node.prefix()), new HostResources("wgf0"));
            RouteConfig config = dualStackConfig(node, true);
            rules.apply(config, RoutingCheck.NONE);
            String installed = listRules(node);
            rules.apply(config, RoutingCheck.NONE);
            assertEquals(installed, listRules(node));
            assertTrue(routeGet(node, "192.0.2.1").contains("unreachable"), routeGet(node, "192.0.2.1"));
            assertTrue(routeGet(node, "100.64.0.9").contains("unreachable"), routeGet(node, "100.64.0.9"));
            assertTrue(routeGet(node, "192.0.2.11", "ipproto", "17", "dport", "7443")
                    .contains("via 10.99.0.254"));
            assertTrue(routeGet(node, "192.0.2.1", "ipproto", "17", "sport", "51820")
                    .contains("via 10.99.0.254"));
            assertTrue(routeGet(node, "10.99.0.7").contains("dev eth0"));

            rules.apply(dualStackConfig(node, false), RoutingCheck.NONE);
            assertTrue(routeGet(node, "192.0.2.1").contains("via 10.99.0.254"));
            assertTrue(routeGet(node, "100.64.0.9").contains("unreachable"));

            rules.apply(RouteConfig.empty(config.wireGuardPorts()), RoutingCheck.NONE);
            assertEquals(before, listRules(node));
            assertEquals("", node.run("sh", "-c", "ip route show table 5181; ip -6 route show table 5181"));
        }
    }

    @Test
    @Tag("routes")
    void reportsTheChangeThatFailedAndNotTheQueriesAfterIt() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node node = testbed.add("x");
            List<String> unprivileged = new ArrayList<>(node.prefix());
            unprivileged.addAll(List.of("setpriv", "--reuid=65534", "--clear-groups", "--inh-caps=-all"));
            var rules = new PolicyRoutingRules(new ProcessRunner(unprivileged), new HostResources("wgf0"));

            var failure = assertThrows(
                    NetworkConfigException.class, () -> rules.apply(dualStackConfig(node, false), RoutingCheck.NONE));

            assertEquals(
                    "cannot update the policy routing rules: RTNETLINK answers: Operation not permitted",
                    failure.getMessage());
        }
    }

    /**
     * Verifies that a subnet route covering the underlay causes no routing loop. For example, an operator approves
     * 10.0.0.0/8, which contains the nodes' underlay addresses.
     */
    @Test
    @Tag("routes")
    void subnetRouteCoveringUnderlayCausesNoRoutingLoop() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node a = testbed.add("a");
            Node b = testbed.add("b");
            Node c = testbed.add("c");
            // The other nodes are reachable only through a default route, so c's subnet routes would take precedence.
            for (Node node : List.of(a, b, c)) {
                node.run("ip", "addr", "flush", "dev", "eth0");
                node.run("ip", "addr", "add", node.underlay + "/32", "dev", "eth0");
                node.run("ip", "route", "add", "default", "dev", "eth0");
            }
            c.subnets = List.of(Prefix.parse("10.0.0.0/8"), Prefix.parse("128.0.0.0/1"));
            testbed.converge();
            a.awaitPing(b.v4);
            a.awaitPing(c.v6);
            assertEquals(0, a.countLostPings(100, b.v4));
            assertTrue(routeGet(a, "10.1.2.3").contains("dev " + a.interfaceName), routeGet(a, "10.1.2.3"));
            assertTrue(sentBytes(a) < 100_000, () -> "bytes sent: " + sentBytes(a));
        }
    }

    /** Simulates a restart of systemd-networkd, which removes other programs' routing rules and routes. */
    @Test
    @Tag("routes")
    void restoresFlushedRulesAndRoutes() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node a = testbed.add("a");
            Node b = testbed.add("b");
            testbed.converge();
            a.awaitPing(b.v4);
            await().until(() -> {
                a.reconcile();
                return !a.processes("monitor").isEmpty();
            });
            String original = listRules(a);
            for (String command : List.of("ip rule flush", "ip -6 rule flush", "ip route flush table 5181")) {
                String restoreMain = "ip rule add pref 32766 lookup main; ip -6 rule add pref 32766 lookup main";
                a.run("sh", "-c", command + "; " + restoreMain + "; true");
                await(command).until(() -> {
                    a.reconcile();
                    return a.countLostPings(1, b.v4) == 0
                            && a.countLostPings(1, b.v6) == 0
                            && listRules(a).contains("186:");
                });
            }
            List<String> ownRules =
                    original.lines().filter(line -> line.startsWith("18")).toList();
            assertTrue(listRules(a).lines().toList().containsAll(ownRules));
            a.backend().release();
        }
    }

    private static long sentBytes(Node node) {
        return node.run("wg", "show", node.interfaceName, "transfer")
                .lines()
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[2]))
                .sum();
    }

    private static String listRules(Node node) {
        return node.run("ip", "-4", "rule") + node.run("ip", "-6", "rule");
    }

    /** Returns the output of {@code ip route get} for an address, including the error if there is no route. */
    private static String routeGet(Node node, String address, String... args) {
        return node.run(
                "sh", "-c", "ip route get " + address + ' ' + String.join(" ", args) + " 2>&1 || echo unreachable");
    }

    /** Covers an exit node, and subnet routes that were approved before such routes were rejected. */
    @Test
    @Tag("routes")
    void metadataAddressesNeverEnterTheOverlay() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node node = testbed.add("x");
            node.run("sh", "-ec", "ip route add default dev eth0; ip -6 route add default dev eth0");
            String before = listRules(node);
            PolicyRoutingRules rules =
                    new PolicyRoutingRules(new ProcessRunner(node.prefix()), new HostResources("wgf0"));
            RouteConfig exit = dualStackConfig(node, true);
            List<Prefix> halves = prefixes("0.0.0.0/1", "128.0.0.0/1", "::/1", "8000::/1");
            RouteConfig subnets = new RouteConfig(
                    exit.addresses(), exit.pools(), halves, Set.of(), exit.wireGuardPorts(), Set.of(), Set.of(), false);

            for (RouteConfig config : List.of(subnets, exit)) {
                rules.apply(config, RoutingCheck.NONE);
                for (String address : List.of("169.254.169.254", "100.100.100.200", "fd00:ec2::254")) {
                    assertTrue(routeGet(node, address).contains("dev eth0"), address);
                }
                for (String address : List.of("169.255.0.1", "fd00:ec3::254")) {
                    assertTrue(routeGet(node, address).contains("unreachable"), address);
                }
            }
            rules.apply(RouteConfig.empty(exit.wireGuardPorts()), RoutingCheck.NONE);
            assertEquals(before, listRules(node));
        }
    }
}
