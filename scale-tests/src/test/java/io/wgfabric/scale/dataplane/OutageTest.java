package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Role;
import io.wgfabric.scale.dataplane.Conversations.Direction;
import io.wgfabric.scale.dataplane.Conversations.Pair;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * All managers are dead for a while, and come back.
 *
 * <ul>
 *   <li>{@code -Dfabric.outage.seconds=600}: for how long; 30 if not given. A session of WireGuard lives 180 s, so only
 *       an outage of 200 s and more shows that pairs agree on new sessions without a manager
 * </ul>
 */
@Tag("dataplane")
final class OutageTest {
    private static final Duration OUTAGE = Duration.ofSeconds(Integer.getInteger("fabric.outage.seconds", 30));

    /**
     * The time between two datagrams of a direction. All pairs talk at once, and two processors must have time for the
     * rest.
     */
    private static final Duration PERIOD = Duration.ofMillis(50);

    /** The time for new sessions: longer than WireGuard waits for an answer before it begins one: 10 s and 5 s. */
    private static final Duration REBUILT = Duration.ofSeconds(30);

    private final FabricCluster fabric = Traffic.shared();

    @Test
    void allPairsTalkOnWhileEveryManagerIsDead() {

        List<FabricNode> managers = fabric.managers();
        FabricNode restarted = fabric.node("p2");
        FabricNode rebuilt = fabric.node("p3");
        // This node is removed after fifteen seconds of silence, which is less than any outage.
        FabricNode ephemeral = fabric.addPeer(fabric.createToken(Role.PEER, 1, "--ephemeral", "--grace", "15s"));
        fabric.awaitMesh().requireComplete();
        int nodes = list().size();
        try (Conversations talk = Conversations.start(fabric, Pair.all(fabric.nodes()), PERIOD)) {
            talk.awaitAll(direction -> true, Await.DEFAULT_TIMEOUT);
            managers.forEach(FabricNode::kill);
            long dead = System.nanoTime();
            Await.sleep(Duration.ofNanos(OUTAGE.toNanos() / 3));

            restarted.kill();
            restarted.restart();
            rebuilt.kill();
            Interfaces.kill(rebuilt);
            long gone = System.nanoTime();
            rebuilt.restart();
            Duration up = talk.awaitAll(direction -> true, REBUILT);
            double dark = (System.nanoTime() - gone) / 1e9;
            Await.sleep(OUTAGE.minusNanos(System.nanoTime() - dead));
            double outage = (System.nanoTime() - dead) / 1e9;
            Duration stillUp = talk.awaitAll(direction -> true, Duration.ofSeconds(5));

            fabric.restart(managers);
            Duration converged = Await.until("all nodes are online and have the same", () -> agree(nodes));
            Await.sleep(Duration.ofSeconds(5));
            List<Direction> directions = talk.stop();
            List<Direction> untouched =
                    directions.stream().filter(each -> !each.touches(rebuilt)).toList();
            Traffic.report(
                    String.format(Locale.ROOT, "all managers dead for %.0f s", outage),
                    summary(
                                    "pairs of the node whose WireGuard was killed",
                                    directions.stream()
                                            .filter(each -> each.touches(rebuilt))
                                            .toList())
                            + summary("all other pairs", untouched)
                            + String.format(
                                    Locale.ROOT,
                                    "the killed WireGuard and its interface: all pairs talk again after %.1f s (of that"
                                            + " %.1f s after the agent's start)%n",
                                    dark,
                                    up.toMillis() / 1e3)
                            + "at the end of the outage every pair talked within " + Durations.format(stillUp)
                            + "\nafter the managers' return all nodes had the same within "
                            + Durations.format(converged));
            assertEquals(
                    List.of(),
                    untouched.stream().filter(each -> each.lost() > 0).toList());
            assertEquals(nodes, list().size(), "nobody is removed for a silence that nobody could hear");
        } finally {
            fabric.remove(ephemeral);
        }
    }

    /** Whether this many nodes are online, all with the same configuration. */
    private boolean agree(int nodes) {
        List<JsonNode> rows = list();
        return rows.size() == nodes
                && rows.stream().allMatch(row -> row.path("status").asString("").equals("online"))
                && rows.stream()
                                .map(row -> row.path("applied").asLong(-1))
                                .distinct()
                                .count()
                        == 1;
    }

    private static String summary(String what, List<Direction> directions) {
        long sent = directions.stream().mapToLong(Direction::sent).sum();
        long lost = directions.stream().mapToLong(Direction::lost).sum();
        double gap = directions.stream()
                .mapToDouble(each -> each.heard().longestGapMillis())
                .max()
                .orElse(0);
        return String.format(
                Locale.ROOT,
                "%s: %d directions, %d sent, %d lost, longest gap %.0f ms%n",
                what,
                directions.size(),
                sent,
                lost,
                gap);
    }

    private List<JsonNode> list() {
        return fabric.restClient()
                .sendWithRetry("GET", "/v1/nodes", null)
                .path("items")
                .valueStream()
                .toList();
    }
}
