package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkRun.median;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.agents.ResourceUsage;
import io.wgfabric.scale.agents.SimulatedNodeCredentials;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.NodeRuntime;
import java.io.IOException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Measures an agent's CPU time per joining node and its idle CPU usage at several mesh sizes. The agent is started with
 * {@code fabric peer join}, against three managers and simulated members without tunnels. Runs in a private network
 * namespace, so it requires root and {@code unshare}.
 */
public final class AgentCpuBenchmark {
    private static final int[] CLUSTER_SIZES = {10, 100, 1_000};
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /**
     * The number of joins or policy updates per benchmark round. It is chosen so that a round includes one full
     * reconciliation.
     */
    private static final int CHANGES_PER_ROUND = 10;

    /** The pause after each change, so that the agent applies the changes one by one instead of in batches. */
    private static final Duration CHANGE_INTERVAL = Duration.ofMillis(500);

    /** How long the agent takes to stop attempting handshakes with the simulated nodes, which never answer. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(25);

    private static final String INTERFACE = "wgf0";
    private static final String WIREGUARD = "wireguard-go";

    /** The address that the agent advertises. Without it, the agent would assume a NAT and contact every node. */
    private static final String AGENT_ADDRESS = "198.19.255.254";

    /**
     * Whether to benchmark access policy updates instead of joins. Each update affects every peer. Enable it with
     * {@code -Dbench.policies=true}.
     */
    private static final boolean MEASURE_POLICY_UPDATES = Boolean.getBoolean("bench.policies");

    /** A wrapper script that gives the agent a private /etc/hosts and socket directory. It execs its arguments. */
    private static final String PRIVATE_MOUNTS_SCRIPT =
            "mount -t tmpfs tmpfs /run; cp /etc/hosts /run; mount --bind /run/hosts /etc/hosts; exec \"$@\"";

    private static final int FIRST_PORT = 20_000;
    private static final int JOIN_CONCURRENCY = 8;

    private final ClusterDriver managers;
    private final String token;
    private int members;
    private int policyCount;

    /**
     * An agent's resource usage at one mesh size. CPU time is in milliseconds per change, and idle usage is a
     * percentage of one core.
     */
    record CpuSample(
            int members, double agentMillis, double wireGuardMillis, double agentIdlePercent, double residentMib) {}

    record BenchmarkResult(String machine, List<CpuSample> samples) {}

    private AgentCpuBenchmark(ClusterDriver managers) {
        this.managers = managers;
        token = managers.createToken(NodeRole.PEER, 0).text();
    }

    /**
     * Runs the benchmark. {@code -Dbench.rounds} is the number of rounds per size, and {@code -Dbench.seconds} the idle
     * time per round. {@code -Dbench.members} selects a single size, and {@code -Dbench.fabric} the launcher of another
     * build.
     */
    public static void main(String[] arguments) throws Exception {
        if (!Boolean.getBoolean("bench.alone")) {
            System.exit(runInNetworkNamespace());
        }
        ExternalCommandRunner.runChecked("ip", "link", "set", "lo", "up");
        try (BenchmarkRun run = BenchmarkRun.begin("following")) {
            List<String> jvmOptions =
                    List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-XX:+ExitOnOutOfMemoryError");
            try (ClusterDriver managers = BenchmarkCluster.loopbackBuilder()
                    .withJvmOptions(jvmOptions)
                    .start()) {
                new AgentCpuBenchmark(managers).measure(run);
            }
        }
    }

    /** Reruns this program in a temporary network namespace and returns its exit status. */
    private static int runInNetworkNamespace() throws IOException, InterruptedException {
        if (!ExternalCommandRunner.isInstalled("unshare") || !ExternalCommandRunner.isInstalled(WIREGUARD)) {
            throw new TestClusterException("this benchmark requires 'unshare' and '" + WIREGUARD + "'");
        }
        List<String> options = new ArrayList<>(List.of("-Dbench.alone=true"));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("bench."))
                .forEach(name -> options.add("-D" + name + "=" + System.getProperty(name)));
        List<String> command =
                new ArrayList<>(List.of("unshare", "--net", "--mount", "sh", "-ec", PRIVATE_MOUNTS_SCRIPT, "sh"));
        command.addAll(JavaCommandLineBuilder.forMainClass(options, AgentCpuBenchmark.class, List.of()));
        return new ProcessBuilder(command).inheritIO().start().waitFor();
    }

    private void measure(BenchmarkRun run) throws Exception {
        Path data = run.workDirectory().resolve("peer");
        List<String> command = ExternalCommandRunner.args(
                List.of(launcher(), "peer", "join", "--token", token, "--name", "follower"),
                List.of("--data", data, "--interface", INTERFACE, "--advertise", AGENT_ADDRESS));
        Process agent =
                ExternalCommandRunner.start(Map.of(), run.workDirectory().resolve("peer.log"), command);
        try {
            Await.until("the agent to create its interface", TIMEOUT, AgentCpuBenchmark::hasInterface);
            String program = Files.readString(Path.of("/proc/" + agent.pid() + "/comm"));
            run.recordRuntime("agent", NodeRuntime.ofProgram(program.strip()).orElseThrow());
            List<CpuSample> samples = new ArrayList<>();
            MarkdownTable table = new MarkdownTable(
                    "members",
                    "agent, CPU ms per change",
                    "wireguard-go, CPU ms per change",
                    "agent idle CPU",
                    "agent RSS, MiB");
            int requestedSize = BenchmarkRun.intOption("members", 0);
            for (int size : requestedSize == 0 ? CLUSTER_SIZES : new int[] {requestedSize}) {
                run.sampleLoadAverage();
                CpuSample sample = measure(size, agent.toHandle());
                samples.add(sample);
                table.addRow(
                        Integer.toString(size),
                        format(sample.agentMillis()),
                        format(sample.wireGuardMillis()),
                        format(sample.agentIdlePercent()) + " %",
                        format(sample.residentMib()));
            }
            run.report(table, new BenchmarkResult(run.describeMachine(), samples));
        } finally {
            agent.destroyForcibly();
            var unused = ExternalCommandRunner.run("ip", "link", "del", "dev", INTERFACE);
        }
    }

    private static boolean hasInterface() {
        try {
            return NetworkInterface.getByName(INTERFACE) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** Returns the launcher named by {@code -Dbench.fabric}, or else this build's launcher. */
    static String launcher() {
        String override = System.getProperty("bench.fabric");
        if (override != null) {
            return override;
        }
        Path directory = Path.of("").toAbsolutePath();
        while (!Files.isExecutable(directory.resolve("fabric"))) {
            directory = directory.getParent();
            if (directory == null) {
                throw new TestClusterException(
                        "cannot find the 'fabric' launcher in the working directory or its parents");
            }
        }
        return directory.resolve("fabric").toString();
    }

    private static String format(double value) {
        return String.format(Locale.ROOT, "%,.2f", value);
    }

    private CpuSample measure(int size, ProcessHandle agent) throws Exception {
        int rounds = BenchmarkRun.intOption("rounds", 5);
        int changes = Math.max(1, Math.min(CHANGES_PER_ROUND, size / rounds));
        growTo(MEASURE_POLICY_UPDATES ? size : size - rounds * changes / 2);
        List<CpuSample> samples = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            samples.add(measureRound(size, changes, agent));
            BenchmarkRun.print("%s", samples.get(round));
        }
        return new CpuSample(
                size,
                median(samples, CpuSample::agentMillis),
                median(samples, CpuSample::wireGuardMillis),
                median(samples, CpuSample::agentIdlePercent),
                median(samples, CpuSample::residentMib));
    }

    private CpuSample measureRound(int size, int changes, ProcessHandle agent) throws Exception {
        ProcessHandle wireGuard = findWireGuardProcess();
        Thread.sleep(SETTLE_TIME.toMillis());
        Duration idleTime = Duration.ofSeconds(BenchmarkRun.intOption("seconds", 10));
        ResourceUsage agentBefore = ResourceUsage.of(agent);
        ResourceUsage wireGuardBefore = ResourceUsage.of(wireGuard);
        // This is the period that is measured, so there is no condition to wait for.
        Thread.sleep(idleTime.toMillis());
        double agentIdlePercent = ResourceUsage.of(agent).cpuPercentSince(agentBefore, idleTime);
        double wireGuardIdlePercent = ResourceUsage.of(wireGuard).cpuPercentSince(wireGuardBefore, idleTime);
        agentBefore = ResourceUsage.of(agent);
        wireGuardBefore = ResourceUsage.of(wireGuard);
        long startNanos = System.nanoTime();
        for (int i = 0; i < changes; i++) {
            if (MEASURE_POLICY_UPDATES) {
                policyCount++;
                var rule = Map.of(
                        "from", List.of("role:peer"), "to", List.of("*"), "ports", List.of("tcp/" + policyCount));
                managers.restClient().sendWithRetry("PUT", "/v1/policy", Map.of("rules", List.of(rule)));
            } else {
                join(members++);
            }
            Thread.sleep(CHANGE_INTERVAL.toMillis());
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        ResourceUsage agentAfter = ResourceUsage.of(agent);
        double millisPerPercent = elapsed.toNanos() / 1e6 / 100 / changes;
        return new CpuSample(
                size,
                (agentAfter.cpuPercentSince(agentBefore, elapsed) - agentIdlePercent) * millisPerPercent,
                (ResourceUsage.of(wireGuard).cpuPercentSince(wireGuardBefore, elapsed) - wireGuardIdlePercent)
                        * millisPerPercent,
                agentIdlePercent,
                agentAfter.residentMib());
    }

    private static ProcessHandle findWireGuardProcess() {
        return ProcessHandle.allProcesses()
                .filter(process -> process.info()
                        .commandLine()
                        .map(line -> line.endsWith(INTERFACE) && line.contains(WIREGUARD))
                        .orElse(false))
                .filter(AgentCpuBenchmark::isInCurrentNetworkNamespace)
                .findFirst()
                .orElseThrow(() -> new TestClusterException("no wireguard-go process found for " + INTERFACE));
    }

    /** Returns whether a process is in this network namespace. A concurrent run has an interface with the same name. */
    private static boolean isInCurrentNetworkNamespace(ProcessHandle process) {
        try {
            return Files.isSameFile(
                    Path.of("/proc/self/ns/net"), Path.of("/proc", Long.toString(process.pid()), "ns/net"));
        } catch (IOException e) {
            return false;
        }
    }

    private void growTo(int size) throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(JOIN_CONCURRENCY);
        try {
            List<Future<?>> futures = new ArrayList<>();
            while (members < size) {
                int index = members++;
                futures.add(executor.submit(() -> join(index)));
            }
            for (Future<?> future : futures) {
                future.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            }
        } finally {
            executor.shutdownNow();
        }
    }

    private void join(int index) {
        var unused = SimulatedNodeCredentials.join(
                "member-" + index,
                token,
                managers.apiAddresses(),
                SimulatedNodeCredentials.endpoints(index, FIRST_PORT),
                false);
    }
}
