package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.manager.server.ServerSettings;
import io.wgfabric.scale.dataplane.Conversations.Pair;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Keys rotate while every packet is counted: three managers, four peers, 200 datagrams a second in each direction and a
 * TCP stream out of the rotating node.
 *
 * <ul>
 *   <li>{@code -Dfabric.rotations=10}: how many in a row; 2 if not given
 *   <li>{@code -Dfabric.kills=10}: how often the agent is killed while it rotates; 2 if not given
 *   <li>{@code -Dfabric.seed=N}: repeats the moments at which it is killed, as far as processes can
 * </ul>
 */
@Tag("dataplane")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class RotationTest {
    private static final int ROTATIONS = Integer.getInteger("fabric.rotations", 2);
    private static final int KILLS = Integer.getInteger("fabric.kills", 2);

    /**
     * The time for which a node is cut off: long enough to be called offline, not so long that the rotation goes on
     * without it.
     */
    private static final Duration CUT_OFF = Duration.ofSeconds(20);

    private final FabricCluster fabric = Traffic.shared();
    private final Rotations rotations = new Rotations(fabric);
    private final Traffic traffic = new Traffic(fabric);

    private FabricNode peer(int number) {
        return fabric.node("p" + number);
    }

    private Traffic.Outcome talking(String name, Set<FabricNode> without, Function<Conversations, String> act) {
        List<Pair> pairs = Pair.star(peer(1), fabric.peers());
        return traffic.during(name, pairs, new Pair(peer(1), peer(2)), without, act);
    }

    private static void assertFlawless(Traffic.Outcome outcome) {
        assertEquals(List.of(), outcome.faults());
    }

    @Test
    @Order(1)
    @Tag("smoke")
    void rotationsByHandLoseNothing() {
        assertFlawless(talking("by hand", Set.of(), talk -> {
            return "rotations: " + Durations.format(rotations.byHand(peer(1), ROTATIONS));
        }));
    }

    @Test
    @Order(1)
    void rotationsByAgeLoseNothing() {
        // The age is of all nodes: each of the seven gets new keys again and again, one after the other.
        assertFlawless(talking("unattended, of all seven nodes", Set.of(), talk -> {
            List<Duration> took = new ArrayList<>();
            fabric.runCliJson("mesh", "set", "--rotate-every", "10s");
            try {
                for (int round = 0; round < ROTATIONS; round++) {
                    took.add(rotations.awaitNewKeys(fabric.nodes()));
                }
            } finally {
                fabric.runCliJson("mesh", "set", "--rotate-every", "never");
            }
            Await.until("all are at rest", () -> fabric.nodes().stream().allMatch(rotations::isAtRest));
            return "all seven had new keys, begun and ended unasked, after " + Durations.format(took);
        }));
    }

    @Test
    @Order(2)
    void severalNodesThatRotateAtOnceLoseNothing() {
        List<FabricNode> three = fabric.peers().subList(0, 3);
        List<Pair> pairs = Pair.all(fabric.peers());
        assertFlawless(traffic.during("three at once", pairs, new Pair(peer(1), peer(2)), Set.of(), talk -> {
            List<Duration> took = new ArrayList<>();
            for (int round = 0; round < Math.max(1, ROTATIONS / 3); round++) {
                Map<FabricNode, Set<String>> before = rotations.keys(three);
                three.forEach(rotations::begin);
                took.add(rotations.awaitEnd(before));
            }
            return "rotations of three nodes at once: " + Durations.format(took);
        }));
    }

    @Test
    @Order(3)
    void aLeaderThatIsKilledInTheMiddleCostsNoPacket() {
        assertFlawless(talking("the leader is killed in the middle", Set.of(), talk -> {
            FabricNode leader = fabric.leader();
            Map<FabricNode, Set<String>> before = rotations.keys(List.of(peer(1)));
            rotations.begin(peer(1));
            Await.until("pairs move", () -> rotations.phase(peer(1)).startsWith("move"));
            String phase = rotations.phase(peer(1));
            leader.kill();
            Duration took;
            try {
                took = rotations.awaitEnd(before);
            } finally {
                leader.restart();
            }
            return leader + " led and was killed in " + phase + "; rotation: " + Durations.format(took);
        }));
    }

    @Test
    @Order(4)
    void aPeerThatIsAwayCostsTheOthersNothingAndCatchesUp() {
        FabricNode away = peer(4);
        assertFlawless(talking("p4 has its cable pulled", Set.of(away), talk -> {
            away.disconnect();
            List<Duration> took;
            try {
                took = rotations.byHand(peer(1), 1);
            } finally {
                away.reconnect();
            }
            Duration back = talk.awaitAll(direction -> true, Await.DEFAULT_TIMEOUT);
            return "rotation: " + Durations.format(took) + "; all pairs of p4 up after its return: "
                    + Durations.format(back);
        }));
    }

    @Test
    @Order(4)
    void aPeerThatIsCutOffFromTheManagersForAWhileLosesNothing() {
        FabricNode alone = peer(4);
        assertFlawless(talking("p4 reaches no manager for a while", Set.of(), talk -> {
            Map<FabricNode, Set<String>> before = rotations.keys(List.of(peer(1)));
            isolate(alone, true);
            try {
                rotations.begin(peer(1));
                LockSupport.parkNanos(CUT_OFF.toNanos());
            } finally {
                isolate(alone, false);
            }
            return "cut off for " + Durations.format(CUT_OFF) + "; rotation over after another "
                    + Durations.format(List.of(rotations.awaitEnd(before)));
        }));
    }

    @Test
    @Order(5)
    void aRotationWhoseNodeStopsIsGivenUpAndItsPairsStay() {
        assertFlawless(talking("p1's agent stops in the middle", Set.of(), talk -> {
            rotations.begin(peer(1));
            Await.until("pairs move", () -> rotations.phase(peer(1)).startsWith("move"));
            String phase = rotations.phase(peer(1));
            peer(1).kill();
            Duration given = Await.until("it is given up", () -> rotations.isAtRest(peer(1)));
            Duration still = talk.awaitAll(direction -> true, Duration.ofSeconds(5));
            peer(1).restart();
            Duration settled = Await.until("it is at rest", () -> isSettled(peer(1)));
            return "killed in " + phase + "; over after " + Durations.format(given)
                    + "; all pairs talk then ("
                    + Durations.format(still) + "), settled "
                    + Durations.format(settled) + " after its return";
        }));
    }

    private boolean isSettled(FabricNode node) {
        return rotations.isAtRest(node)
                && rotations.show(node).path("status").asString("").equals("online");
    }

    @Test
    @Order(6)
    void anAgentThatIsKilledWhileItRotatesLeavesNoPairDark() {
        long seed = Long.getLong("fabric.seed", new Random().nextInt(1_000_000));
        Random random = new Random(seed);
        assertFlawless(talking("kill -9 of the rotating agent, seed " + seed, Set.of(), talk -> {
            StringBuilder told = new StringBuilder();
            for (int kill = 0; kill < KILLS; kill++) {
                Map<FabricNode, Set<String>> before = rotations.keys(List.of(peer(1)));
                rotations.begin(peer(1));
                int millis = random.nextInt(2_500);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
                String phase = rotations.phase(peer(1));
                peer(1).kill();
                peer(1).restart();
                Duration over = Await.until("the rotation ends", () -> isSettled(peer(1)));
                boolean turned =
                        fabric.publicKeys(peer(1)).stream().noneMatch(before.getOrDefault(peer(1), Set.of())::contains);
                Duration talked = talk.awaitAll(direction -> true, Duration.ofSeconds(10));
                told.append("killed after ")
                        .append(millis)
                        .append(" ms in ")
                        .append(phase.isEmpty() ? "rest" : phase)
                        .append(": ")
                        .append(turned ? "completed" : "given up")
                        .append(" after ")
                        .append(Durations.format(over))
                        .append(", all pairs talk after ")
                        .append(Durations.format(talked))
                        .append('\n');
            }
            return told.toString();
        }));
    }

    /** Cuts a peer off from all managers, or lets it talk to them again; its tunnels carry packets all the while. */
    private static void isolate(FabricNode peer, boolean cut) {
        String rules = """
                add table inet cut
                add chain inet cut in { type filter hook input priority 0 ; }
                add rule inet cut in tcp sport %1$d drop
                add chain inet cut out { type filter hook output priority 0 ; }
                add rule inet cut out tcp dport %1$d drop
                """;
        peer.host().runChecked("nft", cut ? rules.formatted(ServerSettings.DEFAULT_PORT) : "delete table inet cut");
    }
}
