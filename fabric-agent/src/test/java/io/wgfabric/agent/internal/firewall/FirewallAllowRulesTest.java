package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FirewallAllowRulesTest {
    private static final Set<String> OVERLAY_INTERFACES = Set.of("wgf0");
    private static final List<Prefix> CGNAT_POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd00::/64"));

    /** The rules that Docker and tailscaled install at startup. */
    private static final List<String> FOREIGN_RULES = List.of(
            "-N DOCKER-USER",
            "-A DOCKER-USER -j RETURN",
            "-P FORWARD DROP",
            "-I FORWARD -j DOCKER-USER",
            "-N ts-input",
            "-I INPUT -j ts-input",
            "-A ts-input -s 100.64.0.0/10 ! -i tailscale0 -j DROP");

    @Test
    void addsNoRulesWithoutOtherFirewalls() {
        String acceptAll = "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n";
        assertEquals(List.of(), FirewallAllowRules.diff(acceptAll, OVERLAY_INTERFACES, true, CGNAT_POOLS));
    }

    /**
     * Tests the agent's allow rules with real iptables. They must be added, restored after a chain is rewritten, and
     * removed.
     */
    @Test
    @Tag("host")
    void addsOverlayExceptionsToDockerAndTailscaleChains() {
        assertTrue(ProcessRunner.locate("iptables") != null, "'iptables' is not installed");
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node node = testbed.add("n");
            FOREIGN_RULES.forEach(rule -> node.run(("iptables -w 5 " + rule).split(" ", -1)));
            String before = node.run("iptables", "-S");
            ProcessRunner runner = new ProcessRunner(node.prefix());
            new FirewallAllowRules(OVERLAY_INTERFACES, runner).apply(CGNAT_POOLS, true);
            String withExceptions = node.run("iptables", "-S");
            var missing = FirewallAllowRules.diff(withExceptions, OVERLAY_INTERFACES, true, CGNAT_POOLS);
            assertEquals(List.of(), missing, withExceptions);
            assertTrue(withExceptions.contains("-A ts-input -s 100.64.0.0/16 -i wgf0 "), withExceptions);
            assertTrue(withExceptions.indexOf("-i wgf0") < withExceptions.indexOf("! -i tailscale0"), withExceptions);
            assertEquals(
                    List.of(), FirewallConflictDetector.findInIptables("iptables", withExceptions, OVERLAY_INTERFACES));

            node.run("iptables", "-F", "ts-input");
            node.run("iptables", "-A", "ts-input", "-s", "100.64.0.0/10", "!", "-i", "tailscale0", "-j", "DROP");
            new FirewallAllowRules(OVERLAY_INTERFACES, runner).apply(CGNAT_POOLS, true);
            assertEquals(withExceptions, node.run("iptables", "-S"));

            new FirewallAllowRules(OVERLAY_INTERFACES, runner).apply(List.of(), false);
            assertEquals(before, node.run("iptables", "-S"));
        }
    }
}
