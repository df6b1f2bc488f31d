package io.wgfabric.agent.firewall;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.backend.WireGuardTestbed;
import io.wgfabric.agent.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.access.ClusterServices;
import io.wgfabric.core.access.FilterRule;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the packet filter with real nftables, between nodes with real WireGuard tunnels. */
@Tag("host")
class PacketFilterTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    /** An address in a subnet behind one of the nodes. */
    private static final Address PRINTER = Address.parse("192.168.7.9");

    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    @BeforeEach
    void requireNft() {
        assertTrue(NftablesFirewall.isInstalled(), "'nft' is not installed");
    }

    private static PacketFilter.Config config(Node node, FilterRule... rules) {
        return config(List.of(node.v4, node.v6), node.subnets, List.of(rules));
    }

    static PacketFilter.Config config(List<Address> own, List<Prefix> subnets, @Nullable List<FilterRule> rules) {
        return config(
                own,
                new ForwardingConfigurator.Config(false, POOLS, subnets, List.of()),
                rules == null ? null : new PacketFilter.Policy(rules, new ClusterServices(List.of(), List.of())));
    }

    private static PacketFilter.Config config(
            List<Address> own, ForwardingConfigurator.Config forwarding, PacketFilter.@Nullable Policy policy) {
        return new PacketFilter.Config(
                own.stream().map(Address::toPrefix).toList(), List.of(), List.of(), forwarding, policy);
    }

    private static FilterRule allowFrom(Node node, String... ports) {
        List<PortRange> ranges = Arrays.stream(ports).map(PortRange::parse).toList();
        return new FilterRule(List.of(node.v4.toPrefix(), node.v6.toPrefix()), null, ranges.isEmpty() ? null : ranges);
    }

    /**
     * Returns whether a TCP connection attempt passes the filter. Nothing listens on the port, so an accepted attempt
     * is refused and a dropped one times out.
     */
    static boolean canReach(Node from, Address to, int port) {
        ProcessRunner runner = new ProcessRunner(from.prefix());
        ProcessRunner.Result result = runner.run("timeout", "1", "bash", "-c", "</dev/tcp/" + to + "/" + port);
        assertFalse(result.isSuccess(), "no process should be listening on the port");
        return result.stderr().contains("refused");
    }

    private static NftablesFirewall firewall(Node node) {
        return new NftablesFirewall(new ProcessRunner(node.prefix()));
    }

    private static PacketFilter filter(Node node, NftablesFirewall firewall) {
        return new PacketFilter(firewall, node.interfaceName);
    }

    @Test
    void acceptsOnlyTrafficAllowedByRules() throws IOException {
        Node web = testbed.add("a");
        Node laptop = testbed.add("b");
        Node db = testbed.add("c");
        db.subnets = List.of(PRINTER.toPrefix());
        db.run("ip", "addr", "add", PRINTER.toString(), "dev", "lo");
        testbed.converge();
        NftablesFirewall firewall = firewall(db);
        PacketFilter filter = filter(db, firewall);
        assertEquals(
                "",
                filter.apply(
                        config(db, allowFrom(web, "tcp/5432", "tcp/8000-8010", "tcp/8005-8020")), HostInterfaces.NONE));

        for (Address address : List.of(db.v4, db.v6)) {
            assertTrue(canReach(web, address, 5432), "an allowed port should be reachable");
            assertTrue(canReach(web, address, 8020), "the last port of a range should be reachable");
            assertFalse(canReach(web, address, 22), "a port without a rule should be blocked");
            assertFalse(canReach(laptop, address, 5432), "a source without a rule should be blocked");
            assertTrue(
                    canReach(laptop, address, ClusterServices.ECHO_PORT),
                    "the cluster service port should always be reachable");
            assertEquals(0, laptop.countLostPings(1, address), "path probes should always be allowed");
        }
        for (Address address : List.of(laptop.v4, laptop.v6)) {
            assertTrue(canReach(db, address, 22), "replies to outbound connections should be allowed");
            assertEquals(0, db.countLostPings(1, address));
        }

        FilterRule printer = new FilterRule(List.of(web.v4.toPrefix()), db.subnets, List.of(PortRange.parse("icmp")));
        PacketFilter.Config config = config(db, allowFrom(web, "tcp/5432"), printer);
        filter.apply(config, HostInterfaces.NONE);
        assertEquals(1, laptop.countLostPings(1, PRINTER));
        WireGuardTestbed.PingStream blockedPing = laptop.startPing(PRINTER);
        for (int i = 0; i < 20; i++) {
            db.run("nft", "flush", "ruleset");
            assertFalse(
                    db.run("nft", "list", "tables").isEmpty(),
                    "the process-owned table should survive a ruleset flush");
            filter.apply(config, HostInterfaces.NONE);
        }
        WireGuardTestbed.PingStats blockedStats = blockedPing.stop();
        assertTrue(blockedStats.sent() > 20 && blockedStats.lost() >= blockedStats.sent() - 1, blockedStats::toString);
        assertFalse(canReach(laptop, db.v4, 22));
        WireGuardTestbed.PingStream flow = web.startPing(PRINTER);
        await().until(() -> Files.size(flow.log()) > 500);
        filter.apply(config(db, allowFrom(web, "tcp/5432")), HostInterfaces.NONE);
        long logSize = Files.size(flow.log());
        assertEquals(1, laptop.countLostPings(1, PRINTER), "the ping should time out, which takes one second");
        assertTrue(Files.size(flow.log()) < logSize + 500, "removing a rule should cut its established flows");
        flow.stop();

        // Publish a port with DNAT, as a container engine does.
        db.run(
                "nft",
                "add table ip nat; add chain ip nat pre { type nat hook prerouting priority dstnat; };"
                        + " add rule ip nat pre tcp dport 8080 redirect to 5432");
        assertFalse(canReach(web, db.v4, 8080), "the filter should match the port before DNAT");
        assertTrue(canReach(web, db.v4, 5432));

        filter.apply(
                config(List.of(db.v4), new ForwardingConfigurator.Config(true, POOLS, List.of(), db.subnets), null),
                HostInterfaces.NONE);
        assertFalse(canReach(laptop, PRINTER, 22), "a relay's own address in a relayed subnet should be blocked");
        assertFalse(canReach(laptop, PRINTER, 8080), "a port published at that address should be blocked too");
        assertTrue(canReach(laptop, db.v4, 8080));

        List<Prefix> hub = List.of(web.v4.toPrefix(), web.v6.toPrefix());
        var tenant = new ClusterServices(config.addresses(), hub);
        filter.apply(
                config(List.of(db.v4, db.v6), config.forwarding(), new PacketFilter.Policy(List.of(), tenant)),
                HostInterfaces.NONE);
        for (Address address : List.of(db.v4, db.v6)) {
            assertEquals(0, web.countLostPings(1, address), "path probes from the hub should be allowed");
            assertEquals(1, laptop.countLostPings(1, address), "pings from another tenant should be blocked");
        }

        filter.apply(config(List.of(db.v4), List.of(), null), HostInterfaces.NONE);
        await("all traffic is allowed without a policy").until(() -> canReach(laptop, db.v4, 22));
        firewall.release();
    }

    @Test
    void countsEachDroppedPacketOnceAcrossRuleChanges() {
        Node client = testbed.add("a");
        Node server = testbed.add("b");
        testbed.converge();
        NftablesFirewall firewall = firewall(server);
        PacketFilter filter = filter(server, firewall);
        var denied = new DropStatistics.DeniedConnection(client.v6, server.v6, PortRange.parse("udp/514"));
        assertEquals(Map.of(), filter.drops().totals());

        for (String allowedPort : List.of("tcp/80", "tcp/81", "tcp/82")) {
            filter.apply(config(server, allowFrom(client, allowedPort)), HostInterfaces.NONE);
            client.run("bash", "-c", "echo >/dev/udp/" + server.v6 + "/514");
            await().until(() -> filter.drops().recentlyDenied().equals(List.of(denied)));
        }

        assertEquals(
                Map.of(DropReason.POLICY, 3L, DropReason.EXTERNAL, 0L, DropReason.UNROUTED, 0L),
                filter.drops().totals());
        firewall.release();
    }

    @Test
    void nftAcceptsThousandRandomRules() {
        Random random = new Random(31);
        String[] portFormats = {"tcp/%d", "udp/%d", "tcp/%d-60000", "udp/%1$d-%1$d", "icmp", "tcp", "udp"};
        Node node = testbed.add("a");
        for (int count : new int[] {1, 10, 1_000}) {
            FilterRule[] rules = new FilterRule[count];
            for (int i = 0; i < count; i++) {
                Prefix from = Prefix.of(POOLS.get(0).at(random.nextInt(60_000)), 20 + random.nextInt(13));
                PortRange ports = PortRange.parse(
                        portFormats[random.nextInt(portFormats.length)].formatted(1 + random.nextInt(59_000)));
                rules[i] = new FilterRule(
                        List.of(from, node.v6.toPrefix()),
                        random.nextInt(4) == 0 ? List.of(Prefix.parse("0.0.0.0/0"), PRINTER.toPrefix()) : null,
                        random.nextInt(9) == 0 ? null : List.of(ports));
            }
            NftablesFirewall firewall = firewall(node);
            assertEquals("", filter(node, firewall).apply(config(node, rules), HostInterfaces.NONE));
            await("the copy that survives a flush")
                    .until(() -> node.run("nft", "list", "tables").contains("_held"));
            firewall.release();
            await().until(() -> !node.run("nft", "list", "tables").contains("_held"));
        }
    }

    /** Tests that errors are tracked separately for each nftables table. */
    @Test
    void tracksErrorsPerTable() {
        String validRules = "chain in { type filter hook input priority 0;\niifname \"none\" drop\n}\n";
        NftablesFirewall firewall = firewall(testbed.add("a"));
        String error = firewall.apply("refused", "no such words drop\n");
        assertTrue(error.startsWith("nft failed to load the firewall rules: "), error);
        assertEquals("", firewall.apply("taken", validRules));
        assertEquals(error, firewall.apply("refused", "no such words drop\n"));
        assertEquals("", firewall.apply("taken", validRules));
        firewall.release();
    }

    /** An exception would abort the reconcile pass, and leave the tunnel up under the previous rules. */
    @Test
    void reportsNftThatCannotRun() {
        PacketFilter filter = new PacketFilter(new NftablesFirewall(new ProcessRunner(List.of("/missing"))), "wgf0");
        for (List<Prefix> subnets : List.of(List.<Prefix>of(), List.of(PRINTER.toPrefix()))) {
            assertEquals(
                    "nft failed to load the firewall rules: program '/missing' is not installed",
                    filter.apply(config(List.of(), subnets, List.of()), HostInterfaces.NONE));
        }
    }

    @Test
    void replacesNftProcessBeforeItsHistoryGrowsLarge() {
        Node node = testbed.add("a");
        NftablesFlushProtection protection = new NftablesFlushProtection(new ProcessRunner(node.prefix()));
        protection.protect("small", "chain kept { }\n");
        protection.protect("large", "chain first { }\n" + " ".repeat(2 << 20));
        ProcessHandle first = ProcessHandle.current()
                .children()
                .filter(child -> child.info().commandLine().orElse("").endsWith("nft -i"))
                .max(Comparator.comparing(child -> child.info().startInstant().orElseThrow()))
                .orElseThrow();

        protection.protect("large", "chain updated { }\n");

        assertFalse(first.isAlive());
        await().until(() -> Stream.of("kept", "updated").allMatch(node.run("nft", "list", "ruleset")::contains));
        protection.stop();
    }

    /** Filter rules stay active after the agent stops. Another process can remove them. */
    @Test
    void rulesSurviveAgentRestart() {
        Node node = testbed.add("a");
        NftablesFirewall first = firewall(node);
        filter(node, first).apply(config(node), HostInterfaces.NONE);
        first.release();
        assertTrue(node.run("nft", "list", "ruleset").contains("hook prerouting"));
        filter(node, firewall(node)).remove();
        assertEquals("", node.run("nft", "list", "ruleset"));
    }
}
