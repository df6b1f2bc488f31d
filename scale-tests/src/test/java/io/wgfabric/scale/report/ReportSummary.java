package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.NumberFormats.roundToThousandths;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The JSON summary of a load test report. It is stored in {@value LoadTestReport#SUMMARY_FILE}. The name of each
 * numeric field ends in its unit.
 */
record ReportSummary(
        String title,
        Instant started,
        double seconds,
        List<LatencySummary> latencies,
        List<MilestoneSummary> steps,
        List<EventMarker> marks,
        List<ReachabilitySummary> reachability,
        List<SummaryEntry> entries) {

    /**
     * The percentiles of one latency series.
     *
     * @param percentileTable the name of the file with all percentiles, for plotting
     * @param intervalLog the name of the file with the histograms, for merging and comparing runs
     */
    record LatencySummary(
            String name,
            long count,
            double p50Millis,
            double p90Millis,
            double p99Millis,
            double p999Millis,
            double maxMillis,
            String percentileTable,
            String intervalLog) {}

    /**
     * Statistics for one startup milestone, such as joining. They give the number of nodes that reached it, and the
     * first and last times.
     */
    record MilestoneSummary(String kind, int count, double firstSeconds, double lastSeconds) {}

    record EventMarker(double atSeconds, String kind, String node) {}

    record ReachabilitySummary(String phase, int nodes, int pairs, int failed) {}

    /** An entry of the report, with either a numeric value or text. */
    record SummaryEntry(
            String group,
            String name,
            @Nullable Double value,
            @Nullable String text,
            String unit) {}

    static ReportSummary of(LoadTestResults report) {
        return new ReportSummary(
                report.title(),
                report.startTime(),
                roundToThousandths(report.duration().toNanos() / 1e9),
                latencies(report),
                steps(report),
                report.markers().stream()
                        .map(event -> new EventMarker(
                                roundToThousandths(event.seconds()),
                                event.type().label(),
                                event.node()))
                        .toList(),
                report.reachability().entrySet().stream()
                        .map(entry -> new ReachabilitySummary(
                                entry.getKey(),
                                entry.getValue().names().size(),
                                entry.getValue().pairCount(),
                                entry.getValue().failureCount()))
                        .toList(),
                entries(report));
    }

    private static List<LatencySummary> latencies(LoadTestResults report) {
        List<LatencySummary> latencies = new ArrayList<>();
        Map<String, String> files = report.fileNames();
        report.series().forEach((name, histogram) -> {
            String file = Objects.requireNonNull(files.get(name));
            latencies.add(new LatencySummary(
                    name,
                    histogram.getTotalCount(),
                    percentileMillis(histogram, 50),
                    percentileMillis(histogram, 90),
                    percentileMillis(histogram, 99),
                    percentileMillis(histogram, 99.9),
                    percentileMillis(histogram, 100),
                    file + LoadTestReport.PERCENTILE_TABLE_EXTENSION,
                    file + LoadTestReport.INTERVAL_LOG_EXTENSION));
        });
        return latencies;
    }

    private static double percentileMillis(Histogram histogram, double percentile) {
        return roundToThousandths(histogram.getValueAtPercentile(percentile) / 1e6);
    }

    private static List<MilestoneSummary> steps(LoadTestResults report) {
        List<MilestoneSummary> steps = new ArrayList<>();
        for (NodeTimelineEvent.EventType kind : TimelinePlot.milestoneTypes(report)) {
            List<NodeTimelineEvent> events = report.milestones(kind);
            double first = roundToThousandths(events.get(0).seconds());
            double last = roundToThousandths(events.get(events.size() - 1).seconds());
            steps.add(new MilestoneSummary(kind.label(), events.size(), first, last));
        }
        return steps;
    }

    private static List<SummaryEntry> entries(LoadTestResults report) {
        List<ReportEntry> entries = new ArrayList<>(report.headlines());
        entries.addAll(report.entries());
        return entries.stream()
                .map(entry -> new SummaryEntry(
                        entry.group(),
                        entry.name(),
                        entry.value(),
                        entry.value() == null ? entry.text() : null,
                        entry.unit()))
                .toList();
    }
}
