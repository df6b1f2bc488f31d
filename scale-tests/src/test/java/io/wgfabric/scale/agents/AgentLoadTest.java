package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.lab.AdminClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.scale.agents.SimulatedAgent.Counter;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.scale.report.NodeTimelineEvent;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/**
 * Load-tests three managers with many simulated agents. The agents join, receive changes, stay idle and reconnect after
 * manager crashes. The test fails on a retry storm, and if a manager removes one of the agents, which are ephemeral, or
 * needs more than 1 GiB of memory. The results are written
 * to {@code target/agents-COUNT/report.html}, even if it fails.
 *
 * <ul>
 *   <li>{@code -Dfabric.agents=2000}: number of agents. Each has several threads, so 10,000 need a
 *       {@code kernel.pid_max} well above its default of 32,768
 *   <li>{@code -Dfabric.groups=1}: with more than one, a policy connects only the agents of the same group. The groups join
 *       one after another, and their size must divide 1,000
 *   <li>{@code -Dfabric.joining=16}: number of concurrent joins
 *   <li>{@code -Dfabric.changes=30}: number of netmap changes
 *   <li>{@code -Dfabric.idle.seconds=300}: length of the idle phase
 * </ul>
 */
@Tag("agents")
final class AgentLoadTest {
    private static final int MAX_HANDSHAKES_PER_AGENT = 3;
    private static final int MAX_MANAGER_MIB = 1_024;
    private static final int REMOVALS = 5;

    private final int agentCount = Integer.getInteger("fabric.agents", 2_000);
    private final int groupCount = Integer.getInteger("fabric.groups", 1);
    private final Lease lease = Lease.forCluster(agentCount);
    private final LoadTestReport report = new LoadTestReport("3 managers and " + agentCount + " simulated agents");
    private final Path outputDirectory = Path.of("target", "agents-" + agentCount);
    private final ClusterDriver cluster =
            ClusterDriver.of(3, 0).withEngine(FabricCluster.Engine.PROCESS).start();
    private final ControlPlaneClient admin = AdminClientFactory.forCluster(cluster);
    private final SimulatedAgentFleet fleet = new SimulatedAgentFleet(cluster, report);

    /** The checks whose failure should not cost the figures of the later phases. */
    private final List<Executable> checks = new ArrayList<>();

    @AfterEach
    void writeReport() throws IOException {
        try (cluster;
                fleet;
                admin) {
            report.addSystemInfo();
            System.out.println(report.write(outputDirectory));
        }
    }

    @Test
    void agentsJoinAndReceiveUpdatesAcrossManagerCrashes() throws IOException {
        List<String> tokens = createGroups();
        double handshakesBefore = handshakes(cluster.managers());
        join(tokens);
        finishPhase("joins", handshakesBefore);
        publishChanges(tokens.get(0));
        measureIdle();
        measureOperatorRequests();
        crash("crash of all managers", cluster.managers());
        crash("leader crash", List.of(cluster.leader()));
        reportTotals();
        assertAll(checks);
    }

    /** Returns a token for each group. */
    private List<String> createGroups() {
        List<String> tags = IntStream.range(0, groupCount)
                .mapToObj(group -> "group-" + group)
                .toList();
        if (groupCount > 1) {
            List<AccessRule> rules = tags.stream()
                    .map(tag -> List.of(PolicySelector.parse("tag:" + tag)))
                    .map(group -> new AccessRule(group, group, null))
                    .toList();
            admin.call("PUT", "/v1/policy", new AccessPolicy(new TreeMap<>(), rules, List.of()), Void.class);
        }
        return tags.stream()
                .map(tag -> CreateTokenRequest.builder()
                        .unlimited()
                        .ephemeral(ClusterLimits.DEFAULT_EPHEMERAL_GRACE)
                        .tags(tag)
                        .build())
                .map(request -> admin.call("POST", "/v1/tokens", request, JsonNode.class)
                        .path("token")
                        .asString())
                .toList();
    }

    private void join(List<String> tokens) throws IOException {
        long start = System.nanoTime();
        for (int joined = 0; joined < agentCount; joined += SimulatedAgentFleet.AGENTS_PER_PROCESS) {
            int count = Math.min(SimulatedAgentFleet.AGENTS_PER_PROCESS, agentCount - joined);
            double cpuBefore = cpuMillis(managerProcesses());
            int firstGroup = joined * groupCount / agentCount;
            int endGroup = Math.max(firstGroup + 1, (joined + count) * groupCount / agentCount);
            fleet.join(count, tokens.subList(firstGroup, endGroup), Integer.getInteger("fabric.joining", 16));
            record(
                    "all managers",
                    "CPU time per join up to agent " + (joined + count),
                    (cpuMillis(managerProcesses()) - cpuBefore) / count,
                    "ms");
        }
        var unused = fleet.measurePropagation("change after the joins", agentCount, fleet::changeAllNetmaps);
        headline("time until all agents have joined and receive updates", Durations.since(start));
        record("load generator", "CPU time per join", cpuMillis(fleet.processes()) / agentCount, "ms");
    }

    private void publishChanges(String token) {
        double cpuBefore = cpuMillis(managerProcesses());
        int changes = Integer.getInteger("fabric.changes", 30);
        for (int i = 0; i < changes; i++) {
            var unused = fleet.measurePropagation("change", agentCount, fleet::changeAllNetmaps);
        }
        record(
                "all managers",
                "CPU time per change and agent",
                (cpuMillis(managerProcesses()) - cpuBefore) / changes / agentCount,
                "ms");
        List<NodeId> extraNodes = IntStream.range(agentCount, agentCount + REMOVALS)
                .mapToObj(index -> SimulatedNodeCredentials.join(
                                "extra-" + index,
                                token,
                                cluster.apiAddresses(),
                                SimulatedNodeCredentials.endpoints(index, 1_000),
                                false)
                        .node()
                        .id())
                .toList();
        // This change also delivers the joins, which idle agents would get later.
        var unused = fleet.measurePropagation("change", agentCount, fleet::changeAllNetmaps);
        List<Duration> removals = extraNodes.stream()
                .map(node -> fleet.measurePropagation(
                        "removal",
                        agentCount / groupCount,
                        () -> admin.call("DELETE", "/v1/nodes/" + node + "?keep-token=true", null, Void.class)))
                .toList();
        headline("longest time until a removal reached an agent", Collections.max(removals));
    }

    private void measureIdle() throws IOException {
        Await.sleep(lease.overdueAfter());
        long streamsBefore = fleet.count(Counter.STREAMS_OPENED);
        double generatorBefore = cpuMillis(fleet.processes());
        List<ResourceUsage> before = ResourceUsage.of(managerProcesses());
        Duration elapsed = Duration.ofSeconds(Long.getLong("fabric.idle.seconds", 300));
        System.out.println("Measuring the idle cluster for " + elapsed.toSeconds() + " s");
        Await.sleep(elapsed);
        List<ResourceUsage> after = ResourceUsage.of(managerProcesses());
        for (int i = 0; i < after.size(); i++) {
            record(
                    "m" + (i + 1),
                    "idle CPU usage, of one CPU",
                    after.get(i).cpuPercentSince(before.get(i), elapsed),
                    "%");
            record("m" + (i + 1), "idle resident memory", after.get(i).residentMib(), "MiB");
        }
        record(
                "load generator",
                "idle CPU usage, of one CPU",
                100 * (cpuMillis(fleet.processes()) - generatorBefore) / (double) elapsed.toMillis(),
                "%");
        requireZero("watch streams that were reopened while idle", fleet.count(Counter.STREAMS_OPENED) - streamsBefore);
        requireZero(
                "agents that are not online while idle",
                nodeCount() - fleet.clusterStatus().path("nodes").path("online").asInt());
    }

    private void measureOperatorRequests() {
        List<String> addresses = cluster.runCliJson("node", "list").findValues("addresses").stream()
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asString)
                .toList();
        checks.add(() -> assertTrue(addresses.size() >= agentCount, "every agent has an address"));
        requireZero(
                "duplicate addresses",
                addresses.size() - addresses.stream().distinct().count());
        for (String command : List.of("status", "node list", "doctor")) {
            Duration elapsed = Durations.measure(() -> cluster.manager().runCli((Object[]) command.split(" ", -1)));
            record("operator", "fabric " + command, (double) elapsed.toMillis(), "ms");
        }
        Duration scrape = Durations.measure(() -> admin.call("GET", "/metrics", null, Void.class));
        record("operator", "GET /metrics", (double) scrape.toMillis(), "ms");
    }

    /** Kills and immediately restarts managers. Then checks that a change reaches every agent. */
    private void crash(String phase, List<NodeDriver> victims) throws IOException {
        checkPeakMemory("before the " + phase);
        List<NodeDriver> survivors = cluster.managers().stream()
                .filter(manager -> !victims.contains(manager))
                .toList();
        double handshakesBefore = handshakes(survivors);
        double cpuBefore = cpuMillis(survivors.stream()
                .map(manager -> manager.local().process().toHandle())
                .toList());
        double generatorBefore = cpuMillis(fleet.processes());
        Duration recovery = fleet.measurePropagation(phase, agentCount, () -> {
            victims.forEach(manager -> manager.local().process().destroyForcibly());
            for (NodeDriver manager : victims) {
                manager.local().process().onExit().join();
                report.recordEvent(NodeTimelineEvent.EventType.KILLED, manager.toString());
                manager.relaunch();
            }
            fleet.changeAllNetmaps();
        });
        headline(phase + ": time until all agents are up to date", recovery);
        record(phase, "CPU time of all managers", (cpuMillis(managerProcesses()) - cpuBefore) / 1e3, "s");
        record(phase, "CPU time of the load generator", (cpuMillis(fleet.processes()) - generatorBefore) / 1e3, "s");
        cluster.managers().forEach(NodeDriver::awaitReady);

        finishPhase(phase, handshakesBefore);
    }

    /** Counts the handshakes until all agents are online. */
    private void finishPhase(String phase, double handshakesBefore) {
        awaitOnline(phase);
        double perAgent = (handshakes(cluster.managers()) - handshakesBefore) / agentCount;
        record(phase, "TLS handshakes started per agent", perAgent, "");
        for (Counter counter : Counter.values()) {
            record(
                    phase,
                    counter.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " so far",
                    (double) fleet.count(counter),
                    "");
        }
        assertTrue(perAgent > 0, "the managers should count handshakes");
        checks.add(() -> assertTrue(
                perAgent <= MAX_HANDSHAKES_PER_AGENT,
                phase + ": retry storm with " + perAgent + " handshakes per agent"));
    }

    private void awaitOnline(String phase) {
        Await.until("all agents to be online", lease.ttl().multipliedBy(2), () -> {
            Await.sleep(Lease.GOSSIP_INTERVAL);
            JsonNode nodes = fleet.clusterStatus().path("nodes");
            assertEquals(nodeCount(), nodes.path("total").asInt(), phase + ": no ephemeral node may be removed");
            return nodes.path("online").asInt() == nodeCount();
        });
        int offline = cluster.apiAddresses().stream()
                .flatMap(manager -> admin
                        .forManagers(manager)
                        .call("GET", "/v1/metrics/history", null, JsonNode.class)
                        .findValues("offline")
                        .stream())
                .mapToInt(JsonNode::asInt)
                .max()
                .orElseThrow();
        record(phase, "most agents that a manager has shown as offline", offline, "");
    }

    private int nodeCount() {
        return agentCount + cluster.managers().size();
    }

    private void checkPeakMemory(String phase) throws IOException {
        double peakMib = ResourceUsage.of(managerProcesses()).stream()
                        .mapToLong(ResourceUsage::peakResidentKib)
                        .max()
                        .orElseThrow()
                / 1024.0;
        record(phase, "peak resident memory of a manager", peakMib, "MiB");
        checks.add(() -> assertTrue(peakMib <= MAX_MANAGER_MIB, phase + ": a manager has used " + peakMib + " MiB"));
    }

    private void reportTotals() throws IOException {
        checkPeakMemory("at the end");

        requireZero("netmaps that failed verification", fleet.count(Counter.INVALID_NETMAPS));
        requireZero("rejected watch streams", fleet.count(Counter.STREAMS_REJECTED));
        cluster.awaitConsistentState();
        for (NodeDriver manager : cluster.managers()) {
            ProcessHandle process = manager.local().process().toHandle();
            record(
                    manager.toString(),
                    "final resident memory",
                    ResourceUsage.of(process).residentMib(),
                    "MiB");
            record(
                    manager.toString(),
                    "final live heap",
                    ResourceUsage.liveHeapKib(process, outputDirectory.resolve(manager + "-heap.txt")) / 1024.0,
                    "MiB");
        }
    }

    /** Returns how many ClientHello messages the managers have received since they started. */
    private double handshakes(List<NodeDriver> managers) {
        return managers.stream()
                .flatMap(manager -> admin.forManagers(manager.apiAddress())
                        .call("GET", "/metrics", null, String.class)
                        .lines())
                .filter(line -> line.startsWith("fabric_tls_handshakes_total"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    private List<ProcessHandle> managerProcesses() {
        return ResourceUsage.managerProcesses(cluster);
    }

    private static double cpuMillis(List<ProcessHandle> processes) {
        return processes.stream()
                .mapToDouble(process ->
                        process.info().totalCpuDuration().orElseThrow().toNanos() / 1e6)
                .sum();
    }

    private void requireZero(String name, long count) {
        checks.add(() -> assertEquals(0, count, name));
    }

    private void headline(String name, Duration time) {
        System.out.printf("%s: %.1f s%n", name, time.toMillis() / 1e3);
        report.addHeadline(name, time.toMillis() / 1e3, "s");
    }

    private void record(String group, String name, double value, String unit) {
        System.out.printf("%s, %s: %.2f %s%n", group, name, value, unit);
        report.addEntry(group, name, value, unit);
    }
}
