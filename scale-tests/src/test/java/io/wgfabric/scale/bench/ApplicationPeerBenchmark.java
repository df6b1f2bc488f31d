package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.TcpTransferMain;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.catalina.startup.Tomcat;

/**
 * Compares applications on {@code FabricPeer} with those on a {@linkplain BenchmarkedBuild baseline build}, in turns. The
 * baseline's Tomcat is behind an exposed loopback port. Without a baseline, this build takes both roles. The client is an
 * ordinary node. Requires root, ethtool and wrk.
 */
public final class ApplicationPeerBenchmark {
    private static final Duration ONE_WAY_DELAY = Duration.ofMillis(25);
    private static final Pattern REQUEST_RATE = Pattern.compile("Requests/sec: *([0-9.]+)");

    private final BenchmarkRun run;
    private final int seconds = BenchmarkRun.intOption("seconds", 5);
    private final MarkdownTable table =
            new MarkdownTable("measurement", "current", "baseline", "ratio", "range of ratios");

    private record Application(ClusterDriver fabric, NamespaceTestHost host, Address address) {
        NamespaceTestHost client() {
            return fabric.node("p1").host();
        }
    }

    private record Round(double current, double baseline) {
        double ratio() {
            return current / baseline;
        }
    }

    private ApplicationPeerBenchmark(BenchmarkRun run) {
        this.run = run;
    }

    /** The options are {@code -Dbench.rounds}, and in seconds {@code .seconds}, {@code .warmup} and {@code .idle}. */
    public static void main(String[] arguments) throws IOException {
        try (BenchmarkRun run = BenchmarkRun.begin("application")) {
            List<BenchmarkedBuild> builds = BenchmarkedBuild.all(run);
            compareBuilds(run, builds.get(0), builds.get(builds.size() - 1));
        }
    }

    private static void compareBuilds(BenchmarkRun run, BenchmarkedBuild current, BenchmarkedBuild baseline)
            throws IOException {
        try (ClusterDriver first = current.cluster(1, 1).withRoutedNetwork().start();
                ClusterDriver second =
                        baseline.cluster(1, 1).withRoutedNetwork().start()) {
            current.observeRuntime(first.node("p1"));
            baseline.observeRuntime(second.node("p1"));
            var benchmark = new ApplicationPeerBenchmark(run);
            benchmark.compareRequests(List.of(startTomcat(first, current, true), startTomcat(second, baseline, false)));
            benchmark.compareTransfers(List.of(startTransfers(first, current), startTransfers(second, baseline)));
            run.report(benchmark.table, benchmark.table.rows());
        }
    }

    private void compareRequests(List<Application> both) {
        BenchmarkRun.print("Warming up");
        for (Application application : both) {
            var unused = requestRate(application, 32, BenchmarkRun.intOption("warmup", 40));
        }
        compare("HTTP requests/s, 32 connections", both, application -> requestRate(application, 32, seconds));
        compare("HTTP requests/s, 1 connection", both, application -> requestRate(application, 1, seconds));
    }

    private void compareTransfers(List<Application> both) {
        compareThroughput("", both, seconds);
        for (Application application : both) {
            var unused = application.fabric().network().addDelay(application.host(), ONE_WAY_DELAY);
            // The delay line delivers single packets, on which the client's wireguard-go would be the bottleneck.
            application.fabric().network().enableReceiveOffload(application.client());
        }
        // Slow start takes about a second of each transfer.
        compareThroughput(", 50 ms round trip", both, 2 * seconds);

        int idle = BenchmarkRun.intOption("idle", 120);
        BenchmarkRun.print("Idling for %d s", idle);
        Await.sleep(Duration.ofSeconds(idle));
        addRow(
                "resident MiB " + idle + " s after the transfers",
                List.of(measure(both, ApplicationPeerBenchmark::residentMib)));
    }

    private void compareThroughput(String condition, List<Application> both, int duration) {
        compare(
                "receive Mbit/s" + condition,
                both,
                application -> UserspacePeerBenchmark.transfer(
                        application.client(), application.address(), TcpTransferMain.DISCARD_PORT, duration));
        compare(
                "send Mbit/s" + condition,
                both,
                application -> UserspacePeerBenchmark.transfer(
                        application.client(), application.address(), TcpTransferMain.SOURCE_PORT, duration));
    }

    private void compare(String name, List<Application> both, ToDoubleFunction<Application> metric) {
        List<Round> rounds = new ArrayList<>();
        for (int i = 0; i < BenchmarkRun.intOption("rounds", 5); i++) {
            Round round = measure(both, metric);
            BenchmarkRun.print(
                    "%s: %.0f and %.0f, load %.1f", name, round.current(), round.baseline(), run.sampleLoadAverage());
            rounds.add(round);
        }
        addRow(name, rounds);
    }

    private static Round measure(List<Application> both, ToDoubleFunction<Application> metric) {
        return new Round(metric.applyAsDouble(both.get(0)), metric.applyAsDouble(both.get(1)));
    }

    private void addRow(String name, List<Round> rounds) {
        List<Double> ratios = rounds.stream().map(Round::ratio).toList();
        table.addRow(
                name,
                Math.round(BenchmarkRun.median(rounds, Round::current)),
                Math.round(BenchmarkRun.median(rounds, Round::baseline)),
                BenchmarkRun.format("%.2f", BenchmarkRun.median(ratios)),
                BenchmarkRun.format("%.2f to %.2f", BenchmarkRun.min(ratios), BenchmarkRun.max(ratios)));
    }

    private static double requestRate(Application server, int connections, int duration) {
        String output = server.client()
                .runChecked(
                        "wrk",
                        "-t1",
                        "-c" + connections,
                        "-d" + duration,
                        "--timeout",
                        "30",
                        "http://" + server.address() + "/")
                .out();
        Matcher rate = REQUEST_RATE.matcher(output);
        if (output.contains("Non-2xx") || output.contains("Socket errors") || !rate.find()) {
            throw new IllegalStateException("requests have failed: " + output);
        }
        return Double.parseDouble(rate.group(1));
    }

    private static double residentMib(Application application) {
        List<ProcessResourceUsage> processes = ProcessResourceUsage.collect(application.host());
        processes.forEach(process -> BenchmarkRun.print("%s: %d MiB", process.name(), process.residentKib() >> 10));
        return processes.stream().mapToLong(ProcessResourceUsage::residentKib).sum() / 1024.0;
    }

    private static Application startTomcat(ClusterDriver fabric, BenchmarkedBuild build, boolean isOnOverlay)
            throws IOException {
        return start(
                fabric,
                build,
                directory ->
                        ExternalCommandRunner.args("-Xmx256m", TomcatPeerMain.class.getName(), directory, isOnOverlay));
    }

    private static Application startTransfers(ClusterDriver fabric, BenchmarkedBuild build) throws IOException {
        return start(
                fabric,
                build,
                directory -> ExternalCommandRunner.args(
                        JavaCommandLineBuilder.FAST_STARTUP, TcpTransferMain.class.getName(), "serve", directory));
    }

    /** Runs a program of this module with the libraries of a build. */
    private static Application start(
            ClusterDriver fabric, BenchmarkedBuild build, Function<Object, List<String>> arguments) throws IOException {
        String classPath = Stream.of(Tomcat.class, jakarta.annotation.Resource.class, TomcatPeerMain.class)
                .map(type ->
                        type.getProtectionDomain().getCodeSource().getLocation().getPath())
                .collect(Collectors.joining(":", build.libraries() + "/*:", ""));
        NamespaceTestHost host = fabric.createNode(NodeRole.PEER).host();
        List<String> command = ExternalCommandRunner.args(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                "-cp",
                classPath,
                arguments.apply(host.newTempPath()));
        return new Application(fabric, host, UserspacePeerBenchmark.startPeer(fabric, host, command));
    }
}
