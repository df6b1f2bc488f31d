package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.NativeCrypto;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.machine.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Measures the effect of each attacker alone on clients that are served beside it: requests, joins, and a rotation of
 * the key that signs configurations. The table is printed, and written to {@code target/siege/attackers.txt}.
 */
@Tag("siege")
final class AttackersTest {
    private static final int REQUESTS = 1_000;
    private static final int JOINS = 10;

    /** One request in this many is the first of a connection. */
    private static final int NEW_CONNECTION = 10;

    private static final int STRANGERS = 3_072;
    private static final Duration ROTATED = Duration.ofMinutes(2);
    private static final Duration CROWDED = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    @BeforeAll
    static void useNativeCrypto() {
        NativeCrypto.install();
    }

    @Test
    void nobodyStopsWhatOthersMayAskFor() throws Exception {
        Table table = new Table(
                "attacker",
                "connections made, held",
                "his requests",
                "largest manager",
                "of 1,000 requests answered",
                "median, worst",
                "10 joins: worst",
                "rotation of a key",
                "audit chain");
        try (FabricCluster managers = FabricCluster.of(3, 0)
                .withEngine(FabricCluster.Engine.PROCESS)
                .withJvmOptions(Attack.jvm("256m"))
                .start()) {
            // The first figures would be those of programs that have just started.
            measure(managers, "start");
            row(table, managers, "nobody", new Attack.Force(0, 1, false, false));
            row(table, managers, "strangers, one address", new Attack.Force(STRANGERS, 1, false, false));
            row(table, managers, "strangers, four addresses", new Attack.Force(STRANGERS, 4, false, false));
            row(table, managers, "a peer", new Attack.Force(0, 1, true, false));
            row(table, managers, "an operator", new Attack.Force(0, 1, false, true));
        }
        System.out.println(table);
        Path target = Files.createDirectories(Path.of("target", "siege"));
        Files.writeString(target.resolve("attackers.txt"), table.toString());
    }

    private void row(Table table, FabricCluster managers, String who, Attack.Force force) throws IOException {
        try (Attack attack = Attack.begin(folder.resolve(who.replaceAll("\\W", "")), managers, force)) {
            Await.until("a crowd", CROWDED, () -> attack.last().tried() >= force.strangers());
            List<String> served = measure(managers, who);
            assertTrue(attack.isAlive(), "the attacker has ended: " + who);
            List<String> cells = new ArrayList<>(List.of(
                    who,
                    attack.last().made() + ", " + attack.mostHeld(),
                    Long.toString(attack.last().asked()),
                    memory(managers)));
            cells.addAll(served);
            table.row(cells.toArray());
        }
    }

    /** Measures how clients are served, and returns it as the table's last cells. */
    private static List<String> measure(FabricCluster managers, String attacker) {
        ControlClient admin = managers.adminClient();
        String token = managers.createToken(Role.PEER, 0).text();
        Histogram joins = new Histogram(3);
        List<JoinedNode> joined = new ArrayList<>();
        for (int i = 0; i < JOINS; i++) {
            String name = attacker.replaceAll("\\W", "") + "-" + i;
            int number = i;
            time(
                    joins,
                    () -> joined.add(JoinedNode.join(
                            name, token, managers.apiAddresses(), JoinedNode.endpoints(number, 1_000), false)));
        }
        Histogram requests = new Histogram(3);
        int answered = 0;
        // All of them ask, since a node that asks more than 200 times at once has to wait.
        List<ControlClient> members = joined.stream()
                .map(each -> new ControlClient(each.tls(), managers.apiAddresses(), null))
                .toList();
        for (int i = 0; i < REQUESTS; i++) {
            int who = i % JOINS;
            // A new connection has to get through the crowd.
            ControlClient client = i / JOINS % NEW_CONNECTION == 0
                    ? new ControlClient(joined.get(who).tls(), managers.apiAddresses(), null)
                    : members.get(who);
            try {
                time(requests, () -> client.call("GET", "/v1/netmap", null, String.class));
                answered++;
            } catch (ControlException e) {
                System.out.println(attacker + ": " + e.getMessage());
            }
        }
        assertEquals(REQUESTS, answered, attacker);
        long start = System.nanoTime();
        admin.call("POST", "/v1/signing-keys/config/rotate", null, String.class);
        Await.until(
                "a new key that signs",
                ROTATED,
                () -> config(admin).path("used").asInt()
                        == config(admin).path("newest").asInt());
        Duration rotated = Duration.ofNanos(System.nanoTime() - start);
        int oldest = config(admin).path("oldest").asInt();
        admin.call("POST", "/v1/signing-keys/config/retire", Map.of("generation", oldest), String.class);
        JsonNode first = Json.mapper()
                .readTree(admin.call("GET", "/v1/audit?limit=1&after=0", null, String.class))
                .path("items")
                .path(0);
        assertEquals(1, first.path("number").asLong(), "the first entry of the audit chain: " + first);
        return List.of(
                Integer.toString(answered),
                millis(requests.getValueAtPercentile(50)) + ", " + millis(requests.getMaxValue()),
                millis(joins.getMaxValue()),
                String.format(Locale.ROOT, "%.1f s", rotated.toMillis() / 1_000.0),
                "whole");
    }

    private static JsonNode config(ControlClient admin) {
        for (JsonNode key : Json.mapper()
                .readTree(admin.call("GET", "/v1/signing-keys", null, String.class))
                .path("items")) {
            if (key.path("key").asString().equals("config")) {
                return key;
            }
        }
        throw new IllegalStateException("no key for configurations");
    }

    private static void time(Histogram histogram, Runnable task) {
        long start = System.nanoTime();
        task.run();
        histogram.recordValue((System.nanoTime() - start) / 1_000);
    }

    private static String millis(long micros) {
        return String.format(Locale.ROOT, "%.0f ms", micros / 1_000.0);
    }

    private static String memory(FabricCluster managers) throws IOException {
        double largest = Usage.of(Usage.processes(managers)).stream()
                .mapToDouble(Usage::residentMib)
                .max()
                .orElseThrow();
        return String.format(Locale.ROOT, "%.0f MiB", largest);
    }
}
