package io.wgfabric.scale.report;

import io.wgfabric.scale.report.NodeTimelineEvent.EventType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Creates reports with synthetic data. Run {@link #main} to write them to disk when working on the report layout. */
final class SampleReports {
    private static final Instant START_TIME = Instant.parse("2026-01-02T03:04:05Z");

    private SampleReports() {}

    /** Writes a large and a small sample report to the directory given as the argument. */
    public static void main(String[] args) throws IOException {
        Path directory = Path.of(args[0]);
        System.out.println(large().write(directory.resolve("large")));
        System.out.println(small().write(directory.resolve("small")));
    }

    /** Returns a report with 103 nodes, 8 series and one node that is partitioned in one direction. */
    static LoadTestReport large() {
        LoadTestReport report =
                new LoadTestReport("3 managers and 100 peers: leader crash, ten more peers", START_TIME);
        Random random = new Random(1);
        List<String> names = nodeNames(100);
        report.addHeadline("peers", 100, "");
        report.addHeadline("time until all nodes joined", 47.31, "s");
        report.addHeadline("joins per second", 2.11, "/s");
        report.addHeadline("time to full mesh", 61.4, "s");
        for (int i = 0; i < names.size(); i++) {
            double joined = i * 0.45 + random.nextDouble();
            Duration start = millis(joined * 1e3);
            String name = names.get(i);
            report.recordEvent(start, EventType.STARTED, name);
            report.recordEvent(start.plusMillis(2_000 + random.nextInt(800)), EventType.JOINED, name);
            report.recordEvent(start.plusMillis(3_000 + random.nextInt(1_800)), EventType.FIRST_HANDSHAKE, name);
            report.recordEvent(start.plusMillis(3_600 + random.nextInt(4_000)), EventType.FIRST_PING, name);
        }
        report.recordEvent(Duration.ofSeconds(64), EventType.KILLED, "m1");
        report.recordEvent(Duration.ofSeconds(66), EventType.REVOKED, "token 4711");
        report.recordEvent(Duration.ofSeconds(70), EventType.ROTATED, "peer-7");
        report.recordEvent(Duration.ofSeconds(83), EventType.RESTARTED, "m1");
        for (int number = 1; number <= 8; number++) {
            LatencySeries series = report.series("series " + number + ": process start → first ping");
            for (int i = 0; i < Math.pow(4, number); i++) {
                series.record(millis(number * 30 * Math.exp(random.nextGaussian() / 2)));
            }
        }
        ReachabilityMatrix.Builder matrix = ReachabilityMatrix.builder(names);
        names.stream().filter(name -> !name.equals("peer-40")).forEach(name -> matrix.addUnreachable("peer-40", name));
        matrix.addUnreachable("peer-3", "peer-90").addUnreachable("m1", "m2");
        report.addReachability("while m1 is down", matrix.build());
        report.addSystemInfo();
        for (int manager = 1; manager <= 3; manager++) {
            report.addEntry("m" + manager, "idle memory", 141.2 + manager, "MiB");
            report.addEntry("m" + manager, "CPU over 60 s", 1.4 + manager, "%");
        }
        return report;
    }

    /** Returns a report with 5 nodes and one series. */
    static LoadTestReport small() {
        LoadTestReport report = new LoadTestReport("3 managers and 2 peers", START_TIME);
        List<String> names = nodeNames(2);
        LatencySeries series = report.series("join");
        for (int i = 0; i < names.size(); i++) {
            report.recordEvent(Duration.ofSeconds(i), EventType.JOINED, names.get(i));
            series.record(Duration.ofMillis(800 + 37L * i));
        }
        report.addReachability(
                "at the end",
                ReachabilityMatrix.builder(names).addUnreachable("m3", "peer-1").build());
        return report;
    }

    static List<String> nodeNames(int peers) {
        List<String> names = new ArrayList<>(List.of("m1", "m2", "m3"));
        for (int i = 1; i <= peers; i++) {
            names.add("peer-" + i);
        }
        return names;
    }

    private static Duration millis(double millis) {
        return Duration.ofNanos((long) (millis * 1e6));
    }
}
