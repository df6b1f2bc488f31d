package io.wgfabric.agent.wireguard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Prefix;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("host")
class ConfinementTest {
    private static final Pattern PACKETS = Pattern.compile("counter packets (\\d+)");

    private static Ways ways(Lab.Node node) {
        return new Ways(
                List.of(node.v4, node.v6),
                List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48")),
                List.of(),
                Set.of(Prefix.parse("100.64.9.0/24"), Prefix.parse("10.99.0.0/24")),
                Set.of(51820),
                Set.of(7443),
                Set.of(new Endpoint(Address.parse("100.64.8.1"), 7443)),
                false);
    }

    private static int counted(Lab.Node node) {
        return PACKETS.matcher(node.run("nft", "list", "table", "ip", "seen"))
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .sum();
    }

    /** The host's default route leads elsewhere, as with a VPN that wants everything. */
    @Test
    void whatIsForTheFabricLeavesByNoOtherInterface() {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        try (Lab lab = Lab.open()) {
            Lab.Node a = lab.add("a");
            Lab.Node b = lab.add("b");
            a.run("nft", "add table ip seen");
            a.run("nft", "add chain ip seen out { type filter hook postrouting priority 50; }");
            a.run("nft", "add rule ip seen out oifname eth0 ip daddr 100.64.0.0/16 counter");
            a.run("ip", "route", "add", "default", "via", b.underlay.toString());
            assertEquals(2, a.lostOf(2, b.v4));
            assertEquals(2, counted(a));

            Firewall firewall = new Firewall(new Commands(a.prefix()));
            Confinement confinement = new Confinement(firewall, a.interfaceName);
            confinement.keep(ways(a));
            assertEquals(2, a.lostOf(2, b.v4));
            assertEquals(2, counted(a));
            assertEquals(1, a.lostOf(1, Address.parse("100.64.9.1")), "nobody is there");
            assertEquals(3, counted(a), "but the host is in that network itself");

            confinement.keep(Ways.none(Set.of()));
            assertTrue(a.run("nft", "list", "tables").lines().allMatch("table ip seen"::equals));
            firewall.release();
        }
    }
}
