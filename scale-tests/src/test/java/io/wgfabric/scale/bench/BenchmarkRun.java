package io.wgfabric.scale.bench;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.report.HtmlTablePage;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.NodeRuntime;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;

/** One run of a benchmark: its working directory under {@code target}, its console output and its result files. */
final class BenchmarkRun implements AutoCloseable {
    /** A strong reference to the gRPC logger. Without it, garbage collection would reset the log level. */
    private static final Logger GRPC_LOGGER = Logger.getLogger("io.grpc");

    private final String name;
    private final Path resultDirectory;
    private final Path workDirectory;
    private final List<Double> loadAverages = new ArrayList<>();
    private final List<List<List<String>>> tables = new ArrayList<>();
    private final Set<String> runtimes = new LinkedHashSet<>();

    private BenchmarkRun(String name, Path resultDirectory, Path workDirectory) {
        this.name = name;
        this.resultDirectory = resultDirectory;
        this.workDirectory = workDirectory;
    }

    /** Starts a benchmark run that writes to the directory {@code -Dbench.out} (default {@code target/bench}). */
    static BenchmarkRun begin(String name) throws IOException {
        GRPC_LOGGER.setLevel(Level.WARNING);
        Path resultDirectory =
                Path.of(System.getProperty("bench.out", "target/bench")).toAbsolutePath();
        Files.createDirectories(resultDirectory);
        return new BenchmarkRun(name, resultDirectory, Files.createTempDirectory(resultDirectory, name + "-"));
    }

    Path workDirectory() {
        return workDirectory;
    }

    static int intOption(String property, int defaultValue) {
        return Integer.getInteger("bench." + property, defaultValue);
    }

    @SuppressWarnings("SystemOut") // benchmarks report to the console
    static void print(String format, Object... arguments) {
        System.out.println(format(format, arguments));
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation would be a dependency for one method.
    static String format(String format, Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }

    /** Records and returns the system load average. Call this with each measurement. */
    double sampleLoadAverage() {
        double load;
        try {
            String text = Files.readString(Path.of("/proc/loadavg"));
            load = Double.parseDouble(text.substring(0, text.indexOf(' ')));
        } catch (IOException e) {
            load = -1;
        }
        loadAverages.add(load);
        return load;
    }

    /** Records the runtime of a running peer for the report. The label says which peers it stands for. */
    void observeRuntime(String label, NodeDriver peer) {
        recordRuntime(label, peer.runtime());
    }

    void recordRuntime(String label, NodeRuntime runtime) {
        runtimes.add("; " + label + ": " + runtime);
    }

    String describeMachine() {
        String template = "%d cores, Java %s, load average %.1f to %.1f (median %.1f)";
        int cores = Runtime.getRuntime().availableProcessors();
        double min = loadAverages.stream().min(Double::compare).orElse(0.0);
        double max = loadAverages.stream().max(Double::compare).orElse(0.0);
        return format(template, cores, System.getProperty("java.version"), min, max, median(loadAverages))
                + String.join("", runtimes);
    }

    /** Returns the median, or NaN if the collection is empty. */
    static double median(Collection<? extends Number> numbers) {
        double[] sorted =
                numbers.stream().mapToDouble(Number::doubleValue).sorted().toArray();
        int middle = sorted.length / 2;
        if (sorted.length == 0) {
            return Double.NaN;
        }
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    static <T> double median(List<T> samples, Function<T, Double> metric) {
        return median(samples.stream().map(metric).toList());
    }

    static double min(Collection<? extends Number> numbers) {
        return numbers.stream().mapToDouble(Number::doubleValue).min().orElse(Double.NaN);
    }

    static double max(Collection<? extends Number> numbers) {
        return numbers.stream().mapToDouble(Number::doubleValue).max().orElse(Double.NaN);
    }

    /** Prints a table and saves it for the HTML report. */
    void printTable(MarkdownTable table) {
        print("%n%s", table);
        tables.add(table.rows());
    }

    /** Prints the result table and a description of the machine, then writes the result files. */
    void report(MarkdownTable table, Object result) throws IOException {
        printTable(table);
        print("%s", describeMachine());
        writeResults(result);
    }

    /** Writes the full result as JSON and the printed tables as an HTML report. */
    void writeResults(Object result) throws IOException {
        Path file = resultDirectory.resolve(name + ".json");
        Files.write(file, Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsBytes(result));
        Path page = resultDirectory.resolve(name + ".html");
        Files.writeString(page, HtmlTablePage.render(name, describeMachine(), tables));
        print("Results written to %s and %s", file, page);
    }

    /**
     * Deletes the benchmark's working directory. It holds the Raft members' data and logs; {@code -Dbench.keep=true}
     * keeps it.
     */
    @Override
    public void close() {
        if (!Boolean.getBoolean("bench.keep")) {
            TestFileUtils.deleteRecursively(workDirectory);
        }
    }
}
