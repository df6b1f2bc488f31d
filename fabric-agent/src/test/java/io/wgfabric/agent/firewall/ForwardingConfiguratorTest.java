package io.wgfabric.agent.firewall;

import static io.wgfabric.agent.TestFixtures.prefixes;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.backend.WireGuardTestbed;
import io.wgfabric.agent.firewall.ForwardingConfigurator.Config;
import io.wgfabric.agent.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForwardingConfiguratorTest {
    private static final String OVERLAY = "{ \"wgf0\", \"wgf1\" }";

    @TempDir
    Path tempDir;

    private static final class InMemoryStateStore implements ForwardingConfigurator.StateStore {
        private Set<String> families = Set.of();

        @Override
        public Set<String> enabledFamilies() {
            return families;
        }

        @Override
        public void enabledFamilies(Set<String> newFamilies) {
            families = Set.copyOf(newFamilies);
        }
    }

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final ForwardingConfigurator forwarding =
            new ForwardingConfigurator(Set.of("wgf0", "wgf1"), store, new NftablesFirewall());

    /** Returns the nftables drop rules for one address family, without their common prefix. */
    private List<String> dropRules(Config config, String family) {
        return forwarding
                .renderRules(config, Set.of())
                .lines()
                .map(String::strip)
                .filter(line -> line.endsWith("drop") && line.contains("nfproto " + family))
                .map(line -> line.replace("iifname " + OVERLAY + " meta nfproto " + family + " ", ""))
                .toList();
    }

    @Test
    void restrictsForwardingToAdvertisedRoutes() {
        List<Prefix> pools = prefixes("10.9.0.0/24");
        Config requested =
                new Config(true, pools, prefixes("192.168.7.0/24", "10.0.0.0/8"), prefixes("192.168.8.0/24"));

        assertEquals(
                new Config(true, pools, prefixes("192.168.7.0/24"), prefixes("192.168.8.0/24")),
                requested.restrictTo(prefixes("192.168.7.0/24", "172.16.0.0/12", "10.9.0.0/24")));
        assertEquals(new Config(false, pools, List.of(), prefixes("192.168.8.0/24")), requested.restrictTo(List.of()));
    }

    @Test
    void relaysOnlyToPools() {
        Config hub = new Config(true, prefixes("10.9.0.0/24", "fd00::/64"), List.of(), List.of());
        assertEquals(
                List.of("oifname " + OVERLAY + " ip daddr != { 10.9.0.0/24 } drop", "oifname != " + OVERLAY + " drop"),
                dropRules(hub, "ipv4"));
        assertEquals(
                List.of("oifname " + OVERLAY + " ip6 daddr != { fd00::/64 } drop", "oifname != " + OVERLAY + " drop"),
                dropRules(hub, "ipv6"));
        assertFalse(forwarding.renderRules(hub, Set.of()).contains("masquerade"));
    }

    @Test
    void doesNotForwardFamilyWithoutPool() {
        assertEquals(
                List.of("oifname " + OVERLAY + " drop", "oifname != " + OVERLAY + " drop"),
                dropRules(new Config(true, prefixes("10.9.0.0/24"), List.of(), List.of()), "ipv6"));
    }

    @Test
    void hostWideForwardingDropsUnrelatedTraffic() {
        String rules =
                forwarding.renderRules(new Config(true, prefixes("fd00::/64"), List.of(), List.of()), Set.of("ipv6"));
        assertTrue(
                rules.contains("iifname != " + OVERLAY + " meta nfproto ipv6 ct state != { established, related } drop"
                        + " comment \"for the fabric alone: ipv6\"\n"),
                rules);
    }

    @Test
    void subnetRouterMasqueradesAndDoesNotRelay() {
        Config router =
                new Config(false, prefixes("10.9.0.0/24"), prefixes("192.168.7.0/24", "192.168.7.128/25"), List.of());
        assertEquals(
                List.of(
                        "oifname " + OVERLAY + " drop",
                        "oifname != " + OVERLAY + " ip daddr != { 192.168.7.0/24 } drop"),
                dropRules(router, "ipv4"));
        String rules = forwarding.renderRules(router, Set.of("ipv4"));
        assertTrue(
                rules.contains(
                        "oifname != " + OVERLAY + " ip saddr { 10.9.0.0/24 } ip daddr { 192.168.7.0/24 } masquerade\n"),
                rules);
        assertFalse(rules.contains("ip6 saddr"), rules);
    }

    /**
     * Verifies that a hub uses the overlay to reach another node's subnet. This holds even if the hub is directly
     * attached to that subnet.
     */
    @Test
    void hubForwardsToRemoteSubnetsOnlyThroughOverlay() {
        Config hub = new Config(true, prefixes("10.9.0.0/24"), prefixes("172.20.0.0/16"), prefixes("192.168.7.0/24"));
        assertEquals(
                List.of(
                        "oifname " + OVERLAY + " ip daddr != { 10.9.0.0/24, 192.168.7.0/24 } drop",
                        "oifname != " + OVERLAY + " ip daddr != { 172.20.0.0/16 } drop"),
                dropRules(hub, "ipv4"));
        String rules = forwarding.renderRules(hub, Set.of());
        assertTrue(rules.contains("ip daddr { 172.20.0.0/16 } masquerade"), rules);
    }

    private Path writeSysctl(String name, String value) throws IOException {
        Path file = tempDir.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, value);
    }

    @Test
    void skipsInterfaceSysctlWhenHostForwardsIpv6() throws IOException {
        Path v4 = writeSysctl("ipv4/conf/wgf0/forwarding", "0\n");
        Path v6 = writeSysctl("ipv6/conf/wgf0/force_forwarding", "0\n");
        Path host = writeSysctl("ipv6/conf/all/forwarding", "1\n");
        ForwardingConfigurator configurator =
                new ForwardingConfigurator(Set.of("wgf0", "wgf1"), store, tempDir, new NftablesFirewall());
        configurator.enableOnInterfaces();
        assertEquals("1", Files.readString(v4));
        assertEquals("0\n", Files.readString(v6));
        Files.writeString(host, "0\n");
        configurator.enableOnInterfaces();
        assertEquals("1", Files.readString(v6));
    }

    /** Checks that nft accepts a ruleset that contains every kind of forwarding rule. */
    @Test
    @Tag("host")
    void nftAcceptsGeneratedRules() throws IOException {
        assertTrue(ProcessRunner.locate("nft") != null, "'nft' is not installed");
        Config config = new Config(
                true,
                prefixes("10.9.0.0/24", "fd00::/64"),
                prefixes("0.0.0.0/0", "::/0", "192.168.7.0/24", "192.168.7.128/25", "fd07::/48"),
                prefixes("172.20.0.0/16", "fd08::/48"));
        Path file = Files.writeString(
                tempDir.resolve("rules"),
                "table inet wgfabric {\n" + forwarding.renderRules(config, Set.of("ipv4", "ipv6")) + "}\n");
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node node = testbed.add("f");
            node.run("nft", "-f", file.toString());
            String installed = node.run("nft", "list", "table", "inet", "wgfabric");
            assertEquals(2, installed.split("masquerade", -1).length - 1, installed);
            assertEquals(
                    2,
                    installed.split("for the fabric alone: ", -1).length - 1,
                    "rule comments should preserve the state for a restarted agent: " + installed);
        }
    }

    /**
     * Tests that the agent restores flushed nftables rules. Simulates {@code systemctl reload nftables}, which flushes
     * the rules while forwarding stays enabled.
     */
    @Test
    @Tag("host")
    void restoresFlushedRulesAcrossAgentRestarts() throws IOException {
        assertTrue(ProcessRunner.locate("nft") != null, "'nft' is not installed");
        writeSysctl("ipv4/conf/all/forwarding", "0\n");
        writeSysctl("ipv4/conf/wgf0/forwarding", "0\n");
        writeSysctl("ipv6/conf/all/forwarding", "1\n");
        Config gateway = new Config(false, prefixes("10.9.0.0/24"), prefixes("192.168.7.0/24"), List.of());
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node node = testbed.add("f");
            ProcessRunner runner = new ProcessRunner(node.prefix());
            AtomicInteger changeCount = new AtomicInteger();
            NftablesFirewall firewall = new NftablesFirewall(runner);
            ForwardingConfigurator first = new ForwardingConfigurator(Set.of("wgf0", "wgf1"), store, tempDir, firewall);
            firewall.onChange(changeCount::incrementAndGet);
            first.set(gateway);
            assertEquals(Set.of("ipv4"), store.enabledFamilies());
            String expected = node.run("nft", "list", "table", "inet", "wgfabric");
            assertTrue(expected.contains("for the fabric alone: ipv4"), expected);
            await().until(() -> {
                int before = changeCount.get();
                node.run("nft", "add", "table", "inet", "probe");
                node.run("nft", "delete", "table", "inet", "probe");
                return changeCount.get() > before;
            });

            int before = changeCount.get();
            node.run("nft", "flush", "ruleset");
            await().until(() -> changeCount.get() > before);
            first.set(gateway);
            assertEquals(expected, node.run("nft", "list", "table", "inet", "wgfabric"));
            firewall.release();

            node.run("nft", "flush", "ruleset");
            ForwardingConfigurator second =
                    new ForwardingConfigurator(Set.of("wgf0", "wgf1"), store, tempDir, new NftablesFirewall(runner));
            second.set(gateway);
            assertEquals(expected, node.run("nft", "list", "table", "inet", "wgfabric"));
            second.set(Config.NONE);
            await().until(() -> node.run("nft", "list", "ruleset").isEmpty());
            assertEquals("0", Files.readString(tempDir.resolve("ipv4/conf/all/forwarding")));
            assertEquals("1\n", Files.readString(tempDir.resolve("ipv6/conf/all/forwarding")));
        }
    }

    @Test
    void exitNodeBlocksUnadvertisedPrivateNetworks() {
        Config exit =
                new Config(false, prefixes("10.9.0.0/24"), prefixes("0.0.0.0/0", "192.168.7.0/24", "::/0"), List.of());
        List<String> v4 = dropRules(exit, "ipv4");
        String expectedStart = "oifname != " + OVERLAY + " ip daddr != { 192.168.7.0/24 } ip daddr { 0.0.";
        assertTrue(v4.get(1).startsWith(expectedStart), v4.get(1));
        for (String blocked : List.of("10.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "192.168.0.0/16")) {
            assertTrue(v4.get(1).contains(blocked), blocked);
        }
        assertEquals("oifname " + OVERLAY + " drop", v4.get(0), "packets should not be relayed back into the overlay");
        assertEquals(
                "oifname != " + OVERLAY + " ip6 daddr { ::/3, 4000::/2, 8000::/1 } drop",
                dropRules(exit, "ipv6").get(1));
        String rules = forwarding.renderRules(exit, Set.of());
        assertTrue(rules.contains("oifname != " + OVERLAY + " ip saddr { 10.9.0.0/24 } masquerade\n"), rules);
    }
}
