package io.wgfabric.scale.agents;

import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The total CPU time (10 ms resolution) and the current and largest resident set size of a Linux process. */
public record ResourceUsage(Duration cpuTime, long residentKib, long peakResidentKib) {
    private static final String TOTAL_PREFIX = "Total";
    private static final int JCMD_TIMEOUT_SECONDS = 30;

    /** Reads the current usage of a process, or throws if it has exited. */
    public static ResourceUsage of(ProcessHandle process) throws IOException {
        List<String> status = Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status"));
        return new ResourceUsage(
                process.info().totalCpuDuration().orElse(Duration.ZERO), kib(status, "VmRSS:"), kib(status, "VmHWM:"));
    }

    private static long kib(List<String> status, String field) throws IOException {
        return status.stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow(() -> new IOException("cannot read memory usage: process has exited"));
    }

    public static List<ResourceUsage> of(List<ProcessHandle> processes) throws IOException {
        List<ResourceUsage> usages = new ArrayList<>();
        for (ProcessHandle process : processes) {
            usages.add(of(process));
        }
        return usages;
    }

    /** Returns the live heap size of a JVM. Writes a class histogram, which triggers a garbage collection. */
    public static long liveHeapKib(ProcessHandle process, Path histogramFile) throws IOException {
        Files.createDirectories(histogramFile.toAbsolutePath().getParent());
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process jcmdProcess = new ProcessBuilder(jcmd, Long.toString(process.pid()), "GC.class_histogram")
                .redirectErrorStream(true)
                .redirectOutput(histogramFile.toFile())
                .start();
        try {
            if (!jcmdProcess.waitFor(JCMD_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("jcmd GC.class_histogram timed out");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            jcmdProcess.destroyForcibly();
        }
        return Files.readAllLines(histogramFile).stream()
                .filter(line -> line.startsWith(TOTAL_PREFIX))
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[2]) / 1024)
                .findFirst()
                .orElseThrow(() -> new IOException("no total found in class histogram " + histogramFile));
    }

    /** Returns the CPU usage since an earlier sample, as a percentage of one core. */
    public double cpuPercentSince(ResourceUsage before, Duration elapsed) {
        return 100.0 * cpuTime.minus(before.cpuTime).toNanos() / elapsed.toNanos();
    }

    public double residentMib() {
        return residentKib / 1024.0;
    }

    static List<ProcessHandle> managerProcesses(ClusterDriver fabric) {
        return fabric.managers().stream()
                .map(node -> node.local().process().toHandle())
                .toList();
    }
}
