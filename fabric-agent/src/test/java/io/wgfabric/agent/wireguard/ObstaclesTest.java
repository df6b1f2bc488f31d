package io.wgfabric.agent.wireguard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.wireguard.Obstacles.Obstacle;
import io.wgfabric.agent.wireguard.Obstacles.Way;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ObstaclesTest {
    private static final String CLOSED = "-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n";

    private static List<String> mends(String program, String shown) {
        return Obstacles.inIptables(program, shown, Set.of("wgf0", "wgf1")).stream()
                .map(Obstacle::mend)
                .toList();
    }

    @Test
    void whoForwardsNothingIsNamedWithTheLineThatMendsIt() {
        assertEquals(List.of(), mends("iptables", "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n"));
        assertEquals(
                List.of("iptables -I FORWARD -i wgf0 -j ACCEPT && iptables -I FORWARD -i wgf1 -j ACCEPT"),
                mends("iptables", CLOSED));
        String half = CLOSED + "-A FORWARD -i wgf0 -j ACCEPT\n";
        assertEquals(List.of("iptables -I FORWARD -i wgf1 -j ACCEPT"), mends("iptables", half));
        assertEquals(List.of(), mends("iptables", half + "-A FORWARD -i wgf1 -j ACCEPT\n"));
        assertEquals(List.of(), mends("iptables", CLOSED + "-N DOCKER-USER\n"));
        assertEquals(
                List.of("ufw route allow in on wgf1 && ufw route allow out on wgf1"),
                mends("ip6tables", half + "-N ufw6-user-forward\n"));
    }

    /** The advised commands open the chains of the real system. */
    @Test
    @Tag("host")
    void chainsOfNftablesAreFoundAndOpened() {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        try (Lab lab = Lab.open()) {
            Lab.Node node = lab.add("n");
            node.run("nft", "add table inet mine");
            node.run("nft", "add chain inet mine in { type filter hook input priority 0; policy drop; }");
            node.run("nft", "add chain inet mine through { type filter hook forward priority 0; policy drop; }");
            Commands there = new Commands(node.prefix());
            List<Obstacle> found = Obstacles.find(Set.of("wgf0", "wgf1"), there);
            assertEquals(
                    List.of(Way.IN, Way.THROUGH),
                    found.stream().map(Obstacle::way).toList());
            found.forEach(obstacle -> node.run("sh", "-c", obstacle.mend()));
            assertEquals(List.of(), Obstacles.find(Set.of("wgf0", "wgf1"), there));
        }
    }
}
