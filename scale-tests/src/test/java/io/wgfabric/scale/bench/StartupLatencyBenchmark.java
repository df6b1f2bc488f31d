package io.wgfabric.scale.bench;

import static io.wgfabric.scale.bench.BenchmarkRun.max;
import static io.wgfabric.scale.bench.BenchmarkRun.median;
import static io.wgfabric.scale.bench.BenchmarkRun.min;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Measures the time from process start to the first ping reply through the tunnel. Compares a peer that joins with a
 * token, a restart of that peer's agent, and Nebula with a pre-signed certificate. They start one after another, each
 * in its own network namespace. Requires root, wireguard-tools and nebula.
 *
 * <p>If Docker is installed, also measures how long a running engine takes to join a swarm, without a container
 * network.
 */
public final class StartupLatencyBenchmark {
    private static final Address LIGHTHOUSE = Address.parse("192.168.88.1");
    private static final int NEBULA_PORT = 4242;

    private final NamespaceNetwork network;
    private final ClusterDriver fabric;
    private final List<Double> joinMillis = new ArrayList<>();
    private final List<Double> restartMillis = new ArrayList<>();
    private final List<Double> nebulaMillis = new ArrayList<>();
    private final List<Double> swarmMillis = new ArrayList<>();

    record BenchmarkResult(
            String machine,
            List<Double> joinMillis,
            List<Double> restartMillis,
            List<Double> nebulaMillis,
            List<Double> swarmMillis) {}

    private StartupLatencyBenchmark(ClusterDriver fabric) {
        this.fabric = fabric;
        network = fabric.network();
    }

    /** Runs the benchmark. {@code -Dbench.rounds} is the number of rounds. */
    public static void main(String[] arguments) throws Exception {
        DebianPackageInstaller.ensureInstalled(Map.of("nebula", "nebula"), line -> BenchmarkRun.print("%s", line));
        System.setProperty(JavaCommandLineBuilder.LAUNCHER_PROPERTY, AgentCpuBenchmark.launcher());
        // The test cluster uses the launcher's last build, so make sure that one exists.
        ProcessBuilder build = new ProcessBuilder(AgentCpuBenchmark.launcher(), "--version");
        if (build.inheritIO().start().waitFor() != 0) {
            throw new TestClusterException("cannot run the 'fabric' launcher");
        }
        int rounds = BenchmarkRun.intOption("rounds", 10);
        try (BenchmarkRun run = BenchmarkRun.begin("starts");
                ClusterDriver fabric = ClusterDriver.of(1, 0)
                        .withRoutedNetwork()
                        .withJvmOptions(List.of())
                        .start()) {
            new StartupLatencyBenchmark(fabric).measure(run, rounds);
        }
    }

    private void measure(BenchmarkRun run, int rounds) throws IOException {
        Address target = fabric.manager().v4();
        JoinToken token = fabric.peerToken();
        NamespaceTestHost lighthouse = network.add("l", "10.77.8.1");
        runNebulaCert(lighthouse, directory(), "ca", "-name", "bench");
        startNebula(lighthouse, LIGHTHOUSE, lighthouse);
        for (int round = 0; round < rounds; round++) {
            run.sampleLoadAverage();
            NodeDriver peer = fabric.createNode(NodeRole.PEER);
            joinMillis.add(toMillis(Durations.measure(() -> peer.launch(token))
                    .plus(peer.machine().awaitPing(target))));
            run.observeRuntime("peers", peer);
            peer.host().powerOff();
            restartMillis.add(toMillis(
                    Durations.measure(peer::relaunch).plus(peer.machine().awaitPing(target))));
            NamespaceTestHost nebulaHost = network.add("n" + round, "10.77.8." + (10 + round));
            Address address = Address.parse("192.168.88." + (10 + round));
            issueNebulaCertificate(nebulaHost, address);
            long startNanos = System.nanoTime();
            Process nebula = startNebula(nebulaHost, address, lighthouse);
            nebulaHost.awaitPing(LIGHTHOUSE);
            nebulaMillis.add((System.nanoTime() - startNanos) / 1e6);
            nebula.destroy();
        }
        if (DockerSwarmNode.isAvailable()) {
            measureSwarm(rounds);
        }
        MarkdownTable table = new MarkdownTable("process start to first ping reply, ms", "median", "min", "max");
        addRow(table, "fabric peer join (token, addresses, certificate, tunnel)", joinMillis);
        addRow(table, "fabric peer run (restart after interface loss)", restartMillis);
        addRow(table, "nebula (pre-signed certificate)", nebulaMillis);
        if (!swarmMillis.isEmpty()) {
            addRow(table, "docker swarm join (running engine, until reported ready)", swarmMillis);
        }
        run.report(
                table,
                new BenchmarkResult(run.describeMachine(), joinMillis, restartMillis, nebulaMillis, swarmMillis));
    }

    private void measureSwarm(int rounds) throws IOException {
        try (DockerSwarmNode manager = startSwarmNode("s", "10.77.8.2");
                DockerSwarmNode worker = startSwarmNode("w", "10.77.8.3")) {
            String token = manager.initSwarm();
            for (int round = 0; round < rounds; round++) {
                long startNanos = System.nanoTime();
                worker.join(manager, token);
                swarmMillis.add((System.nanoTime() - startNanos) / 1e6);
                worker.leave();
            }
        }
    }

    private DockerSwarmNode startSwarmNode(String name, String address) throws IOException {
        NamespaceTestHost host = network.add(name, address);
        Path log = network.logDirectory().resolve(name + "-docker.log");
        return DockerSwarmNode.start(host, Files.createDirectories(directory().resolve(name)), log);
    }

    private static void addRow(MarkdownTable table, String name, List<Double> samples) {
        table.addRow(name, format(median(samples)), format(min(samples)), format(max(samples)));
    }

    private static String format(double millis) {
        return String.format(Locale.ROOT, "%,.0f", millis);
    }

    private static double toMillis(Duration duration) {
        return duration.toNanos() / 1e6;
    }

    private Path directory() {
        return network.directory();
    }

    private static void runNebulaCert(NamespaceTestHost host, Path directory, Object... arguments) {
        host.sh("cd $1; shift; nebula-cert \"$@\"", directory, List.of(arguments));
    }

    private void issueNebulaCertificate(NamespaceTestHost host, Address address) {
        runNebulaCert(host, directory(), "sign", "-name", host, "-ip", address + "/24");
    }

    private Process startNebula(NamespaceTestHost host, Address address, NamespaceTestHost lighthouse)
            throws IOException {
        boolean isLighthouse = host.name().equals(lighthouse.name());
        if (isLighthouse) {
            issueNebulaCertificate(host, address);
        }
        Path configFile = directory().resolve(host.name() + ".yaml");
        Files.writeString(configFile, """
                pki: {ca: %1$s/ca.crt, cert: %1$s/%2$s.crt, key: %1$s/%2$s.key}
                static_host_map: {"%3$s": ["%4$s:%5$d"]}
                lighthouse: {am_lighthouse: %6$s, interval: 60, hosts: [%7$s]}
                listen: {host: 0.0.0.0, port: %5$d}
                tun: {dev: nebula1, mtu: 1300}
                firewall:
                  outbound: [{port: any, proto: any, host: any}]
                  inbound: [{port: any, proto: any, host: any}]
                """.formatted(
                        directory(),
                        host.name(),
                        LIGHTHOUSE,
                        lighthouse.address(),
                        NEBULA_PORT,
                        isLighthouse,
                        isLighthouse ? "" : "\"" + LIGHTHOUSE + "\""));
        Path log = network.logDirectory().resolve(host.name() + "-nebula.log");
        return host.spawn(Map.of(), log, List.of("nebula", "-config", configFile.toString()));
    }
}
