package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.lab.AdminClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.report.LatencySeries;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.LongStream;
import tools.jackson.databind.JsonNode;

/**
 * Runs {@link SimulatedAgent}s in child processes, and measures how fast changes reach them. Each agent has the threads and
 * sockets of a real one, so a single process would exceed the usual limit on open files. Not thread-safe.
 */
final class SimulatedAgentFleet implements AutoCloseable {
    static final int AGENTS_PER_PROCESS = 1_000;

    /** The deadline for every 2,000 agents, which all share this machine with the managers. */
    private static final Duration PROPAGATION_TIMEOUT = Duration.ofMinutes(2);

    /** The system properties are those of the launcher. */
    private static final List<String> JVM_OPTIONS = List.of(
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xms1g",
            "-Xmx1400m",
            "-Xmn300m",
            "-XX:MaxJavaStackTraceDepth=16",
            "-Xss256k",
            "-Djdk.internal.httpclient.selectorTimeout=30000",
            "-Djdk.httpclient.keepalive.timeout.h2=120");

    /**
     * Real agents take no CPU time from the managers, so even ten processes together get a smaller share than these. Linux may
     * share the CPUs by session, and then ignores nice(1).
     */
    private static final List<String> LOW_PRIORITY =
            List.of("setsid", "sh", "-c", "echo 13 2>&- >/proc/self/autogroup; exec nice -n 13 \"$@\"", "-");

    private final List<String> managers;
    private final ControlPlaneClient admin;
    private final LoadTestReport report;
    private final List<Process> processes = new ArrayList<>();
    private int size;
    private int changeCount;

    SimulatedAgentFleet(ClusterDriver cluster, LoadTestReport report) {
        managers = cluster.apiAddresses();
        admin = AdminClientFactory.forCluster(cluster);
        this.report = report;
    }

    /** Adds agents, in one consecutive group for each token. Returns once all of them have a watch stream. */
    void join(int count, List<String> tokens, int concurrency) throws IOException {
        LatencySeries latency = report.series("join: key generation to open watch stream");
        for (int end = size + count; size < end; size = Math.min(end, size + AGENTS_PER_PROCESS)) {

            Process process = new ProcessBuilder(ExternalCommandRunner.args(
                            LOW_PRIORITY,
                            JavaCommandLineBuilder.forMainClass(JVM_OPTIONS, SimulatedAgentsMain.class, managers)))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            processes.add(process);
            send(List.of(process), "join", size, Math.min(end, size + AGENTS_PER_PROCESS), concurrency, tokens)
                    .forEach(nanos -> latency.record(Duration.ofNanos(nanos)));
        }
    }

    long count(SimulatedAgent.Counter counter) {
        return send(processes, "count", counter).sum();
    }

    List<ProcessHandle> processes() {
        return processes.stream().map(Process::toHandle).toList();
    }

    JsonNode clusterStatus() {
        return admin.call("GET", "/v1/status", null, JsonNode.class);
    }

    /** Makes a small change that affects every netmap. Waits for managers that are down. */
    void changeAllNetmaps() {
        var body = Map.of("domain", "change-" + ++changeCount + ".internal");
        String requestId = UUID.randomUUID().toString();
        Await.until("the managers to accept a change", propagationTimeout(), () -> {
            try {
                admin.call("PUT", "/v1/dns/domain", body, Void.class, requestId);
                return true;
            } catch (ControlPlaneException e) {
                if (e.isRejection()) {
                    throw e;
                }
                return false;
            }
        });
    }

    /**
     * Makes a change, and records how long it takes from its start to each agent. Fails if an agent misses it.
     *
     * @param agents how many agents the change affects, from the first one on
     * @return the longest time
     */
    Duration measurePropagation(String name, int agents, Runnable change) {
        long affected = send(
                        processes, "expect", clusterStatus().path("revision").asLong(), agents)
                .sum();
        long start = System.nanoTime();
        change.run();
        report.series(name + ": until acknowledged").recordSince(start);
        List<Duration> delays = send(processes, "await", propagationTimeout())
                .mapToObj(arrival -> Duration.ofNanos(arrival - start))
                .toList();
        delays.forEach(report.series(name + ": until received by each agent")::record);
        assertEquals(affected, delays.size(), name + ": agents that have received the change");
        return Collections.max(delays);
    }

    private Duration propagationTimeout() {
        return PROPAGATION_TIMEOUT.multipliedBy(Math.max(1, size / 2_000));
    }

    private static LongStream send(List<Process> targets, Object... command) {
        try {
            for (Process process : targets) {
                process.outputWriter()
                        .append(String.join(" ", ExternalCommandRunner.args(command)))
                        .append('\n')
                        .flush();
            }
            LongStream.Builder results = LongStream.builder();
            for (Process process : targets) {
                String line =
                        Objects.requireNonNull(process.inputReader().readLine(), "the simulated agents have exited");
                LongStream.of(Json.mapper().readValue(line, long[].class)).forEach(results);
            }
            return results.build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
        admin.close();
    }
}
