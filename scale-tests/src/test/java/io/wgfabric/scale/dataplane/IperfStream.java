package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An iperf3 TCP stream between two nodes, whose receiver reports the bytes transferred every 100 ms. An empty interval
 * indicates a stall of at least 100 ms.
 */
final class IperfStream implements AutoCloseable {
    static final Duration INTERVAL = Duration.ofMillis(100);

    /** The iperf3 target bit rate. It is low enough that no packets are dropped for lack of CPU. */
    private static final String RATE = "5M";

    private static final Pattern INTERVAL_LINE =
            Pattern.compile("^\\[ *\\d+\\] +([\\d.]+)-([\\d.]+) +sec +([\\d.]+) ([KMG]?)Bytes .*");

    /** The longest duration of one iperf3 measurement. Output lines that cover more time are summaries. */
    private static final double MAX_INTERVAL_SECONDS = 0.45;

    private final List<Process> processes = new ArrayList<>();
    private final Path log;

    private IperfStream(Path log) {
        this.log = log;
    }

    static IperfStream between(NodeDriver from, NodeDriver to, Path directory) {
        IperfStream stream =
                new IperfStream(directory.resolve("iperf3-" + from + "-" + to + "-" + System.nanoTime() + ".log"));
        var server = List.of("iperf3", "-s", "-1", "-f", "k", "-i", formatSeconds(INTERVAL), "--forceflush");
        stream.processes.add(to.host().spawn(Map.of(), stream.log, server));
        stream.awaitOutput("Server listening", 1);
        var client = List.of("iperf3", "-c", to.v4().toString(), "-t", "86400", "-b", RATE, "-l", "2K");
        stream.processes.add(from.host().spawn(Map.of(), directory.resolve("iperf3-client.log"), client));
        stream.awaitOutput("Bytes", 5);
        return stream;
    }

    private static String formatSeconds(Duration duration) {
        return String.format(Locale.ROOT, "%.1f", duration.toMillis() / 1000.0);
    }

    private void awaitOutput(String text, int occurrences) {
        Await.until(
                "the iperf3 stream to start; see " + log,
                () -> lines().stream().filter(line -> line.contains(text)).count() >= occurrences);
    }

    private List<String> lines() {
        try {
            return Files.exists(log) ? Files.readAllLines(log) : List.of();
        } catch (IOException e) {
            throw new TestClusterException("cannot read " + log + ": " + e.getMessage(), e);
        }
    }

    int intervalCount() {
        return parseIntervalBytes(lines()).size();
    }

    /** The bytes received in each of several consecutive iperf3 reporting intervals. */
    record IntervalStats(List<Double> bytes) {
        double minBytes() {
            return bytes.stream().mapToDouble(Double::doubleValue).min().orElse(0);
        }

        double megabitsPerSecond() {
            double sum = bytes.stream().mapToDouble(Double::doubleValue).sum();
            return bytes.isEmpty() ? 0 : sum * 8 / 1e6 / (bytes.size() * INTERVAL.toMillis() / 1e3);
        }

        String describe() {
            long empty = bytes.stream().filter(count -> count == 0).count();
            return String.format(
                    Locale.ROOT,
                    "%d samples of 0.1 s: average %.1f Mbit/s, minimum %.1f Mbit/s, %d without data",
                    bytes.size(),
                    megabitsPerSecond(),
                    minBytes() * 8 / 0.1 / 1e6,
                    empty);
        }
    }

    IntervalStats between(int from, int to) {
        List<Double> intervals = parseIntervalBytes(lines());
        return new IntervalStats(intervals.subList(Math.min(from, intervals.size()), Math.min(to, intervals.size())));
    }

    /** Parses the bytes of each interval from iperf3 output, skipping the summary lines. */
    static List<Double> parseIntervalBytes(List<String> report) {
        List<Double> bytes = new ArrayList<>();
        for (String line : report) {
            Matcher matcher = INTERVAL_LINE.matcher(line);
            if (matcher.matches()
                    && Double.parseDouble(matcher.group(2)) - Double.parseDouble(matcher.group(1))
                            < MAX_INTERVAL_SECONDS) {
                bytes.add(Double.parseDouble(matcher.group(3)) * unitMultiplier(matcher.group(4)));
            }
        }
        return bytes;
    }

    private static double unitMultiplier(String prefix) {
        return switch (prefix) {
            case "K" -> 1 << 10;
            case "M" -> 1 << 20;
            case "G" -> 1 << 30;
            default -> 1;
        };
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }
}
