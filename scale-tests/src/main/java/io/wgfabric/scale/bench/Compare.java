package io.wgfabric.scale.bench;

import io.wgfabric.core.codec.Json;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.machine.LabException;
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
 * Shows two result files of one benchmark beside each other, such as those of two commits: each figure, and the second
 * as a multiple of the first. Where there are several values of a figure, it takes the median. Runs of two machines, or
 * of two days, differ by as much as the machine does; the ratios that a run measured side by side hold better.
 */
public final class Compare {
    private Compare() {}

    /** {@code -Dbench.before=} and {@code -Dbench.after=} are the files. */
    public static void main(String[] arguments) throws IOException {
        Run.say("%s", table(file("bench.before"), file("bench.after")));
    }

    private static Path file(String property) {
        String file = System.getProperty(property);
        if (file == null) {
            throw new LabException("name the two files: -Dbench.before=FILE -Dbench.after=FILE");
        }
        return Path.of(file);
    }

    static Table table(Path first, Path second) throws IOException {
        Map<String, List<Double>> before = figures(first);
        Map<String, List<Double>> after = figures(second);
        Table table = new Table("figure", "before", "after", "after / before");
        before.forEach((name, values) -> {
            List<Double> others = after.getOrDefault(name, List.of());
            if (!others.isEmpty()) {
                double one = Run.median(values);
                double other = Run.median(others);
                table.row(name, text(one), text(other), one == 0 ? "-" : text(other / one));
            }
        });
        if (table.rows().size() == 1) {
            throw new LabException("the two files have no figure in common: are they of one benchmark?");
        }
        return table;
    }

    private static Map<String, List<Double>> figures(Path file) throws IOException {
        Map<String, List<Double>> figures = new LinkedHashMap<>();
        collect("", Json.mapper().readTree(Files.readAllBytes(file)), figures);
        return figures;
    }

    /**
     * Collects figures by name. The objects of a list are told apart by their texts, such as the system that a figure
     * is of.
     */
    private static void collect(String path, JsonNode node, Map<String, List<Double>> figures) {
        if (node.isNumber()) {
            figures.computeIfAbsent(path, name -> new ArrayList<>()).add(node.doubleValue());
        } else if (node.isArray()) {
            node.forEach(each -> collect(path, each, figures));
        } else if (node.isObject()) {
            StringBuilder words = new StringBuilder(path);
            node.properties().stream()
                    .filter(each -> each.getValue().isString() && !path.isEmpty())
                    .forEach(each -> words.append(' ').append(each.getValue().asString()));
            node.properties().forEach(each -> collect((words + " " + each.getKey()).strip(), each.getValue(), figures));
        }
    }

    private static String text(double figure) {
        return String.format(Locale.ROOT, Math.abs(figure) < 100 ? "%.3g" : "%,.0f", figure);
    }
}
