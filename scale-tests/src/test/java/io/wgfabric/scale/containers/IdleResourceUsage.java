package io.wgfabric.scale.containers;

import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Measures the CPU and memory usage of the nodes of an idle cluster. */
final class IdleResourceUsage {
    private static final double KIB_PER_MIB = 1_024;

    private static final String CPU_USAGE = "CPU usage, %";
    private static final String RESIDENT_MEMORY = "resident memory, MiB";
    private static final String ANONYMOUS_MEMORY = "anonymous memory, MiB";

    private static final List<String> PROGRAMS = List.of("java", "fabric-native", "wireguard-go");

    private record ProcessSnapshot(long nanos, List<ProcessResourceUsage> processes) {
        private Duration cpu(String program) {
            return processes.stream()
                    .filter(process -> process.name().equals(program))
                    .map(ProcessResourceUsage::cpu)
                    .reduce(Duration.ZERO, Duration::plus);
        }
    }

    /** The measured values, one per process. The outer key is the role and program; the inner key is the metric. */
    private final Map<String, Map<String, List<Double>>> values = new TreeMap<>();

    private double totalCpuPercent;

    private IdleResourceUsage() {}

    /** Samples all nodes at the start and at the end of the given duration. */
    static IdleResourceUsage measure(ClusterDriver cluster, Duration duration) {
        IdleResourceUsage usage = new IdleResourceUsage();
        Map<NodeDriver, ProcessSnapshot> before = snapshot(cluster);
        Await.sleep(duration);
        Map<NodeDriver, ProcessSnapshot> after = snapshot(cluster);
        before.forEach((node, first) -> usage.add(node, first, after.getOrDefault(node, first)));
        return usage;
    }

    private static Map<NodeDriver, ProcessSnapshot> snapshot(ClusterDriver cluster) {
        return cluster.mapNodes(node -> new ProcessSnapshot(System.nanoTime(), node.processUsage()));
    }

    private void add(NodeDriver node, ProcessSnapshot first, ProcessSnapshot last) {
        String role = node.isManager() ? "manager" : "peer";
        for (ProcessResourceUsage process : last.processes()) {
            if (!PROGRAMS.contains(process.name())) {
                continue;
            }
            double cpuNanos =
                    last.cpu(process.name()).minus(first.cpu(process.name())).toNanos();
            double cpuPercent = 100 * cpuNanos / (last.nanos() - first.nanos());
            String group = group(role, process.name());
            add(group, RESIDENT_MEMORY, process.residentKib() / KIB_PER_MIB);
            add(group, ANONYMOUS_MEMORY, process.anonymousKib() / KIB_PER_MIB);
            add(group, CPU_USAGE, cpuPercent);
            totalCpuPercent += cpuPercent;
        }
    }

    private void add(String group, String name, double value) {
        values.computeIfAbsent(group, unused -> new LinkedHashMap<>())
                .computeIfAbsent(name, unused -> new ArrayList<>())
                .add(value);
    }

    double totalCpuPercent() {
        return totalCpuPercent;
    }

    /** Describes the cost of a typical peer and manager: the sum of the medians of its programs. */
    String describeNodes() {
        return Stream.of("peer", "manager")
                .map(role -> String.format(
                        Locale.ROOT,
                        "%s: %.2f%% and %.0f MiB",
                        role,
                        typical(role, CPU_USAGE),
                        typical(role, RESIDENT_MEMORY)))
                .collect(Collectors.joining("; ", "median ", ", including any wireguard-go"));
    }

    private double typical(String role, String metric) {
        return PROGRAMS.stream()
                .map(program ->
                        values.getOrDefault(group(role, program), Map.of()).getOrDefault(metric, List.of(0.0)))
                .mapToDouble(IdleResourceUsage::median)
                .sum();
    }

    private static String group(String role, String program) {
        return "idle " + role + ": " + program;
    }

    private static double median(List<Double> samples) {
        return samples.stream().sorted().toList().get(samples.size() / 2);
    }

    void addTo(LoadTestReport report) {
        values.forEach((group, metrics) -> metrics.forEach((name, samples) -> {
            String[] nameAndUnit = name.split(", ", -1);
            report.addEntry(group, nameAndUnit[0] + ", median", median(samples), nameAndUnit[1]);
            report.addEntry(group, nameAndUnit[0] + ", max", Collections.max(samples), nameAndUnit[1]);
        }));
        values.forEach((group, metrics) -> report.addEntry(
                "all idle nodes",
                "total anonymous memory: " + group.replaceAll("^idle |:", ""),
                metrics.getOrDefault(ANONYMOUS_MEMORY, List.of()).stream()
                        .mapToDouble(Double::doubleValue)
                        .sum(),
                "MiB"));
        report.addEntry("all idle nodes", "total CPU usage, of one CPU", totalCpuPercent, "%");
    }
}
