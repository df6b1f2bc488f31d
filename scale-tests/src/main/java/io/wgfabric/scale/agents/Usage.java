package io.wgfabric.scale.agents;

import io.wgfabric.simulation.cluster.FabricCluster;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The processor time and memory that a process has used so far, as Linux counts them.
 *
 * @param cpu the processor time of all its threads, to 10 ms
 * @param residentKib the memory that it has now
 */
public record Usage(Duration cpu, long residentKib) {
    private static final String RESIDENT = "VmRSS:";
    private static final String TOTAL = "Total";
    private static final int ANSWER_SECONDS = 30;

    /** @throws IOException if it has ended */
    public static Usage of(ProcessHandle process) throws IOException {
        Path status = Path.of("/proc", Long.toString(process.pid()), "status");
        long resident = Files.readAllLines(status).stream()
                .filter(line -> line.startsWith(RESIDENT))
                .mapToLong(line -> Long.parseLong(
                        line.substring(RESIDENT.length()).replace("kB", "").strip()))
                .findFirst()
                .orElseThrow(() -> new IOException("a process has ended"));
        return new Usage(process.info().totalCpuDuration().orElse(Duration.ZERO), resident);
    }

    /** @throws IOException if one has ended */
    public static List<Usage> of(List<ProcessHandle> processes) throws IOException {
        List<Usage> all = new ArrayList<>();
        for (ProcessHandle process : processes) {
            all.add(of(process));
        }
        return all;
    }

    /**
     * Returns the size of all that is live on the heap of a Java process, which collects its garbage for that.
     *
     * @param histogram gets how much of that each class has
     * @throws IOException if it has ended, or this Java has no {@code jcmd}
     */
    public static long liveHeapKib(ProcessHandle process, Path histogram) throws IOException {
        Files.createDirectories(histogram.toAbsolutePath().getParent());
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process asked = new ProcessBuilder(jcmd, Long.toString(process.pid()), "GC.class_histogram")
                .redirectErrorStream(true)
                .redirectOutput(histogram.toFile())
                .start();
        try {
            if (!asked.waitFor(ANSWER_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("a process does not tell what is on its heap");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            asked.destroyForcibly();
        }
        return Files.readAllLines(histogram).stream()
                .filter(line -> line.startsWith(TOTAL))
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[2]) / 1024)
                .findFirst()
                .orElseThrow(() -> new IOException("no sum in " + histogram));
    }

    /** Returns how much of one processor was used since then, in percent. */
    public double percentSince(Usage before, Duration time) {
        return 100.0 * cpu.minus(before.cpu).toNanos() / time.toNanos();
    }

    public double residentMib() {
        return residentKib / 1024.0;
    }

    /** Returns the processes of a cluster's managers. */
    static List<ProcessHandle> processes(FabricCluster fabric) {
        return fabric.managers().stream()
                .map(node -> node.local().process().toHandle())
                .toList();
    }
}
