package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.PingStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Nodes at rest leave out heartbeats and looks at their peers. Faults still show as soon as they would without that. */
@Tag("presence")
final class AtRestTest extends LabTest {
    /** With so many peers, one at rest compares all of its pairs every 15 s. */
    private static final int PEERS = 18;

    private final List<FabricNode> peers = IntStream.rangeClosed(1, PEERS)
            .mapToObj(number -> peer("p" + number))
            .toList();

    AtRestTest() {
        super(3, "at rest", "measured");
        fabric.awaitMesh();
    }

    /** Returns the number of heartbeats that all managers have taken. */
    private double heartbeats() {
        return fabric.managers().stream()
                .flatMap(manager -> fabric.restClient()
                        .send(manager, "GET", "/metrics", "-", null)
                        .body()
                        .lines())
                .filter(line -> line.startsWith("fabric_http_requests_seconds_count") && line.contains("/v1/heartbeat"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Returns the names of the nodes to which any of these managers gives such a status. */
    private Set<String> named(List<FabricNode> managers, Predicate<String> status) {
        Set<String> names = new TreeSet<>();
        for (FabricNode manager : managers) {
            for (JsonNode row :
                    fabric.restClient().get(manager, "/v1/nodes").orElseThrow().path("items")) {
                if (status.test(row.path("status").asString())) {
                    names.add(row.path("name").asString());
                }
            }
        }
        return names;
    }

    @Test
    @Order(1)
    void nodesStayOnlineWithFewHeartbeats() {
        await(
                "all are online",
                () -> named(fabric.managers(), status -> !status.equals("online"))
                        .isEmpty());
        int nodes = fabric.nodes().size();
        double[] each = {0};
        // Without rest a node sends five in that time, and one or two more to a second manager.
        Await.until("each node sends one heartbeat to each of two managers", () -> {
            double before = heartbeats();
            assertFalse(
                    Await.poll(
                            PresenceTracker.IDLE_HEARTBEAT_INTERVAL,
                            () -> !named(fabric.managers(), status -> !status.equals("online"))
                                    .isEmpty()),
                    "a node is not online");
            each[0] = (heartbeats() - before) / nodes;
            return each[0] <= 2.5;
        });
        table.row("heartbeats of a node in 25 s", "%.1f".formatted(each[0]));
    }

    @Test
    @Order(2)
    void aPulledCableAndAFrozenAgentAreReportedOffline() {
        FabricNode pulled = peers.get(0);
        FabricNode frozen = peers.get(1);
        pulled.disconnect();
        frozen.pause();
        long began = System.nanoTime();
        for (FabricNode manager : fabric.managers()) {
            await(
                    "both are offline",
                    () -> named(List.of(manager), "offline"::equals).equals(Set.of("p1", "p2")));
        }
        Duration shown = Durations.since(began);
        pulled.reconnect();
        frozen.unpause();
        table.row("a pulled cable and a frozen agent show after", shown);
        latencyTarget("failed nodes are reported offline", 15, shown);
        await("both are back", () -> named(fabric.managers(), "offline"::equals).isEmpty());
    }

    @Test
    @Order(3)
    void aPeerThatSomebodyRemovesIsBackSoonAfterItIsNeeded() {
        FabricNode one = peers.get(2);
        FabricNode other = peers.get(3);
        one.runChecked("wg", "set", FabricNode.INTERFACE, "peer", other.publicKey(), "remove");
        try (PingStream unanswered = one.startPing(other.v4(), Duration.ofSeconds(1))) {
            Duration back = await("the entry is back", () -> one.isDirect(other));
            table.row("an entry that was removed is back after", back);
            latencyTarget("a deleted peer entry is restored", 7, back);
            unanswered.awaitReplies(1);
        }
    }

    @Test
    @Order(4)
    void noPeerIsOfflineBecauseItsManagerVanishes() {
        // The peers listen to the manager at which they joined.
        FabricNode gone = fabric.managers().get(0);
        List<FabricNode> others = fabric.managers().subList(1, 3);
        gone.disconnect();
        Set<String> offline = new TreeSet<>();
        assertFalse(
                Await.poll(PresenceTracker.IDLE_HEARTBEAT_INTERVAL, () -> {
                    offline.addAll(named(others, "offline"::equals));
                    return offline.stream().anyMatch(name -> !name.equals(gone.name()));
                }),
                offline::toString);
        assertEquals(Set.of(gone.name()), offline);
    }
}
