package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.firewall.FirewallConflictDetector.Conflict;
import io.wgfabric.agent.internal.firewall.FirewallConflictDetector.Hook;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.agent.internal.system.ProcessRunner;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FirewallConflictDetectorTest {
    private static final String FORWARD_DROP = "-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n";

    @Test
    void tablesOfThisNodeAndOfRunningAgentsAreNoLeftovers() {
        String listing = Stream.concat(new HostResources("wgf0").tables().stream(), Stream.of("wgfabric_other0"))
                .flatMap(table -> Stream.of(table, table + HostResources.TABLE_COPY_SUFFIX))
                .map(table -> "{'table': {'family': 'inet', 'name': '" + table + "'}}, ")
                .collect(Collectors.joining(
                        "",
                        "{'nftables': [{'table': {'family': 'ip', 'name': 'filter'}}, ",
                        "{'table': {'family': 'netdev', 'name': 'wgfabric_queue_old0'}}]}"))
                .replace('\'', '"');
        assertEquals(
                List.of("table netdev wgfabric_queue_old0"),
                FirewallConflictDetector.tablesOfOtherNodes(new NftablesListing(listing), Set.of("wgf0")));
    }

    private static List<String> fixCommands(String program, String listing) {
        return FirewallConflictDetector.findInIptables(program, listing, Set.of("wgf0", "wgf1")).stream()
                .map(Conflict::fixCommand)
                .toList();
    }

    @Test
    void reportsForwardDropPolicyWithFixCommand() {
        String allowSpare = "iptables -I FORWARD -i wgf1 -j ACCEPT && iptables -I FORWARD -o wgf1 -j ACCEPT";
        assertEquals(List.of(), fixCommands("iptables", "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n"));
        assertEquals(
                List.of("iptables -I FORWARD -i wgf0 -j ACCEPT && iptables -I FORWARD -o wgf0 -j ACCEPT && "
                        + allowSpare),
                fixCommands("iptables", FORWARD_DROP));
        String oneAllowed = FORWARD_DROP + "-A FORWARD -i wgf0 -j ACCEPT\n";
        assertEquals(List.of(allowSpare), fixCommands("iptables", oneAllowed));
        assertEquals(List.of(), fixCommands("iptables", oneAllowed + "-A FORWARD -i wgf1 -j ACCEPT\n"));
        String docker = oneAllowed + "-N DOCKER-USER\n";
        assertEquals(List.of(allowSpare), fixCommands("iptables", docker));
        assertEquals(List.of(), fixCommands("iptables", docker + "-A DOCKER-USER -i wgf1 -j ACCEPT\n"));
        assertEquals(
                List.of("ufw route allow in on wgf1 && ufw route allow out on wgf1"),
                fixCommands("ip6tables", oneAllowed + "-N ufw6-user-forward\n"));
    }

    /** Tests that the suggested commands resolve firewall conflicts. Runs them against real nftables. */
    @Test
    @Tag("host")
    void detectsAndFixesNftablesDropChains() {
        assertTrue(NftablesFirewall.isInstalled(), "'nft' is not installed");
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node node = testbed.add("n");
            node.run("nft", "add table inet mine");
            node.run("nft", "add chain inet mine in { type filter hook input priority 0; policy drop; }");
            node.run("nft", "add chain inet mine through { type filter hook forward priority 0; policy drop; }");
            ProcessRunner runner = new ProcessRunner(node.prefix());
            List<Conflict> conflicts = FirewallConflictDetector.find(Set.of("wgf0", "wgf1"), runner);
            assertEquals(
                    List.of(Hook.INPUT, Hook.FORWARD),
                    conflicts.stream().map(Conflict::hook).toList());
            conflicts.forEach(conflict -> node.run("sh", "-c", conflict.fixCommand()));
            assertEquals(List.of(), FirewallConflictDetector.find(Set.of("wgf0", "wgf1"), runner));
        }
    }

    @Test
    @Tag("host")
    void reportsOnlyTablesOfOtherNodesWithoutInterface() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node node = testbed.add("n");
            for (String table : List.of("wgf0", "ports_lo", "out_wgf01", "ports_wgf01")) {
                node.run("nft", "add table inet wgfabric_" + table);
            }
            ProcessRunner runner = new ProcessRunner(node.prefix());

            List<Conflict> conflicts = FirewallConflictDetector.find(Set.of("wgf0", "wgf1"), runner);

            assertEquals(1, conflicts.size());
            node.run("sh", "-c", conflicts.get(0).fixCommand());
            assertEquals(
                    List.of("table inet wgfabric_wgf0", "table inet wgfabric_ports_lo"),
                    runner.run("nft", "list", "tables").text().lines().toList());
        }
    }
}
