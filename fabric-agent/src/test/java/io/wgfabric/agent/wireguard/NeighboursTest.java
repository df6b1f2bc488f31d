package io.wgfabric.agent.wireguard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Prefix;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class NeighboursTest {
    private static final Set<String> FABRIC = Set.of("wgf0");
    private static final List<Prefix> SHARED = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd00::/64"));

    /** The rules that Docker and Tailscale's agent set when they start. */
    private static final List<String> OTHERS = List.of(
            "-N DOCKER-USER",
            "-A DOCKER-USER -j RETURN",
            "-P FORWARD DROP",
            "-I FORWARD -j DOCKER-USER",
            "-N ts-input",
            "-I INPUT -j ts-input",
            "-A ts-input -s 100.64.0.0/10 ! -i tailscale0 -j DROP");

    @Test
    void whereNobodyElseHasAFirewallThereIsNothingToDo() {
        String open = "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n";
        assertEquals(List.of(), Neighbours.changes(open, FABRIC, true, SHARED));
    }

    /**
     * The real system gets the rules: they are put, left alone, put again after the others have begun anew, and taken
     * away.
     */
    @Test
    @Tag("host")
    void dockerAndTailscaleLetTheFabricThroughAndNothingElse() {
        assertTrue(Commands.locate("iptables") != null, "'iptables' is not installed");
        try (Lab lab = Lab.open()) {
            Lab.Node node = lab.add("n");
            OTHERS.forEach(rule -> node.run(("iptables -w 5 " + rule).split(" ", -1)));
            String before = node.run("iptables", "-S");
            Commands there = new Commands(node.prefix());
            new Neighbours(FABRIC, there).keep(SHARED, true);
            String opened = node.run("iptables", "-S");
            assertEquals(List.of(), Neighbours.changes(opened, FABRIC, true, SHARED), opened);
            assertTrue(opened.contains("-A ts-input -s 100.64.0.0/16 -i wgf0 "), opened);
            assertTrue(opened.indexOf("-i wgf0") < opened.indexOf("! -i tailscale0"), opened);
            assertEquals(List.of(), Obstacles.inIptables("iptables", opened, FABRIC));

            node.run("iptables", "-F", "ts-input");
            node.run("iptables", "-A", "ts-input", "-s", "100.64.0.0/10", "!", "-i", "tailscale0", "-j", "DROP");
            new Neighbours(FABRIC, there).keep(SHARED, true);
            assertEquals(opened, node.run("iptables", "-S"));

            new Neighbours(FABRIC, there).keep(List.of(), false);
            assertEquals(before, node.run("iptables", "-S"));
        }
    }
}
