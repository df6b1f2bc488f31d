package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.lab.AdminClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.scale.agents.DosAttack.AttackConfig;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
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
 * Measures how denial-of-service attacks affect legitimate clients. For each kind of attacker, it covers requests,
 * joins and a rotation of the netmap signing key. The results are printed and written to {@code
 * target/dos/attackers.txt}.
 */
@Tag("attacks")
final class DosAttackImpactTest {
    private static final int REQUESTS = 1_000;
    private static final int JOINS = 10;

    private static final int REQUESTS_PER_NEW_CONNECTION = 10;

    private static final int FLOOD_CLIENTS = 3_072;
    private static final Duration ROTATION_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration FLOOD_TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    @BeforeAll
    static void useNativeCrypto() {
        NativeCryptoInstaller.install();
    }

    @Test
    void noAttackerBlocksLegitimateClients() throws Exception {
        MarkdownTable table = new MarkdownTable(
                "attacker",
                "connections opened, held",
                "attacker requests",
                "max manager memory",
                "successful requests of 1,000",
                "median, max latency",
                "max latency of 10 joins",
                "key rotation",
                "audit log");
        try (ClusterDriver cluster = ClusterDriver.of(3, 0)
                .withEngine(FabricCluster.Engine.PROCESS)
                .withJvmOptions(DosAttack.managerJvmOptions("256m"))
                .start()) {
            // Warm up the JVMs, so that the first row is comparable with the others.
            measure(cluster, "start");
            runAttack(table, cluster, "none", new AttackConfig(0, 1, false, false));
            runAttack(table, cluster, "anonymous, one address", new AttackConfig(FLOOD_CLIENTS, 1, false, false));
            runAttack(table, cluster, "anonymous, four addresses", new AttackConfig(FLOOD_CLIENTS, 4, false, false));
            runAttack(table, cluster, "malicious peer", new AttackConfig(0, 1, true, false));
            runAttack(table, cluster, "malicious operator", new AttackConfig(0, 1, false, true));
        }
        System.out.println(table);
        Path outputDirectory = Files.createDirectories(Path.of("target", "dos"));
        Files.writeString(outputDirectory.resolve("attackers.txt"), table.toString());
    }

    private void runAttack(MarkdownTable table, ClusterDriver cluster, String attacker, AttackConfig attackSpec)
            throws IOException {
        try (DosAttack attack =
                DosAttack.start(directory.resolve(attacker.replaceAll("\\W", "")), cluster, attackSpec)) {
            Await.until(
                    "the connection flood to build up",
                    FLOOD_TIMEOUT,
                    () -> attack.latestStats().connectAttempts() >= attackSpec.anonymousClients());
            List<String> measurements = measure(cluster, attacker);
            assertTrue(attack.isAlive(), "attacker process exited early: " + attacker);
            List<String> cells = new ArrayList<>(List.of(
                    attacker,
                    attack.latestStats().connects() + ", " + attack.maxOpenConnections(),
                    Long.toString(attack.latestStats().requests()),
                    peakMemory(cluster)));
            cells.addAll(measurements);
            table.addRow(cells.toArray());
        }
    }

    /** Measures the service that legitimate clients get during an attack. Returns the results as table cells. */
    private static List<String> measure(ClusterDriver cluster, String attacker) {
        ControlPlaneClient admin = AdminClientFactory.forCluster(cluster);
        String token = cluster.createToken(NodeRole.PEER, 0).text();
        Histogram joins = new Histogram(3);
        List<SimulatedNodeCredentials> joined = new ArrayList<>();
        for (int i = 0; i < JOINS; i++) {
            String name = attacker.replaceAll("\\W", "") + "-" + i;
            var endpoints = SimulatedNodeCredentials.endpoints(i, 1_000);
            List<String> managers = cluster.apiAddresses();
            recordLatency(
                    joins, () -> joined.add(SimulatedNodeCredentials.join(name, token, managers, endpoints, false)));
        }
        Histogram requests = new Histogram(3);
        int succeeded = 0;
        // Spread the requests over all nodes, because a node is rate-limited after a burst of 200.
        List<ControlPlaneClient> clients = joined.stream()
                .map(node -> new ControlPlaneClient(node.tls(), cluster.apiAddresses(), null))
                .toList();
        for (int i = 0; i < REQUESTS; i++) {
            int clientIndex = i % JOINS;
            // A new connection has to compete with the attacker's connections.
            ControlPlaneClient client = i / JOINS % REQUESTS_PER_NEW_CONNECTION == 0
                    ? new ControlPlaneClient(joined.get(clientIndex).tls(), cluster.apiAddresses(), null)
                    : clients.get(clientIndex);
            try {
                recordLatency(requests, () -> client.call("GET", "/v1/netmap", null, String.class));
                succeeded++;
            } catch (ControlPlaneException e) {
                System.out.println(attacker + ": " + e.getMessage());
            }
        }
        assertEquals(REQUESTS, succeeded, attacker);
        long start = System.nanoTime();
        admin.call("POST", "/v1/signing-keys/netmap/rotate", null, String.class);
        Await.until(
                "the new signing key to become active",
                ROTATION_TIMEOUT,
                () -> netmapSigningKey(admin).path("active").asInt()
                        == netmapSigningKey(admin).path("newest").asInt());
        Duration rotationTime = Duration.ofNanos(System.nanoTime() - start);
        int oldestGeneration = netmapSigningKey(admin).path("oldest").asInt();
        admin.call("POST", "/v1/signing-keys/netmap/retire", Map.of("generation", oldestGeneration), String.class);
        JsonNode firstEntry = items(admin, "/v1/audit?limit=1&after=0").path(0);
        assertEquals(1, firstEntry.path("number").asLong(), "audit log must still start at entry 1: " + firstEntry);
        return List.of(
                Integer.toString(succeeded),
                formatMillis(requests.getValueAtPercentile(50)) + ", " + formatMillis(requests.getMaxValue()),
                formatMillis(joins.getMaxValue()),
                String.format(Locale.ROOT, "%.1f s", rotationTime.toMillis() / 1_000.0),
                "intact");
    }

    private static JsonNode items(ControlPlaneClient admin, String path) {
        return Json.mapper()
                .readTree(admin.call("GET", path, null, String.class))
                .path("items");
    }

    private static JsonNode netmapSigningKey(ControlPlaneClient admin) {
        for (JsonNode key : items(admin, "/v1/signing-keys")) {
            if (key.path("key").asString().equals("netmap")) {
                return key;
            }
        }
        throw new IllegalStateException("netmap signing key not found");
    }

    private static void recordLatency(Histogram histogram, Runnable task) {
        long start = System.nanoTime();
        task.run();
        histogram.recordValue((System.nanoTime() - start) / 1_000);
    }

    private static String formatMillis(long micros) {
        return String.format(Locale.ROOT, "%.0f ms", micros / 1_000.0);
    }

    private static String peakMemory(ClusterDriver cluster) throws IOException {
        double maxMib = ResourceUsage.of(ResourceUsage.managerProcesses(cluster)).stream()
                .mapToDouble(ResourceUsage::residentMib)
                .max()
                .orElseThrow();
        return String.format(Locale.ROOT, "%.0f MiB", maxMib);
    }
}
