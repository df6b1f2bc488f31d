package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.scale.report.LatencySeries;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.scale.report.NodeTimelineEvent;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Load-tests three managers with many simulated agents. The agents join, receive changes, stay idle and reconnect after
 * manager crashes. The managers are separate processes with the launcher's JVM options; the agents run in this process.
 * The results are written to {@code target/agents-COUNT/report.html}, even if the test fails.
 *
 * <ul>
 *   <li>{@code -Dfabric.agents=100}: number of agents
 *   <li>{@code -Dfabric.joining=16}: number of concurrent joins
 *   <li>{@code -Dfabric.changes=30}: number of netmap changes
 *   <li>{@code -Dfabric.idle.seconds=60}: length of the idle phase in seconds
 *   <li>{@code -Dfabric.heap=256m}: heap size of each manager; the default is the launcher's
 * </ul>
 */
@Tag("agents")
final class AgentLoadTest {
    private static final int MANAGERS = 3;
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(20);
    private static final Duration PROPAGATION_TIMEOUT = Duration.ofMinutes(2);

    private final int agentCount = Integer.getInteger("fabric.agents", 100);
    private final int changeCount = Integer.getInteger("fabric.changes", 30);
    private final LoadTestReport report =
            new LoadTestReport(MANAGERS + " managers and " + agentCount + " simulated agents");

    /** Installs the native crypto provider to save CPU time. This leaves more for the manager processes. */
    @BeforeAll
    static void useNativeCrypto() {
        NativeCryptoInstaller.install();
    }

    @AfterEach
    void writeReport() throws IOException {
        report.addSystemInfo();
        System.out.println(report.write(outputDirectory()));
    }

    @Test
    void agentsJoinAndReceiveUpdatesAcrossManagerCrashes() throws Exception {
        List<String> jvmOptions = List.of(
                "-XX:+UseSerialGC", "-Xmx" + System.getProperty("fabric.heap", "256m"), "-XX:+ExitOnOutOfMemoryError");
        try (ClusterDriver cluster = ClusterDriver.of(3, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .withJvmOptions(jvmOptions)
                        .start();
                SimulatedAgentFleet fleet = new SimulatedAgentFleet(cluster.apiAddresses(), report)) {
            reportHeap(cluster, "without agents");
            join(fleet, cluster.createToken(NodeRole.PEER, 0).text());
            CpuSample activeCpu = publishChanges(fleet, cluster);
            CpuSample idleCpu = measureIdle(fleet, cluster);
            double micros = activeCpu.excessOver(idleCpu).toNanos() / 1e3 / changeCount / agentCount;
            report.addEntry("all managers", "CPU time per change and watcher", micros, "µs");
            reportHeap(cluster, "with agents");
            killAndRestart(
                    fleet, cluster, "leader crash", List.of(cluster.managers().indexOf(cluster.leader())));
            killAndRestart(fleet, cluster, "crash of all managers", List.of(0, 1, 2));
            reportCounters(fleet);
        }
    }

    private void join(SimulatedAgentFleet fleet, String token) throws InterruptedException {
        Duration elapsed = fleet.join(agentCount, token, Integer.getInteger("fabric.joining", 16), JOIN_TIMEOUT);
        report.addHeadline("agents joined", agentCount, "");
        report.addHeadline("joins per second", agentCount / seconds(elapsed), "/s");
        report.addHeadline("time until all agents joined", seconds(elapsed), "s");
        Set<Address> addresses = new TreeSet<>();
        fleet.agents()
                .forEach(agent -> addresses.addAll(agent.joinedNode().node().addresses()));
        assertEquals(2L * agentCount, addresses.size());
    }

    private record CpuSample(Duration cpu, Duration elapsed) {
        static CpuSample since(List<ResourceUsage> before, List<ResourceUsage> after, long startNanos) {
            Duration cpu = Duration.ZERO;
            for (int i = 0; i < MANAGERS; i++) {
                cpu = cpu.plus(after.get(i).cpuTime()).minus(before.get(i).cpuTime());
            }
            return new CpuSample(cpu, Duration.ofNanos(System.nanoTime() - startNanos));
        }

        /** Returns the CPU time used above the idle baseline. The baseline is scaled to this sample's duration. */
        Duration excessOver(CpuSample idle) {
            double idleRate = (double) idle.cpu.toNanos() / idle.elapsed.toNanos();
            return cpu.minus(Duration.ofNanos((long) (idleRate * elapsed.toNanos())));
        }
    }

    private CpuSample publishChanges(SimulatedAgentFleet fleet, ClusterDriver cluster) throws IOException {
        List<String> apis = cluster.apiAddresses();
        LatencySeries acknowledged = report.series("change: request to acknowledgment");
        LatencySeries propagation = report.series("change: request to delivery at each agent");
        List<ProcessHandle> processes = processes(cluster);
        List<ResourceUsage> before = ResourceUsage.of(processes);
        long start = System.nanoTime();
        for (int i = 0; i < changeCount; i++) {
            long requestedAt = fleet.changeEndpoints(List.of(apis.get(i % MANAGERS)), acknowledged);
            assertEquals(0, fleet.awaitPropagation(propagation, requestedAt, PROPAGATION_TIMEOUT));
        }
        return CpuSample.since(before, ResourceUsage.of(processes), start);
    }

    /** Returns the processes to measure. The managers come first. The last is this JVM, which simulates all agents. */
    private static List<ProcessHandle> processes(ClusterDriver cluster) {
        List<ProcessHandle> processes = new ArrayList<>(ResourceUsage.managerProcesses(cluster));
        processes.add(ProcessHandle.current());
        return processes;
    }

    private void reportHeap(ClusterDriver cluster, String phase) throws IOException {
        for (int i = 0; i < MANAGERS; i++) {
            String name = "m" + (i + 1);
            Path histogram = outputDirectory().resolve(name + "-heap-" + phase.replace(' ', '-') + ".txt");
            ProcessHandle process = processes(cluster).get(i);
            report.addEntry(name, "live heap " + phase, ResourceUsage.liveHeapKib(process, histogram) / 1024.0, "MiB");
        }
    }

    private Path outputDirectory() {
        return Path.of("target", "agents-" + agentCount);
    }

    private CpuSample measureIdle(SimulatedAgentFleet fleet, ClusterDriver cluster)
            throws IOException, InterruptedException {
        List<ProcessHandle> processes = processes(cluster);
        long openedBefore = fleet.counters().streamAttempts.sum();
        List<ResourceUsage> before = ResourceUsage.of(processes);
        Duration idleDuration = Duration.ofSeconds(Integer.getInteger("fabric.idle.seconds", 60));
        long start = System.nanoTime();
        // This is the measurement interval for idle CPU usage, so there is no condition to await.
        Thread.sleep(idleDuration.toMillis());
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        List<ResourceUsage> after = ResourceUsage.of(processes);
        for (int i = 0; i < processes.size(); i++) {
            String name = i < MANAGERS ? "m" + (i + 1) : "all agents";
            report.addEntry(
                    name, "idle CPU usage, of one CPU", after.get(i).cpuPercentSince(before.get(i), elapsed), "%");
            report.addEntry(name, "resident memory", after.get(i).residentMib(), "MiB");
        }
        long openedAfter = fleet.counters().streamAttempts.sum();
        assertEquals(openedBefore, openedAfter, "watch streams must stay open while the cluster is idle");
        return CpuSample.since(before, after, start);
    }

    /** Kills and immediately restarts the given managers. Then checks that a change reaches every agent. */
    private void killAndRestart(SimulatedAgentFleet fleet, ClusterDriver cluster, String scenario, List<Integer> killed)
            throws InterruptedException {
        long openedBefore = fleet.counters().streamAttempts.sum();
        long start = System.nanoTime();
        for (int index : killed) {
            cluster.managers().get(index).local().process().destroyForcibly().waitFor();
            report.recordEvent(NodeTimelineEvent.EventType.KILLED, "m" + (index + 1));
        }
        for (int index : killed) {
            cluster.managers().get(index).relaunch();
            report.recordEvent(NodeTimelineEvent.EventType.RESTARTED, "m" + (index + 1));
        }
        List<String> apis = cluster.apiAddresses();
        List<String> reachableApis = IntStream.range(0, MANAGERS)
                .filter(index -> killed.size() == MANAGERS || !killed.contains(index))
                .mapToObj(apis::get)
                .toList();
        fleet.changeEndpoints(reachableApis, report.series("change: request to acknowledgment after " + scenario));
        LatencySeries series = report.series(scenario + ": time until each agent receives a change");
        long staleAgents = fleet.awaitPropagation(series, start, PROPAGATION_TIMEOUT);
        double seconds = (System.nanoTime() - start) / 1e9;
        report.addHeadline(scenario + ": time until all agents receive a change", seconds, "s");
        long opened = fleet.counters().streamAttempts.sum() - openedBefore;
        report.addEntry(scenario, "streams opened", (double) opened, "");
        assertEquals(0, staleAgents, "agents that did not receive the change");
        cluster.managers().forEach(NodeDriver::awaitReady);
        cluster.awaitConsistentState();
    }

    private void reportCounters(SimulatedAgentFleet fleet) {
        SimulatedAgentCounters counts = fleet.counters();
        String group = "all agents";
        report.addEntry(group, "streams opened", (double) counts.streamAttempts.sum(), "");
        report.addEntry(group, "streams rejected", (double) counts.rejectedStreams.sum(), "");
        report.addEntry(group, "streams timed out", (double) counts.streamTimeouts.sum(), "");
        report.addEntry(group, "deltas received", (double) counts.deltas.sum(), "");
        report.addEntry(group, "full netmaps received", (double) counts.fullNetmaps.sum(), "");
        report.addEntry(group, "data received", counts.receivedChars.sum() / 1e6, "MB");
        report.addEntry(group, "heartbeats accepted", (double) counts.heartbeats.sum(), "");
        report.addEntry(group, "heartbeats lost", (double) counts.failedHeartbeats.sum(), "");
        report.addEntry(group, "delta gaps at verifying agents", (double) counts.deltaGaps.sum(), "");
        assertEquals(0, counts.verificationFailures.sum(), "netmap updates that failed verification");
        assertEquals(0, counts.removalNotices.sum(), "agents wrongly reported as removed");
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }
}
