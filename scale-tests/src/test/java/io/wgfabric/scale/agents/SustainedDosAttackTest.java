package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.lab.AdminClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.scale.report.LatencySeries;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that managers keep serving agents during a sustained denial-of-service attack. Unauthenticated clients, a
 * malicious peer and a malicious operator all attack from the same IP address as the legitimate agents. The results are
 * written to {@code target/dos/report.html}, even if the test fails.
 *
 * <ul>
 *   <li>{@code -Dfabric.agents=100}: number of legitimate agents, which stay connected throughout
 *   <li>{@code -Ddos.connections=1000}: number of unauthenticated connections to attempt
 *   <li>{@code -Ddos.seconds=60}: duration of the attack
 *   <li>{@code -Dfabric.heap=256m}: heap size of each manager
 * </ul>
 */
@Tag("attacks")
final class SustainedDosAttackTest {

    private static final long WRITE_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long PAUSE_NANOS = Duration.ofMillis(150).toNanos();

    private final int agentCount = Integer.getInteger("fabric.agents", 100);
    private final int anonymousConnections = Integer.getInteger("dos.connections", 1_000);
    private final Duration attackDuration = Duration.ofSeconds(Integer.getInteger("dos.seconds", 60));
    private final LoadTestReport report = new LoadTestReport(agentCount + " agents under attack by "
            + anonymousConnections + " anonymous connections, a malicious peer and a malicious operator");
    private final Set<String> writeRequestIds = new HashSet<>();

    @TempDir
    private Path directory;

    @BeforeAll
    static void useNativeCrypto() {
        NativeCryptoInstaller.install();
    }

    @AfterEach
    void writeReport() throws IOException {
        report.addSystemInfo();
        System.out.println(report.write(Path.of("target", "dos")));
    }

    @Test
    void servesAgentsAndAuditsEveryWriteUnderAttack() throws Exception {
        try (ClusterDriver cluster = ClusterDriver.of(3, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .withJvmOptions(DosAttack.managerJvmOptions(System.getProperty("fabric.heap", "256m")))
                        .start();
                SimulatedAgentFleet fleet = new SimulatedAgentFleet(cluster, report)) {
            fleet.join(agentCount, List.of(cluster.peerToken().text()), 16);
            ControlPlaneClient admin = AdminClientFactory.forCluster(cluster);
            long openedBefore = fleet.count(SimulatedAgent.Counter.STREAMS_OPENED);
            long lostBefore = fleet.count(SimulatedAgent.Counter.HEARTBEATS_LOST);
            DosAttack.AttackConfig attackSpec = new DosAttack.AttackConfig(anonymousConnections, 1, true, true);
            try (DosAttack attack = DosAttack.start(directory.resolve("attack"), cluster, attackSpec)) {
                List<ResourceUsage> before = ResourceUsage.of(ResourceUsage.managerProcesses(cluster));
                runWorkload(fleet, cluster, admin, System.nanoTime() + attackDuration.toNanos());
                assertTrue(attack.isAlive(), "attacker process exited early");
                reportUsage(before, ResourceUsage.of(ResourceUsage.managerProcesses(cluster)));
                report.addHeadline("peak concurrent anonymous connections", (double) attack.maxOpenConnections(), "");
                DosAttack.AttackStats totals = attack.latestStats();
                report.addHeadline("anonymous connections opened", (double) totals.connects(), "");
                report.addEntry("attackers", "failed connection attempts", (double) totals.connectFailures(), "");
                report.addEntry(
                        "attackers", "requests by the malicious peer and operator", (double) totals.requests(), "");
            }
            long lost = fleet.count(SimulatedAgent.Counter.HEARTBEATS_LOST) - lostBefore;
            report.addHeadline("heartbeats lost", (double) lost, "");
            long reopened = fleet.count(SimulatedAgent.Counter.STREAMS_OPENED) - openedBefore;
            report.addHeadline("broken watch streams of legitimate agents", (double) reopened, "");
            assertEquals(0, fleet.count(SimulatedAgent.Counter.STREAMS_REJECTED));
            assertEquals(Set.of(), unauditedWrites(admin), "writes missing from the audit log");
        }
    }

    private void reportUsage(List<ResourceUsage> before, List<ResourceUsage> after) {
        for (int i = 0; i < after.size(); i++) {
            String name = "m" + (i + 1);
            report.addEntry(name, "resident memory", after.get(i).residentMib(), "MiB");
            report.addEntry(
                    name, "CPU usage, of one CPU", after.get(i).cpuPercentSince(before.get(i), attackDuration), "%");
            assertTrue(
                    after.get(i).residentMib() < DosAttack.MANAGER_MEMORY_LIMIT_MIB,
                    name + " exceeds its memory limit: " + after.get(i));
        }
    }

    /** Runs legitimate node requests, admin writes and netmap changes until the deadline. */
    private void runWorkload(
            SimulatedAgentFleet fleet, ClusterDriver cluster, ControlPlaneClient admin, long deadline) {
        LatencySeries reusedConnection = report.series("node request, reused connection");
        LatencySeries newConnection = report.series("node request, new connection");
        LatencySeries writeLatency = report.series("admin write");
        SimulatedNodeCredentials node = SimulatedNodeCredentials.join(
                "client",
                cluster.peerToken().text(),
                cluster.apiAddresses(),
                SimulatedNodeCredentials.endpoints(agentCount, 1_000),
                false);
        ControlPlaneClient client = new ControlPlaneClient(node.tls(), cluster.apiAddresses(), null);
        long nextWrite = System.nanoTime();
        while (System.nanoTime() < deadline) {
            // Pause to stay below the per-node rate limit.
            LockSupport.parkNanos(PAUSE_NANOS);
            fetchNetmap(client, reusedConnection);
            fetchNetmap(new ControlPlaneClient(node.tls(), cluster.apiAddresses(), null), newConnection);
            if (System.nanoTime() >= nextWrite) {
                nextWrite = System.nanoTime() + WRITE_INTERVAL_NANOS;
                String requestId = "decision-" + UUID.randomUUID();
                var token = Map.of("role", "peer", "ttlSeconds", 600, "uses", 1);
                long start = System.nanoTime();
                admin.call("POST", "/v1/tokens", token, String.class, requestId);
                writeLatency.recordSince(start);
                writeRequestIds.add(requestId);
                var unused = fleet.measurePropagation("netmap change", agentCount, fleet::changeAllNetmaps);
            }
        }
        report.addHeadline("admin writes", writeRequestIds.size(), "");
    }

    private static void fetchNetmap(ControlPlaneClient client, LatencySeries series) {
        long start = System.nanoTime();
        client.call("GET", "/v1/netmap", null, String.class);
        series.recordSince(start);
    }

    private Set<String> unauditedWrites(ControlPlaneClient admin) {
        Set<String> missing = new HashSet<>(writeRequestIds);
        long cursor = 0;
        JsonNode items;
        do {
            items = Json.mapper()
                    .readTree(admin.call("GET", "/v1/audit?limit=1000&after=" + cursor, null, String.class))
                    .path("items");
            for (JsonNode item : items) {
                missing.remove(item.path("requestId").asString());
                cursor = item.path("number").asLong();
            }
        } while (!items.isEmpty());
        return missing;
    }
}
