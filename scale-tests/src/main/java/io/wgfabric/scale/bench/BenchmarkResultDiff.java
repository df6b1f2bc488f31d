package io.wgfabric.scale.bench;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.machine.TestClusterException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Compares two result files of the same benchmark, for example from two commits. Prints each metric from both files and
 * their ratio, using the median if a metric has several samples. Absolute values vary between machines and days; ratios
 * measured within one run are more reliable.
 */
public final class BenchmarkResultDiff {
    private BenchmarkResultDiff() {}

    /** Compares the files named by {@code -Dbench.before} and {@code -Dbench.after}. */
    public static void main(String[] arguments) throws IOException {
        BenchmarkRun.print("%s", table(pathProperty("bench.before"), pathProperty("bench.after")));
    }

    private static Path pathProperty(String property) {
        String file = System.getProperty(property);
        if (file == null) {
            throw new TestClusterException("two result files are required: -Dbench.before=FILE -Dbench.after=FILE");
        }
        return Path.of(file);
    }

    static MarkdownTable table(Path beforeFile, Path afterFile) throws IOException {
        Map<String, List<Double>> before = readMetrics(beforeFile);
        Map<String, List<Double>> after = readMetrics(afterFile);
        MarkdownTable table = new MarkdownTable("figure", "before", "after", "after / before");
        before.forEach((name, beforeValues) -> {
            List<Double> afterValues = after.getOrDefault(name, List.of());
            if (!afterValues.isEmpty()) {
                double beforeMedian = BenchmarkRun.median(beforeValues);
                double afterMedian = BenchmarkRun.median(afterValues);
                table.addRow(
                        name,
                        format(beforeMedian),
                        format(afterMedian),
                        beforeMedian == 0 ? "-" : format(afterMedian / beforeMedian));
            }
        });
        if (table.rows().size() == 1) {
            throw new TestClusterException(
                    "the result files have no metric in common; check that they are from the same benchmark");
        }
        return table;
    }

    private static Map<String, List<Double>> readMetrics(Path file) throws IOException {
        Map<String, List<Double>> metrics = new LinkedHashMap<>();
        collect("", Json.mapper().readTree(Files.readAllBytes(file)), metrics);
        return metrics;
    }

    /** Collects numeric JSON values by metric name. Objects in an array are told apart by their string fields. */
    private static void collect(String path, JsonNode node, Map<String, List<Double>> metrics) {
        if (node.isNumber()) {
            metrics.computeIfAbsent(path, name -> new ArrayList<>()).add(node.doubleValue());
        } else if (node.isArray()) {
            node.forEach(child -> collect(path, child, metrics));
        } else if (node.isObject()) {
            StringBuilder label = new StringBuilder(path);
            node.properties().stream()
                    .filter(child -> child.getValue().isString() && !path.isEmpty())
                    .forEach(child -> label.append(' ').append(child.getValue().asString()));
            node.properties()
                    .forEach(child -> collect((label + " " + child.getKey()).strip(), child.getValue(), metrics));
        }
    }

    private static String format(double value) {
        return String.format(Locale.ROOT, Math.abs(value) < 100 ? "%.3g" : "%,.0f", value);
    }
}
