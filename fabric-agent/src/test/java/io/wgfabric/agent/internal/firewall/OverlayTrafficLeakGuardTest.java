package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("host")
class OverlayTrafficLeakGuardTest {
    private static final Pattern PACKETS = Pattern.compile("counter packets (\\d+)");

    private static RouteConfig routeConfig(WireGuardTestbed.Node node) {
        return new RouteConfig(
                List.of(node.v4, node.v6),
                List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48")),
                List.of(),
                Set.of(Prefix.parse("100.64.9.0/24"), Prefix.parse("10.99.0.0/24")),
                Set.of(51820),
                Set.of(7443),
                Set.of(new Endpoint(Address.parse("100.64.8.1"), 7443)),
                false);
    }

    private static int egressPackets(WireGuardTestbed.Node node) {
        return PACKETS.matcher(node.run("nft", "list", "table", "ip", "seen"))
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .sum();
    }

    /** Verifies that overlay packets do not leak through the host's default route, such as another VPN's. */
    @Test
    void dropsOverlayPacketsOnOtherInterfaces() {
        assertTrue(NftablesFirewall.isInstalled(), "'nft' is not installed");
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node a = testbed.add("a");
            WireGuardTestbed.Node b = testbed.add("b");
            a.run("nft", "add table ip seen");
            a.run("nft", "add chain ip seen out { type filter hook postrouting priority 50; }");
            a.run("nft", "add rule ip seen out oifname eth0 ip daddr 100.64.0.0/16 counter");
            a.run("ip", "route", "add", "default", "via", b.underlay.toString());
            assertEquals(2, a.countLostPings(2, b.v4));
            assertEquals(2, egressPackets(a));

            NftablesFirewall firewall = new NftablesFirewall(new ProcessRunner(a.prefix()));
            OverlayTrafficLeakGuard leakGuard = new OverlayTrafficLeakGuard(firewall, a.interfaceName);
            leakGuard.apply(routeConfig(a));
            assertEquals(2, a.countLostPings(2, b.v4));
            assertEquals(2, egressPackets(a));
            assertEquals(1, a.countLostPings(1, Address.parse("100.64.9.1")), "no host should respond at this address");
            assertEquals(3, egressPackets(a), "packets to a directly attached subnet should not be dropped");

            leakGuard.apply(RouteConfig.empty(Set.of()));
            assertTrue(a.run("nft", "list", "tables").lines().allMatch("table ip seen"::equals));
            firewall.release();
        }
    }
}
